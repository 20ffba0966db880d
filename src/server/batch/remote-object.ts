/** Reads an object from the remote source of a replicate job, and prepares it for upload to this server. */
import {
  describeMetadata,
  encodeTags,
  headWithChecksum,
  isS3Error,
  knownSize,
  knownTime,
  remoteContent,
  remoteLayout,
  type ObjectHead,
  type VersionEntry,
  type VersionLayout,
} from '../../shared/client/index.js';
import { msToNs, type ObjectVersion } from '../../shared/format/index.js';
import type { OutgoingObject } from '../replication/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import type { RemoteBucket } from './remote.js';
import type { Run } from './run.js';

const KMS_KEY = 'x-minio-internal-server-side-encryption-s3-kms-key-id';

interface RemoteObject {
  /** The object without its part sizes and checksum, which `layout` requests. */
  readonly object: OutgoingObject;
  readonly layout: () => Promise<VersionLayout>;
}

/** Throws S3Error, ConnectionError. */
export async function openRemote(
  run: Run<ReplicateDefinition>,
  remote: RemoteBucket,
  entry: VersionEntry,
  modTimeNs: bigint,
): Promise<RemoteObject> {
  const { definition, task } = run.options;
  const { s3, bucket } = remote;
  const { key } = entry;
  const source = {
    s3,
    bucket,
    key,
    versionId: definition.keepsVersions ? entry.versionId : undefined,
    signal: task.signal,
  };
  const head = await headWithChecksum(source).catch((error: unknown) => {
    if (isS3Error(error) && error.status === 400) error.message += ' (an SSE-C object cannot be read without its key)';
    throw error;
  });
  const { headers, etag } = head;
  const size = head.sizeBytes ?? (etag === entry.etag ? entry.sizeBytes : knownSize(head));
  const metaUser = new Map(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  // A HEAD response omits the storage class if it is the default one; a listing names it.
  metaUser.set('x-amz-storage-class', head.storageClass || entry.storageClass);
  metaUser.set('x-amz-tagging', await tagsOf(definition, remote, head, source.versionId));
  const { encryption } = describeMetadata(metaUser);
  const kmsKey = encryption?.kmsKey;
  const version: ObjectVersion = {
    kind: 'object',
    versionId: entry.versionId,
    // If the ETag has changed since the listing, an unversioned object was overwritten, so use the new object's time.
    modTimeNs: etag === entry.etag ? modTimeNs : msToNs(knownTime(head).getTime()),
    size,
    dataDir: '',
    erasure: { dataShards: 0, parityShards: 0, blockSizeBytes: 0, distribution: [] },
    parts: [],
    metaUser,
    metaSys: new Map(kmsKey === undefined ? [] : [[KMS_KEY, Buffer.from(kmsKey)]]),
  };
  const object: OutgoingObject = {
    ...remoteContent(source, etag, size),
    version,
    encryption: await encryptionOfCopy(run, remote, encryption?.kind),
  };
  return { object, layout: () => remoteLayout(source, head, object) };
}

/**
 * The encryption that the copy needs. Amazon S3 reports SSE-S3 for every object, whether its owner asked for it or not.
 * So if this server has no KMS, it stores an SSE-S3 object unencrypted, unless the source runs MinIO or mts.
 */
async function encryptionOfCopy(
  { options: { definition, task, tools } }: Run<ReplicateDefinition>,
  { s3 }: RemoteBucket,
  kind: OutgoingObject['encryption'],
): Promise<OutgoingObject['encryption']> {
  if (kind !== 'SSE-S3' || tools.kms !== undefined || definition.keepsVersions) return kind;
  return ['minio', 'mts'].includes(await s3.identify(task.signal)) ? kind : undefined;
}

/**
 * The object's tags. Some services do not support tags, so a refusal counts as no tags, unless the job filters by tags
 * or the HEAD response has reported some.
 */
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
  return encodeTags(tags);
}
