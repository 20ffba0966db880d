/** Finds the versions that a replication target lacks, from the replication status in each version's metadata. */
import { pendingSinceMs, statusOf, type BucketSettings } from '../../shared/bucket/index.js';
import { decodeVersion, isHidden, isPurged, type Version, type XlVersionEntry } from '../../shared/format/index.js';
import type { Store } from '../../engine/store/index.js';

const PAGE = 1000;

export interface PendingVersion {
  readonly version: Version;
  readonly sinceMs: number;
}

/**
 * The versions that the target `arn` lacks, oldest first. A byte search for the status in each version's encoded
 * metadata skips replicated versions without decoding them.
 */
export function pendingVersions(
  settings: BucketSettings,
  { key, versions }: { readonly key: string; readonly versions: readonly XlVersionEntry[] },
  arn: string,
): PendingVersion[] {
  const [completed, pending, failed] = [`${arn}=COMPLETED;`, `${arn}=PENDING;`, `${arn}=FAILED;`];
  const pendingWork: PendingVersion[] = [];
  for (const entry of versions) {
    const { buffer, byteOffset, byteLength } = entry.record;
    if (entry.header.isFreeVersion) continue;
    const record = Buffer.from(buffer, byteOffset, byteLength);
    // User metadata can contain the text of `completed` too, so the other two statuses must be absent.
    if (record.includes(completed) && !record.includes(pending) && !record.includes(failed) && !isHidden(entry))
      continue;
    const version = decodeVersion(entry);
    const sinceMs = pendingSinceMs(settings, key, version, arn);
    if (sinceMs !== undefined) pendingWork.push({ version, sinceMs });
  }
  return pendingWork.reverse();
}

/** The versions that the target has, oldest first. */
export function completedVersions(versions: readonly XlVersionEntry[], arn: string): Version[] {
  return versions
    .filter((entry) => !isHidden(entry))
    .map((entry) => decodeVersion(entry))
    .filter((version) => statusOf(version, arn) === 'COMPLETED')
    .reverse();
}

/** The bytes of object data to send for the version: 0 for a delete marker or a deleted version. */
export function sizeOf(version: Version): number {
  return version.kind === 'object' && !isPurged(version.metaSys) ? version.size : 0;
}

export function totalOf(versions: readonly PendingVersion[]): { count: number; bytes: number; sinceMs: number } {
  return {
    count: versions.length,
    bytes: versions.reduce((sum, { version }) => sum + sizeOf(version), 0),
    sinceMs: versions.reduce((oldest, { sinceMs }) => Math.min(oldest, sinceMs), Infinity),
  };
}

type KeyPage = Awaited<ReturnType<Store['records']['list']>>['keys'];

/**
 * Lists the keys of a bucket in pages, each key with the metadata of all its versions. Throws the StorageError
 * `read-quorum`, and the signal's reason if it is aborted.
 */
export async function* keyPages(
  { records }: Pick<Store, 'records'>,
  bucket: string,
  { prefix = '', after = '', signal }: { prefix?: string; after?: string; signal?: AbortSignal | undefined },
): AsyncGenerator<KeyPage, void> {
  for (let from = after; ;) {
    signal?.throwIfAborted();
    const { keys, isTruncated } = await records.list(bucket, { prefix, after: from, limit: PAGE });
    signal?.throwIfAborted();
    yield keys;
    const last = keys.at(-1);
    if (!isTruncated || last === undefined) return;
    from = last.key;
  }
}
