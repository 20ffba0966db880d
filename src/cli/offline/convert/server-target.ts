/**
 * Copies versions to a server over S3. mts, and MinIO with admin credentials, preserve IDs, times and ETags through
 * MinIO's replication headers; other S3 servers assign new IDs and times. Objects are sent in their original parts to
 * reproduce their ETags, and each is read back. Existing versions are recognized by content; no state is stored at the
 * target.
 */
import type { BucketSettings } from '../../../shared/bucket/index.js';
import { setMaxListeners } from 'node:events';
import { digestOf, StorageError } from '../../../shared/base/index.js';
import {
  acceptsReplicas,
  activeLock,
  compareFieldsOf,
  compareFieldsOfHead,
  describeMetadata,
  differingFields,
  isS3Error,
  knownTime,
  tagsOfHead,
  TransferRefusal,
  versionsOfKey,
  type S3,
  type VersionEntry,
} from '../../../shared/client/index.js';
import type { RemoteLocation } from '../../operations/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import { loadTransfer } from '../../../server/replication/index.js';
import { encryptionKind } from '../../../engine/content/index.js';
import type { ObjectInfo, VersionInfo } from '../../../engine/store/index.js';
import type { OnBytes } from '../content/counted.js';
import type { KeysFor } from '../content/keys.js';
import { headersWithKey, sendPlain } from '../content/send.js';
import { clientObject } from './client-object.js';
import type { SourceStore } from './open-drives.js';
import { partSizes } from './part-sizes.js';
import { prepareBucket } from './server-settings.js';
import { occupied, type ConvertTarget, type Difference, type KeyTarget } from './target.js';

export interface ServerTarget extends ConvertTarget {
  /** True if the server keeps version IDs, times and ETags. */
  readonly isExact: boolean;
}

/** Throws S3Error, ConnectionError. */
export async function openServerTarget(
  source: SourceStore,
  location: RemoteLocation,
  { keysFor, signal }: { readonly keysFor: KeysFor; readonly signal: AbortSignal },
): Promise<ServerTarget> {
  const { s3 } = location;
  // All concurrent requests listen to this signal.
  setMaxListeners(0, signal);
  // This ListBuckets request makes wrong credentials fail before anything is copied.
  await s3.request({ method: 'GET', signal });
  const isExact = await acceptsReplicas(s3, signal);
  const toSuspend = new Set<string>();
  return {
    isExact,
    passCount: 2,
    async beginBucket(bucket, settings) {
      const { notes, endsSuspended } = await prepareBucket(s3, bucket, settings);
      if (endsSuspended) toSuspend.add(bucket);
      return notes;
    },
    async endBucket(bucket) {
      if (toSuspend.delete(bucket)) await s3.setVersioning(bucket, 'Suspended');
    },
    async key(bucket, settings, versions) {
      const key = versions[0]?.key ?? '';
      const work = { source, s3, bucket, key, settings, isExact, keysFor, signal };
      return isExact || settings.versioning === 'unversioned'
        ? new NamedVersions(work)
        : new OrderedVersions(work, await versionsThere(s3, bucket, key));
    },
  };
}

interface Work {
  readonly source: SourceStore;
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
  readonly settings: BucketSettings;
  readonly isExact: boolean;
  readonly keysFor: KeysFor;
  readonly signal: AbortSignal;
  readonly onBytes?: OnBytes;
}

/** For targets that preserve version IDs, and for unversioned buckets: each version is looked up by its ID. */
class NamedVersions implements KeyTarget {
  constructor(private readonly work: Work) {}

  async take(version: VersionInfo, onBytes: OnBytes): ReturnType<KeyTarget['take']> {
    const work = { ...this.work, onBytes };
    const { s3, bucket, key, settings, signal } = work;
    const versionId = settings.versioning === 'unversioned' ? undefined : version.versionId;
    const headers = version.kind === 'object' ? keyHeadersOf(work, version) : undefined;
    const there = await s3.head(bucket, key, { versionId, headers, signal }).catch(markerOrMissing);
    if (version.kind === 'delete-marker') {
      if (there === 'marker') return { isFound: true, differences: [] };
      if (there !== undefined) throw occupied(work);
      await (await loadTransfer()).sendDeleteMarker({ s3, bucket, protocol: 'replica', signal }, key, version);
      if ((await s3.head(bucket, key, { versionId, signal }).catch(markerOrMissing)) !== 'marker')
        throw new StorageError('checksum-mismatch', 'the server did not store the delete marker');
      return { isFound: false, differences: [] };
    }
    if (there === 'marker') throw occupied(work);
    const isFound = there !== undefined;
    if (isFound && !(await isSame(work, version, versionId))) throw occupied(work);
    if (!isFound) await writeChecked(work, version, versionId);
    return { isFound, differences: await differencesOf(work, version, versionId) };
  }
}

/** For targets that assign their own version IDs: versions are matched by order, oldest first. */
class OrderedVersions implements KeyTarget {
  #next = 0;

