/**
 * Heals an xl.meta that is unreadable on some drives: rewrites it if the object exists, removes it if it is deleted.
 *
 * A slot is a drive's position in the set. A version is agreed if a quorum of drives has the same metadata for it, and
 * undecided if that depends on drives that did not respond.
 */
import { errorMessage, inSlices } from '../../../shared/base/index.js';
import { halfOf, type Held } from '../../cluster/index.js';
import { serializeXlMeta, type XlMeta, type XlVersionEntry } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import { changeFor, inlineStreams } from './heal-version.js';
import type { VersionResult } from './heal-items.js';
import type { LockedHealOptions, Loss } from './heal-options.js';
import type { HealSubject, Survey, SurveyedVersion } from './survey.js';
import { removeUnreadable } from './unreadable.js';

/**
 * Replaces an unreadable xl.meta with all agreed versions at once. If they were healed one by one, the drive would seem
 * to confirm meanwhile that the remaining versions do not exist. Does nothing if there is only one version, or if any
 * is undecided. Returns true if anything was written.
 */
export async function rewriteDamaged(subject: HealSubject, look: Survey, lock: Held): Promise<boolean> {
  const { set, volume, path } = subject;
  const damaged = damagedSlots(look);
  const agreed = look.versions.filter(({ state }) => state.kind === 'agreed');
  if (damaged.length === 0 || agreed.length < 2 || look.versions.some(({ state }) => state.kind === 'undecided'))
    return false;
  await lock.check();
  const written = await Promise.all(
    damaged.map(async (slot) => {
      const meta = await completeMeta(agreed, slot);
      const drive = set.drives[slot];
      return (
        meta !== undefined &&
        drive !== undefined &&
        (await outcomeOf(lock.on(drive).writeFile(volume, `${path}/xl.meta`, serializeXlMeta(meta)))).ok
      );
    }),
  );
  return written.includes(true);
}

/** The xl.meta that a drive should have; undefined where inline data cannot be rebuilt. */
async function completeMeta(agreed: readonly SurveyedVersion[], slot: number): Promise<XlMeta | undefined> {
  const versions: XlVersionEntry[] = [];
  const inline = new Map<string, Uint8Array>();
  for await (const one of inSlices(agreed)) {
    if (one.state.kind !== 'agreed') continue;
    const streams = inlineStreams(one, one.state, [slot]);
    if (streams === undefined) return undefined;
    const change = changeFor(one, one.state, slot, streams);
    versions.push(change.entry);
    if (change.inline !== undefined) inline.set(one.state.versionId, change.inline);
  }
  return { versions, inline };
}

const damagedSlots = ({ responses }: Pick<Survey, 'responses'>): number[] =>
  responses.flatMap(({ kind }, slot) => (kind === 'corrupt' ? slot : []));

export const REMNANT: VersionResult = {
  outcome: 'dangling',
  reason: 'its metadata is unreadable, and all other drives confirm that it was deleted',
};

/** Slots with an unreadable xl.meta, if they are a minority and all other drives prove the object deleted. */
export function remnantsOf({ responses }: Survey): number[] {
  const damaged = damagedSlots({ responses });
  const isGone = responses.every(
    (response) => response.kind === 'corrupt' || (response.kind === 'absent' && response.isProof),
  );
  return isGone && damaged.length < halfOf(responses.length) ? damaged : [];
}

/**
 * A remnant is an unreadable xl.meta of an object that all other drives lack. It is removed if its drive is known to
 * have missed a change, which is then taken to be the deletion. Otherwise it is passed to `onRemnant`, because the
 * other drives may have lost the object. Returns undefined if there is no remnant.
 *
 * @param loss set if the object has been diagnosed as lost. Its files are then never removed here.
 */
export async function healRemnants(
  subject: HealSubject,
  { missedBy, lock, onRemnant }: LockedHealOptions,
  look: Survey,
  loss: Loss | undefined,
): Promise<VersionResult | undefined> {
  if (loss !== undefined) {
    const isGivenUp = loss.state === 'closed' || loss.state === 'derived';
    const holders = isGivenUp ? damagedSlots(look) : remnantsOf(look);
    if (holders.length === 0) return undefined;
    const result = { outcome: 'dangling', reason: loss.reason } as const;
    return loss.state === 'unsaved' || onRemnant === undefined
      ? result
      : onRemnant({ subject, lock, holders, result, loss });
  }
  const slots = remnantsOf(look);
  if (slots.length === 0) return undefined;
  const { set, volume, path } = subject;
  const removals = await Promise.all(
    slots.map(async (slot) => {
      const drive = set.drives[slot];
      return drive === undefined || missedBy?.has(slot) !== true
        ? undefined
        : outcomeOf(removeUnreadable(drive, volume, path, lock));
    }),
  );
  const failure = removals.find((removal) => removal?.ok === false);
  if (failure?.ok === false)
    return {
      outcome: 'failed',
      reason: 'the orphaned data of the deleted object cannot be removed: ' + `${errorMessage(failure.error)}`,
    };
  const holders = slots.filter((slot) => missedBy?.has(slot) !== true);
  if (holders.length === 0) return { outcome: 'healed', reason: 'the orphaned data of the deleted object was removed' };
  return onRemnant === undefined ? REMNANT : onRemnant({ subject, lock, holders, result: REMNANT });
}
