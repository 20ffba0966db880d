/** An object on the source of a pull, in the form in which the transfer sends it to this server. */
import { PUT_SIZE_MAX } from '../../shared/base/index.js';
import {
  isS3Error,
  knownSize,
  knownTime,
  loadVerify,
  type ObjectHead,
  type VersionEntry,
} from '../../shared/client/index.js';
import { msToNs, type ChecksumAlgorithm, type ChecksumRecord, type ObjectVersion } from '../../shared/format/index.js';
import { InlineDigest, type DigestName } from '../../shared/hash/index.js';
import { loadTransfer, type OutgoingObject } from '../replication/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import type { RemoteBucket } from './remote.js';
import type { Run } from './run.js';

const KMS_KEY = 'x-minio-internal-server-side-encryption-s3-kms-key-id';
const ALGORITHMS: readonly ChecksumAlgorithm[] = ['CRC32', 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'];

type Layout = Pick<OutgoingObject, 'parts' | 'checksum'>;
type Part = NonNullable<Layout['parts']>[number] & { readonly head?: ObjectHead };

interface RemoteObject {
  /** Without its parts and checksum. */
  readonly object: OutgoingObject;
  readonly layout: () => Promise<Layout>;
}

/** Throws S3Error, ConnectionError. */
export async function openRemote(
  { options: { definition, task, tools } }: Run<ReplicateDefinition>,
  remote: RemoteBucket,
  entry: VersionEntry,
  modTimeNs: bigint,
): Promise<RemoteObject> {
  const { s3, bucket } = remote;
  const { key } = entry;
  const options = { versionId: definition.keepsVersions ? entry.versionId : undefined, signal: task.signal };
  const headOf = (partNumber?: number): Promise<ObjectHead> =>
    s3.head(bucket, key, { ...options, partNumber, headers: { 'x-amz-checksum-mode': 'ENABLED' } });
  const head = await headOf().catch((error: unknown) => {
    if (isS3Error(error) && error.status === 400) error.message += ' (an SSE-C object cannot be read without its key)';
    throw error;
  });
  const { headers, etag } = head;
  const size = head.sizeBytes ?? (etag === entry.etag ? entry.sizeBytes : knownSize(head));
  const metaUser = new Map(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  // Only listings name the default class.
  metaUser.set('x-amz-storage-class', head.storageClass || entry.storageClass);
  metaUser.set('x-amz-tagging', await tagsOf(definition, remote, head, options.versionId));
  const kmsKey = metaUser.get('x-amz-server-side-encryption-aws-kms-key-id');
  const version: ObjectVersion = {
    kind: 'object',
    versionId: entry.versionId,
    // An unversioned object may have been overwritten since it was listed.
    modTimeNs: etag === entry.etag ? modTimeNs : msToNs(knownTime(head).getTime()),
    size,
    dataDir: '',
    erasure: { dataShards: 0, parityShards: 0, blockSizeBytes: 0, distribution: [] },
    parts: [],
    metaUser,
    metaSys: new Map(kmsKey === undefined ? [] : [[KMS_KEY, Buffer.from(kmsKey)]]),
  };
  // Amazon S3 encrypts every object, so another service's encryption does not make a KMS a requirement here.
  const isEncrypted = definition.keepsVersions || tools.kms !== undefined;
  const object: OutgoingObject = {
    key,
    version,
    encryption: isEncrypted ? (await loadVerify()).encryptionOfHead(head) : undefined,
    etag,
    size,
    length: size,
    parts: undefined,
    checksum: undefined,
    async *read({ start, length }) {
      if (length === 0) return;
      const range = { first: start, last: start + length - 1 };
      yield* (await s3.get(bucket, key, { ...options, range, headers: { 'if-match': `"${etag}"` } }))
        .body as AsyncIterable<Uint8Array>;
    },
  };
  const layout = async (): Promise<Layout> => {
    const { evenParts } = await loadTransfer();
    const parts = (await ownParts(etag, size, headOf)) ?? (size > PUT_SIZE_MAX ? evenParts(size) : undefined);
    return { parts, checksum: await checksumOf(object, head, parts) };
  };
  return { object, layout };
}

/** Not every service reports the number of tags, or supports them. A filter cannot do without them. */
async function tagsOf(
  { keepsVersions, filter }: ReplicateDefinition,
  { s3, bucket }: RemoteBucket,
  { key, headers }: ObjectHead,
  versionId: string | undefined,
): Promise<string> {
  const isRequired = 'x-amz-tagging-count' in headers || (filter.tags ?? []).length > 0;
  if (keepsVersions && !isRequired) return '';
  const tags = await s3.tagsOf(bucket, key, versionId).catch((error: unknown) => {
    if (isRequired || !isS3Error(error) || ![400, 403, 405, 501].includes(error.status)) throw error;
    return {};
  });
  return Object.entries(tags)
    .map((pair) => pair.map(encodeURIComponent).join('='))
    .join('&');
}

/** The source's parts if it reports them, so that the ETag stays the same. */
async function ownParts(
  etag: string,
  sizeBytes: number,
  headPart: (partNumber: number) => Promise<ObjectHead>,
): Promise<Part[] | undefined> {
  const parts: Part[] = [];
  const count = Number(/-(\d{1,5})$/.exec(etag)?.[1] ?? 0);
  let start = 0;
  for (let number = 1; number <= count; number++) {
    const head = await headPart(number).catch((error: unknown) => {
      if (isS3Error(error) && (error.status < 500 || error.status === 501)) return undefined;
      throw error;
    });
    const length = Number(head?.headers['content-length']);
    if (head === undefined || !(start + length <= sizeBytes)) break;
    parts.push({ number, start, length, head });
    start += length;
  }
  return count > 0 && parts.length === count && start === sizeBytes ? parts : undefined;
}

/** This server verifies the data against it. A composite checksum is valid only for the source's own parts. */
async function checksumOf(
  object: OutgoingObject,
  head: ObjectHead,
  parts: readonly Part[] | undefined,
): Promise<ChecksumRecord | undefined> {
  const algorithm = ALGORITHMS.find((one) => `x-amz-checksum-${one.toLowerCase()}` in head.headers);
  if (algorithm === undefined) return undefined;
  const name = algorithm.toLowerCase() as DigestName;
  const textIn = (response?: ObjectHead): string | undefined => response?.headers[`x-amz-checksum-${name}`]?.toString();
  const [value = '', count] = (textIn(head) ?? '').split('-');
  const isFullObject = count === undefined && head.headers['x-amz-checksum-type'] !== 'COMPOSITE';
  const whole = { algorithm, checksum: Buffer.from(value, 'base64'), isTrailing: false, isFullObject };
  if (parts === undefined) return isFullObject ? whole : undefined;
  // Only CRCs can be combined from parts.
  if (isFullObject ? !name.startsWith('crc') : parts[0]?.head === undefined) return undefined;
  const sums: Uint8Array[] = [];
  for (const part of parts) {
    const reported = textIn(part.head);
    // Some servers report the object's checksum for each part.
    if (reported !== undefined && reported !== textIn(head)) sums.push(Buffer.from(reported, 'base64'));
    else {
      const digest = new InlineDigest([name]);
      for await (const chunk of object.read(part)) digest.update(chunk);
      sums.push(...digest.values().values());
    }
  }
  return { ...whole, partCount: parts.length, parts: sums };
}