  /** @param there oldest first */
  constructor(
    private readonly work: Work,
    private readonly there: readonly VersionEntry[],
  ) {}

  async take(version: VersionInfo, onBytes: OnBytes): ReturnType<KeyTarget['take']> {
    const work = { ...this.work, onBytes };
    const { s3, bucket, key, signal } = work;
    const found = this.there[this.#next];
    this.#next++;
    if (version.kind === 'delete-marker') {
      if (found?.isDeleteMarker === false) throw occupied(work);
      if (found === undefined) await s3.delete(bucket, key, { signal });
      return { isFound: found !== undefined, differences: ['time', 'version-id'] };
    }
    if (found !== undefined && (found.isDeleteMarker || !(await isSame(work, version, found.versionId))))
      throw occupied(work);
    const versionId = found?.versionId ?? (await writeChecked(work, version, undefined));
    return { isFound: found !== undefined, differences: await differencesOf(work, version, versionId) };
  }
}

/** Oldest first. */
async function versionsThere(s3: S3, bucket: string, key: string): Promise<VersionEntry[]> {
  const found: VersionEntry[] = [];
  for await (const version of versionsOfKey(s3, bucket, key)) found.push(version);
  return found.reverse();
}

const keyHeadersOf = (work: Work, version: ObjectInfo): Record<string, string> | undefined =>
  headersWithKey(work.s3, work.keysFor(version, work).customer);

function markerOrMissing(error: unknown): 'marker' | undefined {
  if (!isS3Error(error)) throw error;
  if (error.status === 405) return 'marker';
  if (error.status === 404) return undefined;
  throw error;
}

/** Uploads the version, reads it back to compare the bytes, and returns its version ID on the target. */
async function writeChecked(
  work: Work,
  version: ObjectInfo,
  versionId: string | undefined,
): Promise<string | undefined> {
  const { s3, bucket, key, isExact, signal } = work;
  const object = await clientObject(work.source, bucket, version, work.keysFor, work.onBytes);
  const { size, checksum, read } = object;
  const parts = await partSizes(object, object.etag, (start, length) => read({ start, length }));
  const customerKey = work.keysFor(version, work).customer;
  const sentId = await sendPlain(
    { s3, bucket, protocol: isExact ? 'copy' : 'plain', signal },
    { key, version, etag: object.isEtagKept ? object.etag : '', size, parts, checksum, customerKey, read },
  );
  const id = work.settings.versioning === 'unversioned' ? undefined : (versionId ?? sentId);
  if (!(await isSame(work, version, id)))
    throw new StorageError('checksum-mismatch', 'the data read back from the server does not match the data sent');
  return id;
}

/** True if the target's version `versionId` has the same content as the source's `version`. */
async function isSame(work: Work, version: ObjectInfo, versionId: string | undefined): Promise<boolean> {
  const { s3, bucket, key, signal } = work;
  const object = await clientObject(work.source, bucket, version, work.keysFor, work.onBytes);
  const there = await s3.get(bucket, key, { versionId, headers: keyHeadersOf(work, version), signal });
  if (there.sizeBytes !== object.size) {
    there.body.destroy();
    return false;
  }
  const [own, theirs] = await Promise.all([
    digestOf(object.read({ start: 0, length: object.size })),
    digestOf(there.body),
  ]);
  return own === theirs;
}

async function differencesOf(work: Work, version: ObjectInfo, versionId: string | undefined): Promise<Difference[]> {
  const { source, s3, bucket, key, isExact, keysFor, signal } = work;
  const there = await s3.head(bucket, key, { versionId, headers: keyHeadersOf(work, version), signal });
  const isEncryptedThere = Object.keys(there.headers).some((name) => name.startsWith('x-amz-server-side-encryption'));
  if (encryptionKind(version.metaSys) !== undefined && !isEncryptedThere)
    throw new TransferRefusal(
      'the object is encrypted, but its copy on the server is not: delete that copy, and use a server with a KMS',
    );
  const own = describeMetadata(version.metaUser);
  const wanted = compareFieldsOf({ ...own, lock: activeLock(own.lock), encryption: undefined });
  const tags = own.tags && (await tagsOfHead(s3, bucket, there, there.versionId));
  // Only a property that the source has can be lost. The target may add others by default, such as a retention.
  const isLost = differingFields(wanted, compareFieldsOfHead(there, tags)).some((name) => wanted[name]);
  const ownId = version.versionId === NULL_VERSION_ID ? undefined : version.versionId;
  const theirId = there.versionId === NULL_VERSION_ID ? undefined : there.versionId;
  const { etag } = await clientObject(source, bucket, version, keysFor);
  return [
    ...(there.etag === etag ? [] : (['etag'] as const)),
    ...(isExact && Math.floor(knownTime(there).getTime() / 1000) === Number(version.modTimeNs / 1_000_000_000n)
      ? []
      : (['time'] as const)),
    ...(ownId === theirId ? [] : (['version-id'] as const)),
    ...(isLost ? (['metadata'] as const) : []),
  ];
}
