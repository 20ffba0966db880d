/**
 * Heals one object of a set, version by version: writes what the quorum agrees on to every online drive where it is
 * missing, outdated or corrupted. Nothing readable is ever deleted here: dangling versions are passed to `onDangling`.
 */
import { withCurrentDrives, type LockHandle } from '../../cluster/index.js';
import type { XlVersionEntry } from '../../../shared/format/index.js';
import { withLock } from '../context.js';
import { healVersionOnDrives } from './heal-version.js';
import { REMNANT, healRemnants, remnantsOf, rewriteDamaged } from './damaged-metadata.js';
import { healItems, type VersionResult } from './heal-items.js';
import type { MetaResponse } from './object-state.js';
import { survey, type HealSubject, type Survey, type SurveyedVersion } from './survey.js';
import type { HealItem } from './types.js';
import { isCertain, isHealthy, classifyVersion } from './classify.js';
import type { LockedHealOptions, ObjectHealOptions } from './heal-options.js';

/**
 * Returns an item for each version on any drive, or none if no drive has the object. Never rejects for drive errors;
 * throws aborted, timed-out.
 */
export async function healObject({ set, ...location }: HealSubject, options: ObjectHealOptions): Promise<HealItem[]> {
  const { confirm } = options;
  if (confirm === undefined && options.isLikely !== true) {
    const subject = { ...location, set: withCurrentDrives(set) };
    const initial = await survey(subject, options.scan);
    // Most objects are healthy, and checking needs no lock.
    const isRemnant = remnantsOf(initial).length > 0;
    if (
      options.isDryRun ||
      (initial.versions.every((version) => isHealthy(version, initial)) &&
        !(isRemnant && options.onRemnant !== undefined))
    ) {
      return healItems(
        subject,
        initial,
        isRemnant ? [REMNANT] : initial.versions.map((version) => classifyVersion(version, initial, subject.set.size)),
        initial,
      );
    }
  }
  const work = async (lock: LockHandle): Promise<HealItem[]> => {
    const { items, unresponsive } = await healLocked(
      { ...location, set: withCurrentDrives(set) },
      { ...options, lock },
    );
    await confirm?.(items, unresponsive);
    return items;
  };
  return withLock(location.context, `${location.volume}/${location.path}`, work, options.signal);
}

interface Healed {
  readonly items: HealItem[];
  readonly unresponsive: ReadonlySet<number>;
}

async function healLocked(subject: HealSubject, options: LockedHealOptions): Promise<Healed> {
  const before = await survey(subject, options.scan);
  const remnant = await healRemnants(subject, options, before);
  const isChanged = remnant !== undefined || (await rewriteDamaged(subject, before, options.lock));
  const now = isChanged ? await survey(subject, options.scan) : before;
  const results: VersionResult[] = remnant === undefined ? [] : [remnant];
  let isDamaged = false;
  for (const version of now.versions) {
    const result = await healVersion(subject, options, now, version);
    isDamaged ||= result.isDamaged === true;
    results.push(result);
  }
  const items = healItems(subject, before, results, now);
  const isBare =
    remnant === undefined && results.length > 0 && results.every(({ outcome }) => outcome === 'quarantined');
  if (isBare && now.responses.some(({ kind }) => kind === 'corrupt')) {
    // Once the dangling versions are quarantined, corrupted metadata is recognized as a deletion's remnant.
    const rest = await healLocked(subject, options);
    return { items: [...items, ...rest.items], unresponsive: rest.unresponsive };
  }
  if (!isDamaged || options.scan !== 'normal') return { items, unresponsive: unresponsiveSlots(now) };
  // The rebuild found bitrot that a size check does not detect.
  const { items: again, unresponsive } = await healLocked(subject, { ...options, scan: 'deep' });
  const both = again.map((item) => {
    const first = items.find(({ versionId }) => versionId === item.versionId);
    const drives = item.drives.map((drive, slot) =>
      drive.before === 'ok' ? { ...drive, before: first?.drives[slot]?.before ?? drive.before } : drive,
    );
    return { ...item, drives, outcome: item.outcome === 'ok' ? ('healed' as const) : item.outcome };
  });
  return { items: both, unresponsive };
}

function unresponsiveSlots({ responses, versions }: Survey): ReadonlySet<number> {
  const isSilent = (state: string | undefined): boolean => state === 'offline' || state === 'unknown';
  return new Set(
    responses.flatMap(({ kind }, slot) =>
      isSilent(kind) || versions.some(({ data }) => isSilent(data[slot])) ? [slot] : [],
    ),
  );
}

async function healVersion(
  subject: HealSubject,
  options: LockedHealOptions,
  initial: Survey,
  version: SurveyedVersion,
): Promise<VersionResult> {
  const { state } = version;
  const result = classifyVersion(version, initial, subject.set.size);
  if (result.outcome === 'healable' && state.kind === 'agreed')
    return healVersionOnDrives(subject, options, version, state);
  const entry = state.kind === 'agreed' ? state.agreed.entry : state.entry;
  if ((result.outcome !== 'dangling' && state.kind !== 'dangling') || options.onDangling === undefined) return result;
  const holders = initial.responses.flatMap((response, slot) => (holds(response, entry) ? [slot] : []));
  return options.onDangling({ subject, lock: options.lock, entry, holders, isCertain: isCertain(version), result });
}

function holds(response: MetaResponse, { header }: XlVersionEntry): boolean {
  return response.kind === 'meta' && response.meta.versions.some((held) => held.header.versionId === header.versionId);
}
