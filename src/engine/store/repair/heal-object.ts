/**
 * Heals the versions of one object of a set: writes what the quorum agrees on to every online drive where it is
 * missing, outdated or corrupted. Nothing readable is ever deleted here. A dangling version, which too few drives have
 * to read it, is passed to `onDangling`. That may move its remains (the files on those drives) to the quarantine, a
 * directory from which they can be restored.
 *
 * A version that no heal can restore is a loss. `options.assess` identifies losses and stores them in a list.
 */
import { getOrInsert, inSlices, orUndefined } from '../../../shared/base/index.js';
import { withCurrentDrives, type Held } from '../../cluster/index.js';
import { isHidden } from '../../../shared/format/index.js';
import { withLock } from '../context.js';
import { hasUnreadable } from './diagnosis.js';
import { removeVersions, type StaleVersion } from './drive-changes.js';
import { healVersionsOnDrives } from './heal-version.js';
import { REMNANT, healRemnants, remnantsOf, rewriteDamaged } from './damaged-metadata.js';
import { healItems, type VersionResult } from './heal-items.js';
import { noteCorruption } from './note-corruption.js';
import { entryOf } from './object-state.js';
import { survey, type HealSubject, type Survey, type SurveyedVersion } from './survey.js';
import type { HealItem } from './types.js';
import { isCertain, isHealthy, classifyVersion } from './classify.js';
import type {
  Assessment,
  DanglingAction,
  DanglingVersion,
  LockedHealOptions,
  ObjectHealOptions,
  QuarantineVersions,
} from './heal-options.js';

/**
 * Returns an item for each version on any drive, or none if no drive has the object. Never rejects for drive errors;
 * throws aborted, timed-out.
 */
export async function healObject({ set, ...location }: HealSubject, options: ObjectHealOptions): Promise<HealItem[]> {
  const { confirm } = options;
  const name = `${location.volume}/${location.path}`;
  if (confirm === undefined && options.isLikely !== true) {
    const subject = { ...location, set: withCurrentDrives(set) };
    const initial = await survey(subject, options.scan);
    // Most objects are healthy, and checking needs no lock.
    const needsLock = options.isDryRun
      ? options.assess !== undefined && hasUnreadable(initial)
      : hasUnreadable(initial) || !initial.versions.every((version) => isHealthy(version, initial));
    if (!needsLock) return classified(subject, initial);
    if (options.isDryRun) {
      // Without a lock quorum, a dry run still reports what it has seen.
      const assessed = withLock(location.context, name, () => assessOnly(subject, options), options.signal);
      return (await orUndefined(assessed, 'write-quorum', 'timed-out')) ?? classified(subject, initial);
    }
  }
  const work = async (lock: Held): Promise<HealItem[]> => {
    const { items, unresponsive } = await healLocked(
      { ...location, set: withCurrentDrives(set) },
      { ...options, lock },
    );
    await confirm?.(items, unresponsive);
    return items;
  };
  return withLock(location.context, name, work, options.signal);
}

function classified(subject: HealSubject, look: Survey): HealItem[] {
  const results = look.versions.map((version) => classifyVersion(version, look, subject.set.size));
  return healItems(subject, look, remnantsOf(look).length > 0 ? [REMNANT] : results, look);
}

async function assessOnly(subject: HealSubject, options: ObjectHealOptions): Promise<HealItem[]> {
  const look = await survey(subject, options.scan);
  return withLosses(
    classified(subject, look),
    hasUnreadable(look) ? await options.assess?.(subject, look, options) : undefined,
  );
}

function withLosses(items: readonly HealItem[], assessment: Assessment | undefined): HealItem[] {
  return items.map((item) => {
    const loss = assessment?.lost.get(item.versionId);
    if (loss?.isProbablyDeleted === true)
      return { ...item, isRemains: true, ...(item.outcome === 'dangling' && { reason: loss.reason }) };
    if (loss === undefined || loss.state === 'derived') {
      const isHarmless = loss !== undefined || assessment?.harmless.has(item.versionId) === true;
      return isHarmless && item.outcome === 'dangling' ? { ...item, isRemains: true } : item;
    }
    const lost = { ...item, isLost: true, isAccepted: loss.state === 'closed' };
    if (item.outcome !== 'failed') return lost;
    return {
      ...lost,
      reason: `${loss.reason}${lost.isAccepted ? '; it was restored or acknowledged, so delete this version' : ''}`,
    };
  });
}

interface Healed {
  readonly items: HealItem[];
  readonly unresponsive: ReadonlySet<number>;
}

