/** Assesses each version of one key: which drives have a good shard, and whether there are enough. */
import {
  isPurged,
  tierAloneOf,
  tierOf,
  type ObjectVersion,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { entryOf, type MetaResponse } from '../repair/object-state.js';
import { checkShard, hasData, type CheckedShard } from '../repair/shard-check.js';
import type { HealScan } from '../repair/types.js';
import { decideVersion, heldVersions, type AgreedVersion, type DriveVersions } from '../quorum.js';
import { describeShards, distinctShards, isOnExpectedDrive, type DriveShard } from '../read/drive-shard.js';
import { isDecodable } from '../read/held-stripes.js';
import { identifyShards } from '../read/identify-shards.js';
import type { HeldKey } from './keys.js';
import type { SalvageSet, SalvageState, SalvageCondition, SalvagedVersion } from './types.js';

/** An object of a set as its drives have it. */
interface SalvageSubject {
  readonly set: SalvageSet;
  readonly volume: string;
  readonly held: HeldKey;
}

/**
 * Every version that any drive holds, newest first. The scan mode `deep` checks every bitrot hash. `normal` checks only
 * the hashes that are stored in xl.meta, and the sizes of part files.
 */
export async function assessVersions(subject: SalvageSubject, scan: HealScan): Promise<SalvagedVersion[]> {
  const { set, held } = subject;
  const reports = [
    ...held.responses.map((response, i) => versionsOf(response, set, i)),
    ...new Array<DriveVersions>(Math.max(0, set.size - set.sources.length)).fill('unknown'),
  ];
  const assessed: Assessment[] = [];
  for (const version of heldVersions(
    held.responses.map((response) => (response.kind === 'meta' ? response.meta.versions : 'unknown')),
  ))
    assessed.push(await assess(subject, version, scan));
  const saved = new Set<string>();
  let latest: Assessment | undefined;
  return assessed.map((one) => {
    const { versionId } = one.held.entry.header;
    const result = conditionOf(one, reports, saved.has(versionId));
    if (result === 'whole' || result === 'degraded') saved.add(versionId);
    const isLatest = latest === undefined && (result === 'whole' || result === 'degraded');
    if (isLatest) latest = one;
    const { entry, version } = one.held;
    return {
      entry,
      version,
      isLatest,
      verdict: result,
      good: one.good,
      needed: one.needed,
      states: one.states,
      shards: one.shards,
    };
  });
}

interface Assessment {
  readonly held: AgreedVersion;
  readonly states: readonly SalvageState[];
  readonly good: number;
  readonly needed: number;
  readonly total: number;
  readonly shards: readonly DriveShard[];
}

function conditionOf(
  { held, good, needed, total, states }: Assessment,
  reports: readonly DriveVersions[],
  isSuperseded: boolean,
): SalvageCondition {
  if (isSuperseded || isPurged(held.version.metaSys)) return 'leftover';
  const decision = (): ReturnType<typeof decideVersion> => decideVersion(reports, held.entry.header.versionId);
  if (good < needed || held.version.kind === 'delete-marker') {
    if (good < total && decision().kind === 'absent') return 'leftover';
    if (good < needed) return 'lost';
  }
  return good >= total && states.every((state) => state === 'ok') ? 'whole' : 'degraded';
}

function versionsOf(response: MetaResponse, set: SalvageSet, index: number): DriveVersions {
  if (response.kind === 'meta') return response.meta.versions;
  return response.kind === 'absent' && set.sources[index]?.isComplete === true ? 'absent' : 'unknown';
}

async function assess(subject: SalvageSubject, held: AgreedVersion, scan: HealScan): Promise<Assessment> {
  const { set, held: key } = subject;
  const { version } = held;
  const byRecords: Assessment = {
    held,
    states: set.sources.map((_, i) => (held.slots.includes(i) ? 'ok' : missingState(key.responses[i], held.entry))),
    good: held.slots.length,
    needed: 1,
    total:
      version.kind === 'object'
        ? version.erasure.dataShards + version.erasure.parityShards
        : Math.min(set.size, set.sources.length),
    shards: [],
  };
  if (version.kind !== 'object' || tierAloneOf(version) !== undefined) return byRecords;
  const assessed = await assessShards(subject, byRecords, version, scan);
  // The shards of a transitioned version are only a restored copy. If too few are intact, the version is not lost,
  // because its record in xl.meta still locates the data on the tier.
  return assessed.good < assessed.needed && tierOf(version) !== undefined ? byRecords : assessed;
}

async function assessShards(
  { set, volume, held: { path, responses } }: SalvageSubject,
  byRecords: Assessment,
  version: ObjectVersion,
  scan: HealScan,
): Promise<Assessment> {
  const { entry, slots } = byRecords.held;
  const holders = set.sources.map(({ drive, homeSlot }, i) => {
    const response = responses[i];
    return { drive, slot: homeSlot, meta: response?.kind === 'meta' ? response.meta : undefined };
  });
  const described = describeShards({ entry, version }, holders);
  const stored = await identifyShards({ entry, version, volume, path, shards: described });
  // Also try the shards whose index could not be confirmed. A wrong index is detected later, when the recovered data is
  // checked against the version's ETag.
  const all = [...stored.shards, ...stored.unidentified];
  const check = (isHolder: boolean, depth: HealScan): Promise<CheckedShard[]> =>
    Promise.all(
      all.filter(({ source }) => slots.includes(source) === isHolder).map((shard) => checkShard(stored, shard, depth)),
    );
  const checked = await check(true, scan);
  const states = byRecords.states.map((state, i): SalvageState => {
    const shard = checked.find(({ source }) => source === i);
    if (shard === undefined) return state;
    return shard.state === 'ok' && !isOnExpectedDrive(shard, version) ? 'misplaced' : shard.state;
  });
  if (version.size === 0) return { ...byRecords, states };
  const needed = version.erasure.dataShards;
  const intact = (): CheckedShard[] => checked.filter(({ state }) => state === 'ok');
  // If too few shards are intact, also check the drives whose record of the version is missing or outdated. They may
  // still have their shard, which can be read with another drive's record.
  if (distinctShards(intact()).length < needed) checked.push(...(await check(false, 'deep')).filter(hasData));
  const shards = distinctShards([...intact(), ...checked]);
  const good = distinctShards(intact()).length;
  // Even if too few shards are intact from start to end, the version is readable if the damage is in different stripes,
  // so that each stripe has enough intact shards.
  const isPiecewise = good < needed && shards.length >= needed && (await isDecodable({ ...stored, shards }));
  return { ...byRecords, states, good: isPiecewise ? needed : good, needed, shards };
}

function missingState(response: MetaResponse | undefined, { header }: XlVersionEntry): SalvageState {
  if (response === undefined || response.kind === 'absent') return 'missing';
  if (response.kind !== 'meta') return response.kind;
  return entryOf(response, header.versionId) !== undefined ? 'outdated' : 'missing';
}
