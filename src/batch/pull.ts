/** A replicate job whose source is another server. The sender of the push writes each version to this server. */
import { isS3Error, type Marker, type ObjectHead, type Page, type S3, type VersionEntry } from '../client/index.js';
import { msToNs, NULL_VERSION_ID, type DeleteMarker, type ObjectVersion } from '../format/index.js';
import { loadTransfer, type Destination, type OutgoingObject } from '../replication/index.js';
import type { ReplicateDefinition } from './definition/definition.js';
import { isInPeriod, passesFilter } from './filter.js';
import { walkListing, type Lister } from './keys.js';
import { localClient } from './local-client.js';
import { hasSameObject, type RemoteBucket } from './remote.js';
import type { Run } from './run.js';

/** S3's limit for one request, and the size of the parts into which a larger object is split. */
const PUT_BYTES_MAX = 5 * 1024 ** 3;
const SPLIT_BYTES = 1024 ** 3;
const KMS_KEY = 'x-minio-internal-server-side-encryption-s3-kms-key-id';

interface Pull {
  readonly run: Run<ReplicateDefinition>;
  readonly remote: RemoteBucket;
  readonly local: S3;
}

export async function pull(run: Run<ReplicateDefinition>, remote: RemoteBucket): Promise<void> {
  const { tools, task, definition, starter, startedMs } = run.options;
  const { bucket, prefixes, filter } = definition;
  let known: { readonly secret: string; readonly local: S3 } | undefined;
  await walkListing(task, { bucket, prefixes, list: remoteLister(run, remote) }, async ({ versions }) => {
    const { credentials } = await starter.current();
    if (known?.secret !== credentials.secretKey)
      known = { secret: credentials.secretKey, local: localClient(tools.localS3(), credentials, starter.delegation) };
    const { local } = known;
    let previousNs = 0n;
    for (const entry of versions.toReversed()) {
      // A listing has times in milliseconds. Versions of the same millisecond keep their order.
      const listedNs = msToNs(entry.modifiedAt.getTime());
      const modTimeNs = (previousNs = listedNs > previousNs ? listedNs : previousNs + 1n);
      if (!isInPeriod(filter, entry.modifiedAt.getTime(), startedMs)) continue;
      await run.attempt(
        { ...entry, bytes: entry.sizeBytes },
        () => copy({ run, remote, local }, entry, modTimeNs),
        async () => void (await remote.check()),
      );
    }
  });
}

function remoteLister(
  { options: { definition, task } }: Run<ReplicateDefinition>,
  { s3, bucket }: RemoteBucket,
): Lister<VersionEntry> {
  const latest = { versionId: NULL_VERSION_ID, isLatest: true, isDeleteMarker: false };
  const pageOf = async (prefix: string, after: string, marker: Marker | undefined): Promise<Page<VersionEntry>> => {
    const options = {
      prefix,
      marker,
      signal: task.signal,
      ...(marker === undefined && after !== '' && { startAfter: after }),
    };
    if (definition.keepsVersions) return s3.listVersions(bucket, options);
    const page = await s3.listObjects(bucket, options);
    return { ...page, entries: page.entries.map((entry) => ({ ...entry, ...latest })) };
  };
  return async function* (prefix, after) {
    let marker: Marker | undefined;
    do {
      const page = await pageOf(prefix, after, marker);
      yield* page.entries;
      marker = page.next;
    } while (marker !== undefined);
  };
}

async function copy(pulling: Pull, entry: VersionEntry, modTimeNs: bigint): Promise<'done' | 'skipped'> {
  const { definition, task, startedMs } = pulling.run.options;
  const { bucket, targetPrefix, keepsVersions, filter } = definition;
  const { key, versionId } = entry;
  const protocol = keepsVersions ? 'copy' : 'plain';
  const destination: Destination = {
    s3: pulling.local,
    bucket,
    key: targetPrefix + key,
    protocol,
    signal: task.signal,
  };
  const { sendDeleteMarker, sendObject } = await loadTransfer();
  if (entry.isDeleteMarker) {
    const marker: DeleteMarker = { kind: 'delete-marker', versionId, modTimeNs, metaSys: new Map(), isFree: false };
    if (!passesFilter(filter, marker, startedMs)) return 'skipped';
    await sendDeleteMarker(destination, key, marker);
    return 'done';
  }
  const object = await openRemote(pulling, entry, modTimeNs);
  if (object === undefined || !passesFilter(filter, object.version, startedMs)) return 'skipped';
  if (!(await hasSameObject(destination, object))) await sendObject(destination, object);
  return 'done';
}

