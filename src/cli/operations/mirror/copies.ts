/** The copy stage of a mirror: turns each decision into a copy or an outcome, and each result of a copy into an outcome. */
import { Readable } from 'node:stream';
import { errorCode, isErrno } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import type { TransferContext } from '../transfer/context.js';
import { agesOf, type CopyItem } from '../transfer/copy-plan.js';
import { childLocation, exists, type Location } from '../transfer/location.js';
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
  /** The names whose copies found an entry in their way, which may be an extra. They have no outcome yet. */
  readonly blocked: readonly string[];
  /** Copies those again, and resolves to false if the run has stopped. */
  readonly retry: () => Promise<boolean>;
}

export async function copySteps(
  steps: AsyncIterable<Step | CompleteListing>,
  mirror: Mirror,
  { outcomes, content, tree, backup }: Parts,
  context: TransferContext,
  listener: TransferListener,
): Promise<Copied> {
  const [{ source, target, options }, { totals }] = [mirror, outcomes];
  const { isOverwriting, isRollback, signal, transfer } = options;
  const brokenLinks = new Map<string, Error>();
  const blocked: Copy[] = [];
  const state: { listing?: CompleteListing; isStopped?: boolean } = {};

  /** Returns the copy that a step needs, or else records its outcome. An extra gets its outcome when it is removed. */
  function follow(step: Step): Copy | undefined {
    const { name, decision, facts, update, source: from, target: to } = step;
    if (facts.excludedBy === 'nothing' && facts.isValidName && from && !from.obstacle && !to?.obstacle) tree.use(name);
    // The tree stores the attributes of a local directory, unless its folder object has them.
    if (decision === 'ignored' || (decision === 'update' && isFolder(from) && source.kind === 'local')) {
      if (to?.etag && facts.hasSameProperties) tree.skip(name);
    } else if (decision === 'remove') {
      // With --copy-links, a broken link may stand for a directory that is not mounted.
      for (const path of brokenLinks.size > 0 ? pathsTo(name) : [])
        if (brokenLinks.has(path)) outcomes.recordGap(path, brokenLinks.get(path) as Error);
    } else if (decision === 'equal') outcomes.record({ kind: decision });
    else if (decision === 'postponed' || decision === 'kept') outcomes.record({ kind: decision, pair: step });
    else if (decision === 'conflict')
      outcomes.record({ kind: decision, location: childLocation(target, name), pair: step });
    else if (decision === 'source-obstacle' || decision === 'target-obstacle') {
      const [location, reason] = [childLocation(from ? source : target, name), (from ?? to)?.obstacle as Error];
      outcomes.record({ kind: reason instanceof NoFile ? 'special' : 'unreadable', location, reason, name });
    } else
      return {
        ...copyItemFor(mirror, from as MirrorEntry),
        ...(update instanceof Error && { refusal: update }),
        // A rollback changes no version, so it adds one with the earlier properties.
        ...(typeof update === 'function' && !isRollback && { update, sizeBytes: 0 }),
        ages: isRollback ? undefined : agesOf(options),
        place: { tree, name },
        finding:
          decision === 'create'
            ? isOverwriting
              ? undefined
              : 'missing'
            : facts.hasSameContent
              ? 'equal'
              : 'different',
        step,
      };
    if (options.followsLinks && from?.obstacle instanceof BrokenLink) brokenLinks.set(name, from.obstacle);
    return undefined;
  }

  async function* copies(): AsyncGenerator<Copy> {
    for await (const step of steps) {
      if (state.isStopped) return;
      const copy = 'decision' in step ? follow(step) : void (state.listing = step);
      if (copy !== undefined) yield copy;
    }
  }

  async function settle(item: Copy, result: CopyResult, mayWait: boolean): Promise<void> {
    const { step } = item;
    if (result.kind === 'done') {
      const { evidence } = result;
      if (evidence !== undefined) {
        content.remember(step.name, evidence.source.state, evidence.targetState);
        listener.onDone?.(item, evidence);
      }
      return outcomes.record({ kind: 'copied' });
    }
    const isBlocked = result.kind === 'failed' && mayWait && IN_THE_WAY.has(errorCode(result.error));
    const isGone = result.kind === 'failed' && (await hasVanished(item, source, result.error, signal));
    if (result.kind === 'failed' && !isBlocked && !isGone) {
      const lacksBucket = (target.kind === 'local' || target.bucket !== '') && isS3Error(result.error, 'NoSuchBucket');
      state.isStopped ||= !options.isSkippingErrors && (isForAll(result.error) || lacksBucket);
      return outcomes.record({ kind: 'not-copied', item, reason: result.error, name: step.name });
    }
    totals.unplan(item.sizeBytes);
    if (isGone) outcomes.record({ kind: 'vanished', location: item.source, pair: step });
    else if (isBlocked) blocked.push(item);
    else
      outcomes.record({ kind: step.facts.overwrite === 'no' ? 'conflict' : 'kept', location: item.target, pair: step });
  }

  async function prepare({ step, update }: Copy): Promise<void> {
    // A new mode or time of a file is no reason to keep its content twice.
    if (step.decision === 'complete' || (update !== undefined && source.kind === 'local')) return;
    // A link in the path must be found before the backup reads through it.
    if (transfer.dryRun === undefined) await tree.prepare(step.name);
    await backup?.keep(step.name, 'copy');
  }

  function copyAll(items: AsyncIterable<Copy>, mayWait: boolean): Promise<unknown> {
    const all: RunOptions<Copy> = {
      ...transfer,
      prepare: backup && prepare,
      settle: (item, result) => settle(item, result, mayWait),
      planAfter: ({ step }, own) => estimateCopies({ ...mirror, options: { ...options, signal: own } }, step.name),
    };
    return runTransfers(items, all, context, listener, totals);
  }

  await copyAll(copies(), options.isRemoving);
  return {
    listing: state.isStopped ? undefined : state.listing,
    blocked: blocked.map(({ step }) => step.name),
    retry: () => copyAll(Readable.from(blocked), false).then(() => state.isStopped !== true),
  };
}

/** True if the source of a failed copy was deleted after it was listed. The loss of the whole source is a failure. */
async function hasVanished(item: CopyItem, root: Location, error: unknown, signal: AbortSignal): Promise<boolean> {
  if (item.versionId !== undefined || !(isErrno(error, 'ENOENT', 'ENOTDIR') || isS3Error(error, 'NoSuchKey')))
    return false;
  const isThere = await exists(item.source, signal).catch((cause: unknown) => !isErrno(cause, 'ENOTDIR'));
  return !isThere && (root.kind === 'remote' || exists(root, signal).catch(() => false));
}

/** A file exists where a directory is needed, or vice versa. The removals may resolve the conflict. */
const IN_THE_WAY = new Set(['EISDIR', 'ENOTDIR', 'EEXIST']);
const FOR_ALL = new Set([
  ...['ENOSPC', 'EDQUOT', 'EROFS'],
  ...['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'RequestTimeTooSkewed', 'XMinioStorageFull'],
]);

/** True if the error will affect the other items too. An error specific to one item does not stop the run. */
export function isForAll(error: unknown): boolean {
  return error instanceof ConnectionError || isS3Error(error, ...FOR_ALL) || FOR_ALL.has(errorCode(error));
}
