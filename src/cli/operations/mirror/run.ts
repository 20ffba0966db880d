/** The pipeline of a mirror: list, decide, copy, remove and report. */
import { Spool } from '../../../shared/platform/index.js';
import { removeTemporaries } from '../transfer/sink/temporary-files.js';
import { TransferTotals } from '../transfer/totals.js';
import { TreeCopy } from '../transfer/tree-copy.js';
import { ServerUnreachable, untilUnreachable } from '../transfer/unreachable.js';
import { Backup } from './backup.js';
import { copySteps } from './copies.js';
import { KnownPairs } from './known-pairs.js';
import type { MirrorEntry } from './listing.js';
import { LostKeys } from './lost-keys.js';
import type { Mirror, WatchScope } from './options.js';
import { Outcomes, type MirrorListener } from './outcomes.js';
import { planMirror } from './plan.js';
import { blocking, Removals } from './removals.js';
import { ContentComparison } from './same-content.js';
import { PropertyComparison } from './same-properties.js';

/** Makes the target like the source once. Failures of items go to the listener; a listing that fails is thrown. */
export async function runMirror(
  mirror: Mirror,
  listener: MirrorListener,
  totals = new TransferTotals(),
  watch?: WatchScope,
): Promise<Outcomes> {
  const { source, target, options, context } = mirror;
  const { backupDir, isOverwriting, isRemoving, isRollback } = options;
  const { dryRun, isPreserving, keepsNewer } = options.transfer;
  const known = watch?.known ?? (await KnownPairs.open(options.memoryDir, source, target));
  const content = new ContentComparison(source, target, known, context);
  const properties = new PropertyComparison(mirror, known);
  const reporter = options.isSkippingErrors ? listener : { ...listener, ...untilUnreachable(listener) };
  const outcomes = new Outcomes(totals, reporter, options.isIgnoringErrors, watch?.isNew);
  const overwrites = !isOverwriting || keepsNewer ? 'none' : isRemoving ? 'all' : 'below-root';
  const settings = { isPreserving: isPreserving && !isRollback, isDryRun: dryRun !== undefined, isExact: true };
  const isRewound = options.rewindMs !== undefined;
  const tree = new TreeCopy(source, target, { ...settings, overwrites, isRewound }, context);
  const backup =
    backupDir && new Backup(target, backupDir, context, dryRun, () => (totals.backedUpCount += 1), isPreserving);
  const extras = new Spool<MirrorEntry>();
  // A rollback only adds versions, and is a way to restore a lost key.
  const lostKeys = isRollback === true ? undefined : new LostKeys(source, options.signal);
  const parts = { outcomes, content, tree, backup, lostKeys };
  const removals = new Removals(mirror, parts, watch);
  let isWhole = false;
  try {
    const steps = planMirror(mirror, { content, properties, lostKeys }, extras, watch);
    const { listing, displacing, copyDisplacing } = await copySteps(steps, mirror, parts, reporter);
    isWhole = listing !== undefined;
    if (listing && dryRun === undefined && !outcomes.hasFailedCopy) await removeTemporaries(listing.temporaries);
    if (listing === undefined || (!extras.isEmpty && watch?.postpones() === true)) return outcomes;
    await removals.approve(listing);
    // Entries that only the target has are removed after all copies, unless they are in the way of a copy.
    const isBlocking = blocking(displacing);
    if (displacing.length > 0) await removals.remove(isBlocking);
    if (displacing.length === 0 || (await copyDisplacing())) await removals.remove((name) => !isBlocking(name));
  } catch (error) {
    if (!(error instanceof ServerUnreachable)) throw error;
    listener.onObstacle(source, error);
  } finally {
    extras.close();
    for (const each of [backup?.tree, tree]) await each?.finish(outcomes.recordUnreadable);
    if (dryRun === undefined && watch?.names === undefined) known.save(isWhole);
  }
  return outcomes;
}