/** Undefined if the version has been deleted. */
async function openRemote(pulling: Pull, entry: VersionEntry, modTimeNs: bigint): Promise<OutgoingObject | undefined> {
  const { s3, bucket } = pulling.remote;
  const { definition, task } = pulling.run.options;
  const { key } = entry;
  const options = { versionId: definition.keepsVersions ? entry.versionId : undefined, signal: task.signal };
  const head = await s3.head(bucket, key, options).catch((error: unknown) => {
    if (!isS3Error(error)) throw error;
    if (error.status === 404) return undefined;
    if (error.status === 400) error.message += ' (an SSE-C object cannot be read without its key)';
    throw error;
  });
  if (head === undefined) return undefined;
  const { headers, etag, sizeBytes: size } = head;
  const metaUser = new Map(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  // Not every service reports the number of tags, or supports them.
  const hasTags = 'x-amz-tagging-count' in headers;
  if (hasTags || !definition.keepsVersions) {
    const tags = await s3.tagsOf(bucket, key, options.versionId).catch((error: unknown) => {
      if (hasTags || !isS3Error(error) || ![400, 403, 501].includes(error.status)) throw error;
      return {};
    });
    metaUser.set(
      'x-amz-tagging',
      Object.entries(tags)
        .map((pair) => pair.map(encodeURIComponent).join('='))
        .join('&'),
    );
  }
  const kmsKey = metaUser.get('x-amz-server-side-encryption-aws-kms-key-id');
  const algorithm = metaUser.get('x-amz-server-side-encryption');
  const version: ObjectVersion = {
    kind: 'object',
    versionId: entry.versionId,
    // An unversioned object may have been overwritten since it was listed.
    modTimeNs: etag === entry.etag ? modTimeNs : msToNs(head.modifiedAt.getTime()),
    size,
    dataDir: '',
    erasure: { dataShards: 0, parityShards: 0, blockSizeBytes: 0, distribution: [] },
    parts: [],
    metaUser,
    metaSys: new Map(kmsKey === undefined ? [] : [[KMS_KEY, Buffer.from(kmsKey)]]),
  };
  return {
    key,
    version,
    encryption: algorithm === undefined ? undefined : algorithm === 'AES256' ? 'SSE-S3' : 'SSE-KMS',
    etag,
    size,
    length: size,
    parts: await partsOf(head, (partNumber) => s3.head(bucket, key, { ...options, partNumber })),
    checksum: undefined,
    async *read({ start, length }) {
      if (length === 0) return;
      const range = { first: start, last: start + length - 1 };
      yield* (await s3.get(bucket, key, { ...options, range, headers: { 'if-match': `"${etag}"` } }))
        .body as AsyncIterable<Uint8Array>;
    },
  };
}

/** The source's parts if it reports them, so that the ETag stays the same. */
async function partsOf(
  { etag, sizeBytes }: ObjectHead,
  headPart: (partNumber: number) => Promise<ObjectHead>,
): Promise<OutgoingObject['parts']> {
  const parts: { number: number; start: number; length: number }[] = [];
  const count = Number(/-(\d{1,5})$/.exec(etag)?.[1] ?? 0);
  let start = 0;
  for (let number = 1; number <= count; number++) {
    const part = await headPart(number).catch((error: unknown) => {
      if (isS3Error(error) && error.status < 500) return undefined;
      throw error;
    });
    const length = Number(part?.headers['content-length']);
    if (!(start + length <= sizeBytes)) break;
    parts.push({ number, start, length });
    start += length;
  }
  if (count > 0 && parts.length === count && start === sizeBytes) return parts;
  if (sizeBytes <= PUT_BYTES_MAX) return undefined;
  return Array.from({ length: Math.ceil(sizeBytes / SPLIT_BYTES) }, (_, index) => ({
    number: index + 1,
    start: index * SPLIT_BYTES,
    length: Math.min(SPLIT_BYTES, sizeBytes - index * SPLIT_BYTES),
  }));
}
