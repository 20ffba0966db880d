/**
 * The copy stage of a mirror. Each step holds the decision about one name, and either leads to a copy or is recorded at
 * once as an outcome, such as `equal` or `conflict`. The result of each copy is recorded as an outcome too.
 */
import { Readable } from 'node:stream';
import { errorCode, isErrno } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { agesOf, type CopyItem } from '../transfer/copy-plan.js';
import { SourceChanged } from '../transfer/errors.js';
import { HiddenKeys } from '../transfer/hidden-keys.js';
import { childLocation, exists, pathOf, type Location } from '../transfer/location.js';
import { runTransfers, type CopyResult, type RunOptions, type TransferListener } from '../transfer/run.js';
import { BrokenLink, NoFile } from '../transfer/walk.js';
import { copyItemFor, isFolder, type MirrorEntry } from './listing.js';
import type { Mirror } from './options.js';
import { pathsTo } from './outcomes.js';
import { estimateCopies, type CompleteListing, type Step } from './plan.js';
import type { Parts } from './removals.js';

type Copy = CopyItem & { readonly step: Step };

interface Copied {
  /** Undefined if the run has stopped. */
  readonly listing: CompleteListing | undefined;
  /** The names whose copies wait until the target-only entries (extras) in their way are removed. */
  readonly displacing: readonly string[];
  /** Makes those copies, and resolves to false if the run has stopped. */
  readonly copyDisplacing: () => Promise<boolean>;
}

