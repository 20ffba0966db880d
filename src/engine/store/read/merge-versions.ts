/**
 * Merges the drives' version lists of a key into the versions that have a quorum. An acknowledged put or removal is on
 * more than half of the drives, so a version on half of them exists, and one that cannot have had a quorum does not.
 * Anything in between is undecided until more drives respond.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { deleteQuorum, halfOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  compareHeaders,
  encodeObjectPath,
  isHidden,
  parseXlMetaIndex,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { SHORT_GRACE, decideInTime, outcomeOf } from '../outcomes.js';
import { haveOneSignature, splitOf, versionsOfError, type DriveVersions, type Outcome } from '../quorum.js';
import { latestRecord } from '../record-order.js';
import { identityOf, mergedVersions } from '../same-version.js';
import { completeInterrupted } from './interrupted.js';
import { acrossCommits, type Reading } from './during-commit.js';
import { withoutUnhealed } from './missed-by.js';

/**
 * Returns the versions held by at least half of a set's drives, newest first, without free versions. Throws read-quorum
 * if the unavailable drives could turn a version from unacknowledged to acknowledged, or if no quorum agrees on the
 * version under an ID.
 */
export function mergeVersions(reports: readonly DriveVersions[]): readonly XlVersionEntry[] {
  const holdersMin = halfOf(reports.length);
  const acknowledgedMin = deleteQuorum(reports.length);
  const unknown = reports.filter((report) => report === 'unknown').length;
  if (unknown >= acknowledgedMin)
    throw new StorageError('read-quorum', `${unknown} of ${reports.length} drives could not report their versions`);
  const groups = new Map<string, { readonly entry: XlVersionEntry }[]>();
  for (const response of reports) {
    if (typeof response === 'string') continue;
    for (const entry of response) {
      if (entry.header.isFreeVersion) continue;
      const name = identityOf(entry);
      const group = groups.get(name);
      if (group === undefined) groups.set(name, [{ entry }]);
      else group.push({ entry });
    }
  }

  const taken = new Set<string>();
  const holders = new Map<string, number>();
  const merged: XlVersionEntry[] = [];
  const versions = [...groups.values()].flatMap((group) => {
    const latest = haveOneSignature(group)
      ? undefined
      : latestRecord(
          group.map(({ entry }) => entry),
          reports.length,
        );
    const entry = (latest ?? group[0])?.entry;
    return entry === undefined ? [] : [{ entry, count: group.length, group }];
  });
  for (const { entry, count, group } of versions.sort((a, b) => compareHeaders(a.entry.header, b.entry.header))) {
    const { versionId } = entry.header;
    if (taken.has(versionId)) continue;
    // A version whose deletion awaits replication is gone for clients, and MinIO never heals its entry. So if too few
    // drives have that entry, leave the version out instead of failing with read-quorum.
    if (count < holdersMin && group.some((held) => isHidden(held.entry))) {
      taken.add(versionId);
      continue;
    }
    holders.set(versionId, (holders.get(versionId) ?? 0) + count);
    if (count >= holdersMin) {
      taken.add(versionId);
      merged.push(entry);
    } else if (count + unknown >= acknowledgedMin) {
      throw new StorageError(
        'read-quorum',
        `${count} of ${reports.length} drives have a version, and ${unknown} could not report whether they do`,
      );
    }
  }
  for (const [versionId, count] of holders) {
    if (taken.has(versionId) || reports.length - unknown - count >= holdersMin) continue;
    throw new StorageError(
      'read-quorum',
      `${count} of ${reports.length} drives have versions without quorum, and ${unknown} could not report their ` +
        'versions',
    );
  }
  return merged;
}

/** Queries every drive of the set for a key's versions and merges the responses. Throws read-quorum. */
export function agreedVersions(set: ErasureSet, bucket: string, key: string): Promise<readonly XlVersionEntry[]> {
  return acrossCommits(
    () => readVersions(set, bucket, key),
    () => completeInterrupted(set, { volume: bucket, path: encodeObjectPath(key) }),
  );
}

async function readVersions(set: ErasureSet, bucket: string, key: string): Promise<Reading<readonly XlVersionEntry[]>> {
  const failures: unknown[] = [];
  let reports: readonly DriveVersions[] = [];
  const requests = set.drives.map(async (drive): Promise<Outcome<DriveVersions>> => {
    const outcome = await outcomeOf(versionsOn(drive, bucket, key));
    if (outcome.ok) return outcome;
    failures.push(outcome.error);
    const isAbsent = versionsOfError(outcome.error) === 'absent' && drive !== undefined && !set.isHealing(drive);
    return isAbsent ? { ok: true, value: 'absent' } : outcome;
  });
  try {
    const merged = await decideInTime(requests, halfOf(set.size), SHORT_GRACE, (responses) => {
      reports = responses.map((response): DriveVersions => (response?.ok === true ? response.value : 'unknown'));
      return mergeVersions(reports);
    });
    const known = new Set(merged.map(identityOf));
    const isSkipped = reports.some(
      (report) =>
        typeof report !== 'string' &&
        report.some((entry) => !entry.header.isFreeVersion && !known.has(identityOf(entry))),
    );
    // The merge has left out a version that too few drives have. That is wrong if the other drives once had the version
    // and lost it, for example in a failed rebuild. So merge again with such drives counted as unknown, which throws
    // read-quorum if the version may have had a quorum.
    if (isSkipped)
      mergeVersions(await withoutUnhealed(reports, set.drives, { volume: bucket, path: encodeObjectPath(key) }));
    return { split: undefined, conclude: () => merged };
  } catch (error) {
    if (!isStorageError(error, 'read-quorum')) throw error;
    const conclude = (): never => {
      const details = { bucket, key, cause: new AggregateError(failures) };
      throw new StorageError('read-quorum', `Cannot list ${bucket}/${key}: ${error.message}`, details);
    };
    return { split: splitOf(reports, undefined), conclude };
  }
}

async function versionsOn(drive: Drive | undefined, bucket: string, key: string): Promise<readonly XlVersionEntry[]> {
  if (drive?.state !== 'online')
    throw new StorageError('drive-not-found', `The drive is ${drive?.state ?? 'missing'}`, { drive: drive?.endpoint });
  return parseXlMetaIndex(await drive.readXlMeta(bucket, encodeObjectPath(key), { inline: false })).versions;
}

/** The agreed versions of a key in its sets of several pools, newest first. Throws read-quorum. */
export async function versionsInSets(
  sets: readonly ErasureSet[],
  bucket: string,
  key: string,
): Promise<XlVersionEntry[]> {
  return mergedVersions(await Promise.all(sets.map((set) => agreedVersions(set, bucket, key))));
}
