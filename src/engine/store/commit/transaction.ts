/**
 * One change of one object on all drives of its set (docs/internals/writes.md). Each drive stages the change (writes
 * the new xl.meta to `tmp`), commits it (renames that into place) and settles it (removes the rest from `tmp`). The
 * caller holds the object's write lock from before `runTransaction` until it resolves.
 *
 * A slot is a drive's position in the set. A drive that misses the change is entered in the heal journal of the others,
 * so that it is healed later.
 */
import { errorMessage, isStorageError, StorageError, type Log } from '../../../shared/base/index.js';
import { majorityOf, type Guard } from '../../cluster/index.js';
import { partsOf, type Drive, type StageResult, type VersionChange } from '../../drive/index.js';
import { parseXlMeta } from '../../../shared/format/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Named, type Outcome } from '../quorum.js';
import type { DriveQueues } from '../encode/drive-queues.js';
import { stageOver } from './stage-over.js';

/** A drive's change, or the reason to skip the drive (for example, its shards could not be written). */
export type DriveChange = VersionChange | StorageError;

export interface TransactionRequest extends Named {
  /**
   * A UUID. It names the files in `.minio.sys/tmp`, and the free version (the record of tier data that awaits deletion)
   * if the change removes a tiered version.
   */
  readonly id: string;
  readonly drives: readonly (Drive | undefined)[];
  readonly volume: string;
  readonly path: string;
  /**
   * Returns one change per slot. It is first called with undefined. If the drives then report a version that is not
   * older than `modTimeNs()`, it is called again with the newest mod time that they reported, so that it can give the
   * new version a later time. The second result is staged in place of the first.
   */
  readonly changes: (newestModTimeNs: bigint | undefined) => readonly DriveChange[];
  /** The mod time of the version in the last result of `changes`. If unset, `changes` is called only once. */
  readonly modTimeNs?: () => bigint;
  /** Receives the prior state of the drives that staged the change. If it returns false, the change is dropped. */
  readonly isNeeded?: (before: readonly StageResult[]) => boolean;
  readonly quorum: number;
  /** The object's lock, rechecked before anything becomes visible. */
  readonly lock: Guard;
  /**
   * True if the change keeps the version's mod time, as a change of tags does. A drive that stages it only after the
   * transaction has ended must not commit it, because mod times cannot show whether a later change has followed.
   */
  readonly isInPlace?: boolean;
  /** Slots that take the change but lack some of its data. They are journaled as having missed it. */
  readonly incomplete?: readonly number[];
  /** True if these slots hold enough shards of every part for a write quorum. Needed only if `incomplete` is set. */
  readonly hasDataQuorum?: (slots: readonly number[]) => boolean;
  /**
   * If true, removing a tiered version leaves no free version, so its remote data is not deleted. Set it if a copy of
   * the version in another pool uses the same remote data.
   */
  readonly keepsTierData?: boolean;
  /** What failed, as a sentence's subject, for error messages. */
  readonly what: string;
}

export interface TransactionResult {
  /** Slots on which the change is visible. */
  readonly committed: readonly number[];
  /** Slots that missed the change or have not finished it. They need healing unless they catch up. */
  readonly missed: readonly number[];
  /** Those of `missed` whose drive was offline or lost its connection. */
  readonly unreachable: readonly number[];
  /** False if no drive found anything to change, or the change was not needed. */
  readonly changed: boolean;
}

/** Enough drives took a change, but too few of them have all of its data. */
export class DataQuorumError extends StorageError {}

/**
 * `leavesTrace`: some drive misses the change, so the others must keep the transaction's files until the heal journal
 * has an entry for it. `newestModTimeNs`: the object's newest mod time on the drives that staged the change in time.
 */
type Decision =
  | { readonly kind: 'commit'; readonly leavesTrace: boolean; readonly newestModTimeNs: bigint | undefined }
  | { readonly kind: 'drop' };
/** `missed`: slots to record in the heal journal before the transaction's files are removed. */
type Ending = { readonly kind: 'settle'; readonly missed: readonly number[] } | { readonly kind: 'leave' };

/** A promise with its resolver. */
class Signal<T> {
  readonly promise: Promise<T>;
  isResolved = false;
  #resolve: (value: T) => void = () => undefined;

