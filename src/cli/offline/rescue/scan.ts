/**
 * `mts rescue scan`: counts how many object versions on the drives are intact, degraded or lost, in all erasure sets.
 */
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { describeTier, type SalvageState, type SalvagedVersion } from '../../../engine/store/index.js';
import { bucketsOf, rescuedKeys, type KeyInSet } from './keys.js';
import type { Rescue } from './open.js';
import { DamageMap } from './damage-map.js';

/**
 * Numbers of versions, including delete markers. `degraded`: readable, but not intact on every drive. `leftover`: the
 * harmless remains of a version that was incomplete, overwritten or deleted.
 */
export interface Counts {
  whole: number;
  degraded: number;
  lost: number;
  leftover: number;
  /** How many of the whole and degraded versions have their data on a tier, and only their metadata on the drives. */
  tiered: number;
  /** Bytes of objects that can be read, and of those that cannot. */
  readableBytes: number;
  lostBytes: number;
}

/** A version that is not fully intact. */
export interface ScanProblem {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  readonly verdict: 'degraded' | 'lost' | 'leftover';
  readonly size: number;
  readonly set: string;
  readonly good: number;
  readonly needed: number;
  readonly why: string;
}

export interface DriveCounts {
  readonly states: Readonly<Record<SalvageState, number>>;
}

export interface ScanReport {
  readonly objects: Counts;
  /** System data: users, policies and bucket settings. */
  readonly system: Counts;
  readonly buckets: ReadonlyMap<string, Counts>;
  /** Keys whose xl.meta no drive could read. */
  readonly unreadableKeys: number;
  /** For each set, the counts of each of its drives, in the order of `rescue.sets`. */
  readonly drives: readonly (readonly DriveCounts[])[];
  readonly damageMap: DamageMap;
}

export interface ScanOptions {
  readonly scan: 'normal' | 'deep';
  readonly signal?: AbortSignal | undefined;
  /** Called during the scan for each version that is not fully intact. */
  readonly onProblem: (problem: ScanProblem) => Promise<void> | void;
  readonly onFailure: (path: string, error: unknown) => void;
  readonly onKey?: () => void;
}

/** Throws the StorageError `aborted` if `options.signal` aborts. */
export async function scanDrives(rescue: Rescue, options: ScanOptions): Promise<ScanReport> {
  const firstRows = new Map(
    rescue.sets.map(
      (set, i) => [set, rescue.sets.slice(0, i).reduce((sum, { drives }) => sum + drives.length, 0)] as const,
    ),
  );
  const drives = rescue.sets.map((set) =>
    set.drives.map(() => ({
      states: { ok: 0, misplaced: 0, missing: 0, corrupt: 0, outdated: 0, offline: 0, unknown: 0 },
    })),
  );
  const damageMap = new DamageMap(drives.flat().length);
  const report = {
    objects: noCounts(),
    system: noCounts(),
    buckets: new Map<string, Counts>(),
    unreadableKeys: 0,
    drives,
    damageMap,
  };
  for (const bucket of [...(await bucketsOf(rescue)), SYSTEM_VOLUME]) {
    const own = noCounts();
    if (bucket !== SYSTEM_VOLUME) report.buckets.set(bucket, own);
    const total = bucket === SYSTEM_VOLUME ? report.system : report.objects;
    for await (const { copies } of rescuedKeys(rescue, bucket, { prefix: '', ...options })) {
      options.onKey?.();
      for (const keyInSet of copies) {
        if (keyInSet.versions.length === 0 && keyInSet.faults.some((fault) => fault !== undefined)) {
          report.unreadableKeys++;
          await options.onProblem(unreadable(keyInSet));
          continue;
        }
        const setIndex = rescue.sets.indexOf(keyInSet.set);
        for (const salvaged of keyInSet.versions) {
          for (const counts of [own, total]) count(counts, salvaged);
          if (salvaged.verdict !== 'leftover') {
            salvaged.states.forEach((state, i) => {
              const row = drives[setIndex]?.[i];
              if (row !== undefined) row.states[state]++;
            });
            damageMap.add(
              `${bucket}/${keyInSet.key}`,
              salvaged.verdict,
              firstRows.get(keyInSet.set) ?? 0,
              salvaged.states,
            );
          }
          if (salvaged.verdict !== 'whole') await options.onProblem(problemOf(keyInSet, salvaged));
        }
      }
    }
  }
  return report;
}

function noCounts(): Counts {
  return { whole: 0, degraded: 0, lost: 0, leftover: 0, tiered: 0, readableBytes: 0, lostBytes: 0 };
}

function count(counts: Counts, { verdict, version }: SalvagedVersion): void {
  counts[verdict]++;
  if (version.kind !== 'object' || verdict === 'leftover') return;
  if (verdict === 'lost') counts.lostBytes += version.size;
  else if (describeTier(version) !== undefined) counts.tiered++;
  else counts.readableBytes += version.size;
}

function problemOf({ bucket, key, set }: KeyInSet, salvaged: SalvagedVersion): ScanProblem {
  const { verdict, version, good, needed } = salvaged;
  return {
    bucket,
    key,
    versionId: version.versionId,
    verdict: verdict === 'whole' ? 'degraded' : verdict,
    size: version.kind === 'object' ? version.size : 0,
    set: set.name,
    good,
    needed,
    why: explainDamage(set, salvaged),
  };
}

function unreadable({ bucket, key, set, faults }: KeyInSet): ScanProblem {
  const why = set.drives
    .flatMap(({ path }, i) => (faults[i] === undefined ? [] : [`${path}: ${faults[i]}`]))
    .join('; ');
  return { bucket, key, versionId: '', verdict: 'lost', size: 0, set: set.name, good: 0, needed: 1, why };
}

const WORDS: Readonly<Record<Exclude<SalvageState, 'ok'>, string>> = {
  misplaced: "has another drive's shard",
  missing: 'is missing the version',
  corrupt: 'has a corrupted copy',
  outdated: 'has an outdated copy',
  offline: 'is unreachable',
  unknown: 'has an unreadable copy',
};

/** What is wrong with a version, drive by drive. */
export function explainDamage(
  set: Rescue['sets'][number],
  { states, verdict, good, needed, version }: SalvagedVersion,
): string {
  const gone = Math.max(0, set.size - new Set(set.drives.map(({ slot }) => slot)).size);
  const drives = states.flatMap((state, i) => (state === 'ok' ? [] : [`${set.drives[i]?.path ?? ''} ${WORDS[state]}`]));
  const head =
    verdict === 'lost'
      ? [`${good} of ${needed} required shards are intact`]
      : verdict === 'leftover'
        ? ['incomplete, overwritten or deleted']
        : [];
  const away =
    gone === 0 || version.kind === 'delete-marker' ? [] : [`${gone} drive${gone === 1 ? ' is' : 's are'} missing`];
  return [...head, ...away, ...drives].join('; ');
}