async function healLocked(subject: HealSubject, options: LockedHealOptions): Promise<Healed> {
  const before = await survey(subject, options.scan);
  const assessment = hasUnreadable(before) ? await options.assess?.(subject, before, options) : undefined;
  const remnant = await healRemnants(subject, options, before, assessment?.lost.get(''));
  const isChanged = remnant !== undefined || (await rewriteDamaged(subject, before, options.lock));
  const now = isChanged ? await survey(subject, options.scan) : before;
  const ofVersions = await healVersions(subject, options, now, assessment);
  const results = remnant === undefined ? ofVersions : [remnant, ...ofVersions];
  const isDamaged = ofVersions.some((result) => result.isDamaged === true);
  const items = withLosses(healItems(subject, before, results, now), assessment);
  noteCorruption(subject, before, items);
  await assessment?.keep(new Set(items.flatMap(({ outcome, versionId }) => (outcome === 'healed' ? [] : versionId))));
  const isBare =
    remnant === undefined && results.length > 0 && results.every(({ outcome }) => outcome === 'quarantined');
  if (isBare && now.responses.some(({ kind }) => kind === 'corrupt')) {
    // All versions are in the quarantine, but some drive still has a corrupted xl.meta. Heal again to quarantine that
    // file too. It belongs to the same versions, so pass their loss on as `closed` (already dealt with). Otherwise the
    // file would be listed as a second loss.
    const [loss] = assessment?.lost.values() ?? [];
    const inherited = assessment && {
      ...assessment,
      lost: new Map(loss && [['', { ...loss, state: 'closed' as const }]]),
    };
    const rest = await healLocked(subject, { ...options, assess: inherited && (() => Promise.resolve(inherited)) });
    return { items: [...items, ...rest.items], unresponsive: rest.unresponsive };
  }
  if (!isDamaged || options.scan !== 'normal') return { items, unresponsive: unresponsiveSlots(now) };
  // The rebuild found bitrot, which the size checks of a normal scan miss. Heal again and verify every hash.
  const { items: again, unresponsive } = await healLocked(subject, { ...options, scan: 'deep' });
  const firstItems = new Map(items.map((item) => [item.versionId, item]));
  const both = again.map((item) => {
    const first = firstItems.get(item.versionId);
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

/** Returns a result for each version of the survey, in its order. */
async function healVersions(
  subject: HealSubject,
  options: LockedHealOptions,
  look: Survey,
  assessment: Assessment | undefined,
): Promise<VersionResult[]> {
  const found = look.versions.map((version) => ({ version, result: classifyVersion(version, look, subject.set.size) }));
  const healable = found.flatMap(({ version, result }) => (result.outcome === 'healable' ? version : []));
  // Heal before removing dangling versions. A removal also deletes the version's data directory unless another version
  // in the drive's xl.meta uses it, and a version that is still to be healed may need that directory.
  const results = await healVersionsOnDrives(subject, options, healable);
  const stale: StaleVersion[] = [];
  const toQuarantine = new Map<QuarantineVersions, DanglingVersion[]>();
  const locked = { subject, lock: options.lock };
  for await (const { version, result } of inSlices(found)) {
    const { versionId } = version.state;
    if (result.outcome === 'healable') continue;
    const holders = look.responses.flatMap((response, slot) => (entryOf(response, versionId) ? [slot] : []));
    const dangling = asDangling(version, { ...locked, holders, result }, assessment);
    const action = dangling && (await decide(dangling, options, assessment));
    if (dangling === undefined || action === undefined) results.set(versionId, result);
    else if (action.isStale === true) stale.push({ versionId, holders, reason: action.reason });
    else if (action.quarantineWith === undefined) results.set(versionId, action);
    else getOrInsert(toQuarantine, action.quarantineWith, () => []).push(dangling);
  }
  for (const [quarantine, versions] of toQuarantine)
    for (const [versionId, result] of await quarantine(locked, versions)) results.set(versionId, result);
  for (const [versionId, result] of await removeVersions(subject, stale, options.lock)) results.set(versionId, result);
  return look.versions.map(({ state }) => results.get(state.versionId) ?? { outcome: 'skipped', reason: '' });
}

/** Undefined unless the version is dangling or lost. */
function asDangling(
  version: SurveyedVersion,
  known: Pick<DanglingVersion, 'subject' | 'lock' | 'holders' | 'result'>,
  assessment: Assessment | undefined,
): DanglingVersion | undefined {
  const { state } = version;
  const loss = assessment?.lost.get(state.versionId);
  const isSplit = loss !== undefined && state.kind === 'undecided';
  if (known.result.outcome !== 'dangling' && state.kind !== 'dangling' && !isSplit) return undefined;
  const entry = state.kind === 'agreed' ? state.agreed.entry : state.entry;
  return { ...known, entry, loss, isCertain: isCertain(version) || (isSplit && loss.state !== 'open') };
}

/** Asks `onDangling` what to do with the version. Undefined if the heal has no such callback. */
async function decide(
  dangling: DanglingVersion,
  { onDangling }: LockedHealOptions,
  assessment: Assessment | undefined,
): Promise<(VersionResult & DanglingAction) | undefined> {
  if (onDangling === undefined) return undefined;
  const { entry, loss, result } = dangling;
  // Keep the remains while it is unknown whether the version is lost, and until a loss has been stored in the list.
  // Once they are gone, nothing else would show that the version existed.
  const isUndecided =
    loss === undefined && assessment?.harmless.has(entry.header.versionId) === false && !isHidden(entry);
  return isUndecided || loss?.state === 'unsaved' ? { ...result, isUndecided } : onDangling(dangling);
}
