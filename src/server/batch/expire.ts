/** The expire job and its dry run. The latest version of a key decides which of its versions are deleted. */
import { forEachParallel, getOrInsert, isStorageError, StorageError } from '../../shared/base/index.js';
import { awaitsReplication, isLocked, keptUntilMs, lockOf, lockText, removalEvent } from '../../shared/bucket/index.js';
import {
  decodeVersion,
  isHidden,
  nsToMs,
  NULL_VERSION_ID,
  type Version,
  type XlVersionEntry,
} from '../../shared/format/index.js';
import { SEVERAL_MAX, type DeleteOptions, type VersionInfo } from '../../engine/store/index.js';
import type { ExpireDefinition } from './definition/definition.js';
import { ruleFor } from './filter.js';
import { byKey, localLister } from './keys.js';
import { ItemDenied, type Starter } from './permissions.js';
import { itemOf, type Item, type Run } from './run.js';
import type { BatchTools } from './types.js';

const WOULD_RESURFACE = 'an older version could not be deleted, and would become the current one';
const UNREPLICATED = 'replication of the key is not complete yet';

/** How many of the newest versions stay. A key that was written after the job's start is left alone. */
function retainedCount(
  { rules }: ExpireDefinition,
  key: string,
  latest: Version | undefined,
  startedMs: number,
): number {
  if (latest === undefined || nsToMs(latest.modTimeNs) > startedMs) return Infinity;
  const rule = ruleFor(rules, key, latest, startedMs);
  return rule === undefined ? Infinity : (rule.purge?.retainVersions ?? 0);
}

/**
 * The versions to delete, oldest first. The latest version decides which rule applies, so it is deleted last: a job
 * that continues after an interruption then finds the same rule again.
 */
function doomed(definition: ExpireDefinition, versions: readonly VersionInfo[], startedMs: number): VersionInfo[] {
  const [latest] = versions;
  return versions.slice(retainedCount(definition, latest?.key ?? '', latest, startedMs)).reverse();
}

export function expire(run: Run<ExpireDefinition>): Promise<void> {
  const { definition, startedMs } = run.options;
  return run.walkLocal(async ({ versions }) => {
    const attempt = (version: VersionInfo): Promise<void> =>
      run.attempt(itemOf(version), () => deleteVersion(run, version));
    const older = doomed(definition, versions, startedMs);
    const latest = older.at(-1) === versions[0] ? older.pop() : undefined;
    // Older versions are deleted concurrently, so that they share a transaction. The latest version is deleted
    // afterwards, because an older version would otherwise become the current one.
    await forEachParallel(older, SEVERAL_MAX, attempt);
    if (latest !== undefined) await attempt(latest);
  });
}

async function deleteVersion(run: Run<ExpireDefinition>, version: VersionInfo): Promise<'done' | 'skipped'> {
  const { tools, definition, starter } = run.options;
  const { bucket } = definition;
  const { key, versionId } = version;
  try {
    const precondition: DeleteOptions['precondition'] = async (current, versions) =>
      requireDoomed(run, version, current, historyOf(await versions()));
    // As on MinIO, and like lifecycle expiration, the deletion is not replicated.
    const result = await tools.store.delete(bucket, key, { versionId, precondition, isLocal: true });
    const { user: principal, client } = starter.delegation;
    if (result.wasMissing !== true)
      tools.recorder?.deleted({ user: principal, address: client.address }, bucket, key, false);
    await tools.events.publish(
      {
        name: removalEvent(result, versionId),
        bucket,
        key,
        versionId: versionId === NULL_VERSION_ID ? undefined : versionId,
      },
      { principal, address: client.address, userAgent: 'Internal: [Batch-Expire]', requestId: '', hostId: '' },
    );
    return 'done';
  } catch (error) {
    if (isStorageError(error, 'precondition-failed')) return 'skipped';
    throw error;
  }
}

/** The versions of a key that clients see, newest first, and the position of each ID among them. */
interface History {
  readonly entries: readonly XlVersionEntry[];
  readonly positions: ReadonlyMap<string, number>;
}

/** Caches the history for the deletions of one transaction, which all receive the same `versions` array. */
const histories = new WeakMap<readonly XlVersionEntry[], History>();

function historyOf(versions: readonly XlVersionEntry[]): History {
  return getOrInsert(histories, versions, () => {
    const entries = versions.filter((entry) => !isHidden(entry));
    return { entries, positions: new Map(entries.map(({ header }, index) => [header.versionId, index])) };
  });
}

/** Checks again, under the key's lock, that the version is to be deleted. The store itself enforces Object Lock. */
async function requireDoomed(
  run: Run<ExpireDefinition>,
  listed: VersionInfo,
  current: VersionInfo | undefined,
  { entries, positions }: History,
): Promise<void> {
  const { tools, definition, starter, startedMs } = run.options;
  const { key, versionId } = listed;
  const index = positions.get(versionId) ?? -1;
  const latest = index === 0 ? current : entries[0] && decodeVersion(entries[0]);
  if (current?.modTimeNs !== listed.modTimeNs || index < retainedCount(definition, key, latest, startedMs))
    throw new StorageError('precondition-failed', `${key} no longer matches a rule`);
  await starter.require(definition, key, current);
  // Throw a plain Error, which the job retries, unlike ItemDenied. The version may be replicated by the next attempt.
  if (await isReplicating(tools, definition, current)) throw new Error(UNREPLICATED);
  if (index === 0 && entries.length > 1) throw new ItemDenied(WOULD_RESURFACE);
}

/**
 * True if a replication target lacks the version, or if versions of its key may still arrive from another site. Such a
 * version is not deleted, as in lifecycle expiration.
 */
async function isReplicating(
  { store, clock }: Pick<BatchTools, 'store' | 'clock'>,
  { bucket }: ExpireDefinition,
  version: Version,
): Promise<boolean> {
  return keptUntilMs(version) > clock.now() || awaitsReplication(version, await store.bucketSettings(bucket));
}

export interface PlannedDeletion extends Item {
  /** Why the job would fail to delete this version; undefined if the deletion would succeed. */
  readonly reason: string | undefined;
}

/**
 * Yields, for each key, the deletions that the job would attempt now. Changes nothing. Throws BatchError, and the
 * errors of listing the bucket.
 */
export async function* planExpiry(
  { store, clock }: BatchTools,
  definition: ExpireDefinition,
  starter: Starter,
): AsyncGenerator<readonly PlannedDeletion[], void> {
  const nowMs = clock.now();
  const obstacleTo = async (version: VersionInfo): Promise<string | undefined> => {
    try {
      await starter.require(definition, version.key, version);
    } catch (error) {
      if (error instanceof ItemDenied) return error.message;
      throw error;
    }
    if (await isReplicating({ store, clock }, definition, version)) return UNREPLICATED;
    const lock = version.kind === 'object' ? lockOf(version.metaUser) : {};
    return isLocked(lock, { nowMs }) ? `the version is ${lockText(lock)}` : undefined;
  };
  for (const prefix of definition.prefixes)
    for await (const { versions } of byKey(localLister(store, definition.bucket)(prefix, ''))) {
      const planned: PlannedDeletion[] = [];
      for (const version of doomed(definition, versions, nowMs)) {
        const isBlocked = version === versions[0] && planned.some(({ reason }) => reason !== undefined);
        planned.push({
          ...itemOf(version),
          reason: (await obstacleTo(version)) ?? (isBlocked ? WOULD_RESURFACE : undefined),
        });
      }
      yield planned;
    }
}