  constructor() {
    this.promise = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  resolve(value: T): void {
    this.isResolved = true;
    this.#resolve(value);
  }
}

/** One drive's progress through the transaction. Its promises never reject. */
interface DriveProgress {
  readonly staged: Promise<Outcome<StageResult>>;
  readonly committed: Promise<Outcome<void>>;
}

/**
 * Applies a change. Resolves once a quorum of drives has committed it; late drives finish in the background. If staging
 * fails, the change is dropped on all drives. If the commit fails, what was committed stays (the outcome is undecided
 * and recovery completes it). Throws write-quorum, storage-full, bucket-not-found, object-name-invalid.
 */
export async function runTransaction(
  driveQueues: DriveQueues,
  request: TransactionRequest,
  log: Log,
): Promise<TransactionResult> {
  const decided = new Signal<Decision>();
  const finished = new Signal<Ending>();
  let changes = request.changes(undefined);
  const stagedOnce: Promise<Outcome<StageResult>>[] = [];
  const restage = new Signal<readonly DriveChange[] | undefined>();

  const progress = request.drives.map((drive, slot): DriveProgress => {
    const change = changes[slot];
    const refusal = change === undefined || change instanceof Error ? change : driveQueues.refuse(drive);
    if (drive === undefined || change === undefined || change instanceof Error || refusal !== undefined) {
      const error = refusal ?? new StorageError('drive-not-found', 'This slot has no drive');
      const failed = Promise.resolve<Outcome<never>>({ ok: false, error });
      stagedOnce.push(failed);
      // Clean up on a drive that no longer takes part, because it may still hold shards. It may be offline, so do not
      // wait.
      if (drive !== undefined) void outcomeOf(drive.settle(request.id));
      return { staged: failed, committed: failed };
    }
    return enter(driveQueues, request, drive, change, {
      slot,
      stagedOnce,
      restage: restage.promise,
      decided: decided.promise,
      finished,
    });
  });
  const vote = <T>(votes: readonly Promise<Outcome<T>>[]): Promise<(Outcome<T> | undefined)[]> => {
    const inTime = driveQueues.outcomes(request.drives, votes, request.quorum);
    if (request.hasDataQuorum === undefined) return inTime;
    return inTime.then((outcomes) => (needsLateDrives(request, outcomes) ? Promise.all(votes) : outcomes));
  };

  try {
    let staged = await vote(stagedOnce);
    const newest = newestOf(staged);
    const modTimeNs = request.modTimeNs?.();
    if (newest !== undefined && modTimeNs !== undefined && newest >= modTimeNs) {
      changes = request.changes(newest);
      restage.resolve(changes);
      staged = await vote(progress.map((driveProgress) => driveProgress.staged));
    } else restage.resolve(undefined);
    requireQuorums(request, toOutcomes(staged, request));
    const before = staged.flatMap((outcome) => (outcome?.ok === true ? [outcome.value] : []));
    if (request.isNeeded?.(before) === false) return { committed: [], missed: [], unreachable: [], changed: false };
    const changed = staged.some((outcome) => outcome?.ok === true && outcome.value.changed);

    await request.lock.check();
    const isComplete = (request.incomplete ?? []).length === 0 && staged.every((outcome) => outcome?.ok === true);
    decided.resolve({ kind: 'commit', leavesTrace: !isComplete, newestModTimeNs: newestOf(staged) });
    const committed = await vote(progress.map((driveProgress) => driveProgress.committed));
    const outcomes = toOutcomes(committed, request);
    const missed = outcomes.flatMap((outcome, slot) => (outcome.ok ? [] : [slot]));
    requireQuorums(request, outcomes);
    for (const slot of missed) watchMissed(request, slot, progress[slot], log);
    finished.resolve({
      kind: 'settle',
      missed: changed ? [...new Set([...missed, ...(request.incomplete ?? [])])] : [],
    });
    return {
      committed: outcomes.flatMap((outcome, slot) => (outcome.ok ? [slot] : [])),
      missed,
      unreachable: outcomes.flatMap((outcome, slot) =>
        !outcome.ok && isStorageError(outcome.error, 'drive-not-found') ? [slot] : [],
      ),
      changed,
    };
  } finally {
    // Unblock the drives' tasks if the transaction ended early. A signal that is already resolved keeps its value.
    restage.resolve(undefined);
    decided.resolve({ kind: 'drop' });
    finished.resolve({ kind: 'leave' });
  }
}

function requireQuorums(request: TransactionRequest, outcomes: readonly Outcome<unknown>[]): void {
  const { quorum, what, hasDataQuorum, bucket, key } = request;
  requireWriteQuorum(outcomes, quorum, what, request);
  if (hasDataQuorum?.(outcomes.flatMap((outcome, slot) => (outcome.ok ? [slot] : []))) === false)
    throw new DataQuorumError(
      'write-quorum',
      `${what} failed: a part is on fewer than ${quorum} of the drives that take writes; retry when more drives are online`,
      { bucket, key },
    );
}

function needsLateDrives(
  { hasDataQuorum }: TransactionRequest,
  outcomes: readonly (Outcome<unknown> | undefined)[],
): boolean {
  const isEnough = (countsLate: boolean): boolean =>
    hasDataQuorum?.(outcomes.flatMap((outcome, slot) => ((outcome?.ok ?? countsLate) ? [slot] : []))) !== false;
  return !isEnough(false) && isEnough(true);
}

interface TransactionSignals {
  readonly slot: number;
  readonly stagedOnce: Promise<Outcome<StageResult>>[];
  readonly restage: Promise<readonly DriveChange[] | undefined>;
  readonly decided: Promise<Decision>;
  readonly finished: Signal<Ending>;
}

function enter(
  driveQueues: DriveQueues,
  request: TransactionRequest,
  drive: Drive,
  change: VersionChange,
  signals: TransactionSignals,
): DriveProgress {
  const { id, volume, path } = request;
  const first = new Signal<Outcome<StageResult>>();
  const staged = new Signal<Outcome<StageResult>>();
  const committed = new Signal<Outcome<void>>();
  signals.stagedOnce.push(first.promise);
  driveQueues.run(drive, `${volume}/${path}`, async () => {
    const stage = (next: VersionChange): Promise<Outcome<StageResult>> =>
      outcomeOf(
        stageOver(
          drive,
          id,
          volume,
          path,
          request.keepsTierData === true ? next : withFreeVersionIds(next, id),
          () => signals.finished.isResolved,
        ),
      );
    let outcome = await stage(change);
    first.resolve(outcome);
    const changed = (await signals.restage)?.[signals.slot];
    if (outcome.ok && changed !== undefined) {
      outcome = changed instanceof Error ? { ok: false, error: changed } : await stage(changed);
    }
    staged.resolve(outcome);
    const isLate = signals.finished.isResolved;
    const decision = await signals.decided;
    let refusal = outcome.ok ? commitErrorOf(outcome.value, decision, drive) : outcome.error;
    if (isLate && request.isInPlace === true)
      refusal ??= new StorageError(
        'drive-timeout',
        'The drive responded too late: the metadata may have changed again',
        {
          drive: drive.endpoint,
        },
      );
    if (isLate && refusal === undefined && outcome.ok && outcome.value.newestModTimeNs === undefined) {
      refusal = await removedSince(
        request,
        drive,
        changed === undefined || changed instanceof Error ? change : changed,
      );
    }
    if (decision.kind === 'drop' || refusal !== undefined) {
      committed.resolve({ ok: false, error: refusal });
      await outcomeOf(drive.settle(id));
      return;
    }
    const options = { leavesTrace: decision.leavesTrace };
    const isChanged = !outcome.ok || outcome.value.changed;
    let commit: Outcome<void> = isChanged ? await outcomeOf(drive.commit(id, options)) : { ok: true, value: undefined };
    // Commit is idempotent, and a drive must not miss the change just because its response was lost.
    if (!commit.ok && drive.state === 'online' && !request.lock.signal.aborted)
      commit = await outcomeOf(drive.commit(id, options));
    committed.resolve(commit);
    // If the commit failed on this drive or reached no quorum, leave the transaction's files in place. Crash recovery
    // needs them to complete or drop the change.
    const ending = await signals.finished.promise;
    if (ending.kind === 'leave' || !commit.ok) return;
    // Write the heal journal entries before `settle` removes the transaction's files. After a crash in between, the
    // files or the journal then still show that some drives missed the change.
    if (ending.missed.length > 0) await outcomeOf(drive.noteMissed(ending.missed, { volume, path }));
    await outcomeOf(drive.settle(id));
  });
  return { staged: staged.promise, committed: committed.promise };
}

/** Each removed version that has data on a tier leaves a free version, under the same ID on all drives. */
function withFreeVersionIds(change: VersionChange, id: string): VersionChange {
  if (change.kind !== 'several') return Object.assign({}, change, { freeVersionId: id });
  const idOf = (index: number): string => id.slice(0, -6) + index.toString(16).padStart(6, '0');
  return { kind: 'several', changes: change.changes.map((one, index) => ({ ...one, freeVersionId: idOf(index) })) };
}

/**
 * Why a drive that staged the change must not commit it. A late drive may stage after the object's lock has passed to
 * another writer; a newer version on it shows that the object has changed since. Healing repairs the missed write.
 */
function commitErrorOf({ newestModTimeNs }: StageResult, decision: Decision, drive: Drive): StorageError | undefined {
  if (decision.kind === 'drop') return new StorageError('aborted', 'The change was dropped');
  if (newestModTimeNs === undefined || newestModTimeNs <= (decision.newestModTimeNs ?? -1n)) return undefined;
  return new StorageError('drive-timeout', 'The drive responded too late: it already has a newer change', {
    drive: drive.endpoint,
  });
}

/**
 * Returns an error if a late drive must not commit, because it could bring back a version that was deleted after the
 * transaction ended. The drive does not have the object, so it cannot detect the deletion itself, and the set's drives
 * are asked. If a majority still has the version, it was not deleted, and any later deletion will find it on this
 * drive.
 */
async function removedSince(
  { drives, volume, path }: TransactionRequest,
  drive: Drive,
  change: VersionChange,
): Promise<StorageError | undefined> {
  const added = partsOf(change).flatMap((one) => (one.kind === 'put' ? one.entry.header : []));
  if (added.length === 0) return undefined;
  const look = async (other: Drive | undefined): Promise<Outcome<undefined>> => {
    const read =
      other?.state === 'online'
        ? await outcomeOf(other.readXlMeta(volume, path, { inline: false }).then(parseXlMeta))
        : undefined;
    const times = new Map(
      read?.ok === true ? read.value.versions.map(({ header }) => [header.versionId, header.modTimeNs]) : [],
    );
    const shows = added.every(({ versionId, modTimeNs }) => times.get(versionId) === modTimeNs);
    return shows ? { ok: true, value: undefined } : { ok: false, error: undefined };
  };
  const most = majorityOf(drives.length);
  const looks = await gather(drives.map(look), most, { ...SHORT_GRACE, isWaitedFor: () => false });
  if (looks.filter((outcome) => outcome?.ok === true).length >= most) return undefined;
  return new StorageError(
    'drive-timeout',
    'The drive responded too late: the object may have been deleted in the meantime',
    {
      drive: drive.endpoint,
    },
  );
}

function newestOf(staged: readonly (Outcome<StageResult> | undefined)[]): bigint | undefined {
  let newest: bigint | undefined;
  for (const outcome of staged) {
    if (outcome?.ok !== true) continue;
    const { newestModTimeNs } = outcome.value;
    if (newestModTimeNs !== undefined && (newest === undefined || newestModTimeNs > newest)) newest = newestModTimeNs;
  }
  return newest;
}

/** Replaces missing outcomes with timeout errors. */
function toOutcomes<T>(outcomes: readonly (Outcome<T> | undefined)[], request: TransactionRequest): Outcome<T>[] {
  return outcomes.map(
    (outcome, slot) =>
      outcome ?? {
        ok: false,
        error: new StorageError('drive-timeout', 'The drive was slower than the others', {
          drive: request.drives[slot]?.endpoint,
        }),
      },
  );
}

/** Logs a warning if an online drive ultimately misses the change. */
function watchMissed(
  request: TransactionRequest,
  slot: number,
  driveProgress: DriveProgress | undefined,
  log: Log,
): void {
  const drive = request.drives[slot];
  if (drive === undefined || driveProgress === undefined) return;
  void driveProgress.committed.then((outcome) => {
    if (outcome.ok || drive.state !== 'online') return;
    const { bucket, key } = request;
    const reason = errorMessage(outcome.error);
    log.warn('a drive missed a write', { drive: drive.endpoint, bucket, key, reason });
  });
}
