/** One read of a key's versions on all drives, from which a batch of changes looks up each of its versions. */
import { halfOf, type ErasureSet } from '../../cluster/index.js';
import { mayBeSuperseded, parseXlMetaIndex, type XlVersionEntry } from '../../../shared/format/index.js';
import { setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { offlineError, outcomeOf } from '../outcomes.js';
import { versionsOfError, type DriveVersions } from '../quorum.js';
import { decideIfClear } from '../read/other-versions.js';
import type { FoundVersion } from '../read/read-version.js';

/** For each version ID on one drive: the next newer version, if there is one, followed by that version itself. */
type DriveHistory = ReadonlyMap<string, readonly XlVersionEntry[]> | 'absent' | 'unknown';

export class KeyHistory {
  private constructor(private readonly pools: readonly (readonly [ErasureSet, readonly DriveHistory[]])[]) {}

  /** The caller holds the key's lock. */
  static async read(context: StoreContext, ref: ObjectRef): Promise<KeyHistory> {
    const read = async (set: ErasureSet) => [set, await historiesIn(context, ref, set)] as const;
    return new KeyHistory(await Promise.all(setsOf(context, ref).map(read)));
  }

  get sets(): ErasureSet[] {
    return this.pools.map(([set]) => set);
  }

  /**
   * Looks up one version. Returns `unclear` if the caller must use the full lookup of `locate` instead: the drives
   * disagree, too few have responded, several pools have the version, or it is marked as possibly superseded by a
   * version in another pool.
   */
  find(versionId: string): FoundVersion | 'absent' | 'unclear' {
    let found: FoundVersion | undefined;
    for (const [set, histories] of this.pools) {
      const reports = histories.map((one): DriveVersions =>
        typeof one === 'string' ? one : (one.get(versionId) ?? []),
      );
      const agreed = decideIfClear(reports, versionId);
      if (agreed === 'absent') continue;
      if (agreed === 'unclear' || found !== undefined || mayBeSuperseded(agreed.version)) return 'unclear';
      const metas = reports.map((one) => (typeof one === 'string' ? undefined : { versions: one, inline: new Map() }));
      const isLatest = agreed.slots.every((slot) => metas[slot]?.versions.length === 1);
      found = { ...agreed, set, queried: set, isLatest, metas };
    }
    return found ?? 'absent';
  }
}

async function historiesIn(
  context: StoreContext,
  { bucket, path }: ObjectRef,
  set: ErasureSet,
): Promise<DriveHistory[]> {
  const reads = set.drives.map(async (drive) => {
    if (drive?.state !== 'online') throw offlineError(drive);
    try {
      return byId(parseXlMetaIndex(await drive.readXlMeta(bucket, path, { inline: false })).versions);
    } catch (error) {
      if (versionsOfError(error) === 'unknown' || set.isHealing(drive)) throw error;
      return 'absent' as const;
    }
  });
  const outcomes = await context.driveQueues.outcomes(set.drives, reads.map(outcomeOf), halfOf(set.size));
  return outcomes.map((outcome) => (outcome?.ok === true ? outcome.value : 'unknown'));
}

function byId(all: readonly XlVersionEntry[]): Map<string, XlVersionEntry[]> {
  const versions = all.filter(({ header }) => !header.isFreeVersion);
  return new Map(
    versions.map(({ header }, index) => [header.versionId, versions.slice(Math.max(index - 1, 0), index + 1)]),
  );
}