export async function copySteps(
  steps: AsyncIterable<Step | CompleteListing>,
  mirror: Mirror,
  { outcomes, content, tree, backup }: Parts,
  listener: TransferListener,
): Promise<Copied> {
  const [{ source, target, options, context }, { totals }] = [mirror, outcomes];
  const { isRollback, signal, transfer } = options;
  const brokenLinks = new Set<string>();
  const [displacing, hidden] = [[] as Copy[], new HiddenKeys(signal)];
  const state: { listing?: CompleteListing; isStopped?: boolean } = {};

  /**
   * Returns the copy that a step needs now, or else records its outcome. A removal gets its outcome when it is made.
   */
  function follow(step: Step): Copy | undefined {
    const { name, decision, facts, update, source: from, target: to } = step;
    const isPossible =
      facts.excludedBy === 'nothing' && decision !== 'refused' && facts.isValidName && !facts.isObstructed;
    if (isPossible && from && !from.obstacle && !to?.obstacle) tree.use(name);
    if (options.followsLinks && from?.obstacle instanceof BrokenLink) brokenLinks.add(name);
    // A folder object (the empty object `dir/`) holds the attributes of a local directory. `tree` stores them at the
    // end of the run, so tell it to skip a folder object that has them already.
    if (decision === 'ignored' || (decision === 'update' && isFolder(from) && source.kind === 'local')) {
      if (to?.etag && facts.hasSameProperties) tree.skip(name);
    } else if (decision === 'remove') {
      // With --copy-links, a broken link may stand for a directory that is not mounted, so hold back removals below it.
      for (const path of brokenLinks.size > 0 ? pathsTo(name) : []) if (brokenLinks.has(path)) outcomes.holdBack(path);
    } else if (decision === 'equal' || (decision === 'kept' && !(update instanceof Error)))
      outcomes.record({ kind: decision });
    else if (decision === 'conflict') {
      const reason = to && to.sizeBytes !== from?.sizeBytes ? 'size' : 'content';
      outcomes.record({ kind: decision, location: childLocation(target, name), reason, name });
    } else if (decision === 'source-obstacle' || decision === 'target-obstacle') {
      const [location, reason] = [childLocation(from ? source : target, name), (from ?? to)?.obstacle as Error];
      outcomes.record(
        reason instanceof NoFile
          ? { kind: 'special', location, reason }
          : { kind: 'unreadable', location, reason, name },
      );
    } else if (update instanceof Error) outcomes.record({ kind: 'refused', item: copyOf(step), reason: update, name });
    else if (decision === 'displace') displacing.push(copyOf(step));
    else return copyOf(step);
    return undefined;
  }

  function copyOf(step: Step): Copy {
    const { name, facts, update } = step;
    const isNew = step.decision === 'create' || step.decision === 'displace';
    return {
      ...copyItemFor(mirror, step.source as MirrorEntry),
      // A rollback (a mirror of a bucket's earlier state onto that bucket) never changes a version in place. It copies
      // instead, which adds a version with the earlier properties.
      ...(typeof update === 'function' && !isRollback && { update, sizeBytes: 0 }),
      ages: isRollback ? undefined : agesOf(options),
      place: { tree, name },
      finding: isNew && facts.overwrite !== 'yes' ? 'missing' : facts.hasSameContent ? 'equal' : 'different',
      step,
    };
  }

  async function* copies(): AsyncGenerator<Copy> {
    for await (const step of steps) {
      if (state.isStopped) return;
      const copy = 'decision' in step ? follow(step) : void (state.listing = step);
      if (copy !== undefined) yield copy;
    }
  }

  async function settle(item: Copy, result: CopyResult): Promise<void> {
    const { name } = item.step;
    if (result.kind === 'done') {
      const { evidence } = result;
      if (evidence !== undefined) {
        content.remember(name, evidence.source.state, evidence.targetState);
        listener.onDone?.(item, evidence);
      }
      return outcomes.record({ kind: 'copied' });
    }
    if (result.kind === 'skipped' || (await hasChanged(item, source, result.error, signal)))
      return outcomes.record({ kind: 'changed', location: item.source, item });
    const lacksBucket = (target.kind === 'local' || target.bucket !== '') && isS3Error(result.error, 'NoSuchBucket');
    state.isStopped ||= !options.isSkippingErrors && (isForAll(result.error) || lacksBucket);
    outcomes.record({ kind: 'not-copied', item, reason: result.error, name });
  }

  async function prepare({ step, update, target: location }: Copy): Promise<void> {
    // Check that the entries in the way are gone. A local directory would refuse the copy, but MinIO would accept it.
    if (step.decision === 'displace' && transfer.dryRun === undefined) await hidden.refuse(location);
    if (backup === undefined) return;
    // Make no backup if no content is lost: the target is only the beginning of the source (`complete`), or only its
    // mode or time changes.
    if (step.decision === 'complete' || (update !== undefined && source.kind === 'local')) return;
    // Refuse a symbolic link in the path before the backup could read through it.
    if (transfer.dryRun === undefined) await tree.prepare(step.name);
    await backup.keep(step.name, 'copy');
  }

  function copyAll(items: AsyncIterable<Copy>, isPrepared: boolean): Promise<unknown> {
    const all: RunOptions<Copy> = {
      ...transfer,
      prepare: isPrepared ? prepare : undefined,
      settle,
      planAfter: ({ step }, own) => estimateCopies({ ...mirror, options: { ...options, signal: own } }, step.name),
    };
    return runTransfers(items, all, context, listener, totals);
  }

  await copyAll(copies(), backup !== undefined);
  return {
    listing: state.isStopped ? undefined : state.listing,
    displacing: displacing.map(({ step }) => step.name),
    copyDisplacing: () => copyAll(Readable.from(displacing), true).then(() => state.isStopped !== true),
  };
}

/** True if a copy failed because its source was changed or deleted meanwhile. The loss of the whole source is a failure. */
async function hasChanged(item: CopyItem, root: Location, error: unknown, signal: AbortSignal): Promise<boolean> {
  if (item.versionId !== undefined) return false;
  if (error instanceof SourceChanged || isS3Error(error, 'NoSuchKey')) return true;
  if (root.kind === 'remote' || !isErrno(error, 'ENOENT', 'ENOTDIR', 'EISDIR')) return false;
  // Trust the error if it names the source, because the name may exist again by now, as a lock file often does.
  const wasMissing =
    (error as NodeJS.ErrnoException).path === pathOf(item.source) ||
    !(await exists(item.source, signal).catch((cause: unknown) => !isErrno(cause, 'ENOTDIR')));
  return wasMissing && exists(root, signal).catch(() => false);
}

const FOR_ALL = new Set([
  ...['ENOSPC', 'EDQUOT', 'EROFS'],
  ...['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'RequestTimeTooSkewed', 'XMinioStorageFull'],
]);

/** True if the error will affect the other items too. An error specific to one item does not stop the run. */
export function isForAll(error: unknown): boolean {
  return error instanceof ConnectionError || isS3Error(error, ...FOR_ALL) || FOR_ALL.has(errorCode(error));
}
