/** Saves objects to a server with their metadata, and in their original parts to preserve their ETags. */
import { getOrInsert } from '../../../shared/base/index.js';
import { withLock } from '../../../shared/bucket/index.js';
import type { S3 } from '../../../shared/client/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { RemoteLocation } from '../../operations/index.js';
import { etagOf, type ByteRange } from '../../../engine/store/index.js';
import { ensureBucket } from '../content/bucket.js';
import { sendPlain } from '../content/send.js';
import { clientBytes, readAround, readChecked, type RescueRead } from './content.js';
import type { CopyJob, CopySink } from './copy.js';
import { smallContent } from './folder-sink.js';

/** Single-part objects up to this size are held in memory while they are sent. */
const SMALL_BYTES_MAX = 8 * 1024 * 1024;

/** @param keepsVersions true if several versions of a key may be written, so the target bucket needs versioning */
export function serverSink(target: RemoteLocation, { keepsVersions = false } = {}): CopySink {
  /** Maps buckets to whether this run created them. */
  const buckets = new Map<string, Promise<boolean>>();
  const versioned = new Map<string, Promise<void>>();
  const prefix = target.key === '' || target.key.endsWith('/') ? target.key : `${target.key}/`;
  const nameOf = (bucket: string, key: string): string => `${target.alias}/${target.bucket || bucket}/${prefix}${key}`;
  const locationOf = async (
    bucket: string,
    key: string,
    needsVersioning: boolean,
  ): Promise<{ readonly bucket: string; readonly key: string; readonly name: string }> => {
    const into = target.bucket === '' ? bucket : target.bucket;
    const isNew = await getOrInsert(buckets, into, () => ensureBucket(target.s3, into));
    if (needsVersioning) await getOrInsert(versioned, into, () => requireVersioning(target, into, isNew));
    return { bucket: into, key: prefix + key, name: nameOf(bucket, key) };
  };
  return {
    passCount: 2,
    async write(job) {
      const needsVersioning = keepsVersions && !(job.isLatest && job.read.version.versionId === NULL_VERSION_ID);
      const location = await locationOf(job.bucket, job.key, needsVersioning);
      await send(target.s3, location, job);
      return { target: location.name, isPresent: false };
    },
    predict: ({ bucket, key }) => Promise.resolve({ target: nameOf(bucket, key), isPresent: false }),
    async writeMarker(bucket, key) {
      const location = await locationOf(bucket, key, true);
      await target.s3.delete(location.bucket, location.key);
      return location.name;
    },
  };
}

/** Versioning cannot be disabled again, so it is enabled only on a bucket that this run created. */
async function requireVersioning({ s3, alias }: RemoteLocation, bucket: string, isNew: boolean): Promise<void> {
  if (isNew) await s3.setVersioning(bucket, 'Enabled');
  else if ((await s3.versioningOf(bucket)) !== 'Enabled')
    throw new Error(
      `versioning is not enabled on ${alias}/${bucket}, so the versions would overwrite each other; run ` +
        `\`mts version enable ${alias}/${bucket}\`, or omit --versions`,
    );
}

async function send(
  s3: S3,
  { bucket, key }: { readonly bucket: string; readonly key: string },
  job: CopyJob,
): Promise<void> {
  const { version, size, parts, customerKey } = job.read;
  const { signal = new AbortController().signal } = job;
  const isMultipart = etagOf(version).includes('-');
  const small = size <= SMALL_BYTES_MAX && !isMultipart ? await smallContent(job) : undefined;
  const verified = small === undefined ? await checked(job) : job.read;
  async function* read({ start, length }: ByteRange): AsyncGenerator<Uint8Array, void> {
    if (small !== undefined) yield small.subarray(start, start + length);
    else if (length > 0) yield* clientBytes(verified, { range: { start, length }, signal });
  }
  // Drop the retention and legal hold, because a target bucket without object lock would refuse the upload.
  const unlocked = { ...version, metaUser: withLock(version.metaUser, {}) };
  const object = { key, version: unlocked, etag: '', size, parts: isMultipart ? parts : undefined, customerKey, read };
  await sendPlain({ s3, bucket, protocol: 'plain', signal }, object);
}

/** Verifies the content before it is sent: a server must never receive corrupted data under a valid key. */
async function checked({ read, signal }: CopyJob): Promise<RescueRead> {
  return (await readChecked(read, () => undefined, signal)) ? read : readAround(read, signal);
}
