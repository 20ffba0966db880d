/**
 * Moves the versions of a key from one pool to another, in batches. A batch is removed from the source under the key's
 * lock, after its copy is durable and verified; a crash in between leaves two copies, which the next move resolves.
 *
 * The newest version goes first. New writes then follow it to the destination, and a delete marker is never the only
 * version left in the source, where MinIO would drop it. `move-marks.ts` keeps the older versions from being read as
 * the latest meanwhile.
 *
 * A free version is a hidden record of data on a tier that awaits deletion. A mark is the "superseded" flag in a
 * version's metadata: another pool may have a newer version of the key.
 */
import { StorageError, inSlices, isStorageError, sum } from '../../../shared/base/index.js';
import { halfOf, withCurrentDrives, type ErasureSet, type Held } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import {
  parseXlMetaIndex,
  sharesTierData,
  tierAloneOf,
  tieredObject,
  type Version,
} from '../../../shared/format/index.js';
import { isLater, lockName, setWithSpace, setsOf, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { onEachDrive } from '../outcomes.js';
import { decideFreeVersion, versionsOfError, type DriveVersions } from '../quorum.js';
import { storedVersionOf } from '../read/identify-shards.js';
import { decodeInline } from '../read/inline-reader.js';
import { agreedVersions } from '../read/merge-versions.js';
import { olderIdsOf, otherVersion } from '../read/other-versions.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { StripeReader } from '../read/stripe-reader.js';
import { entriesWithId } from '../same-version.js';
import type { ByteRange } from '../types.js';
import { keyVersions } from '../commit/key-versions.js';
import { removeFrom } from '../commit/remove-from.js';
import { SEVERAL_MAX, takesSeveral, VERSIONS_PER_TURN } from '../commit/several.js';
import { markBeforeCopy, markedIdsOf, markNextOlder, unmarkIfReunited, type Batch } from './move-marks.js';
import { StagedCopy, type Source } from './staged-copy.js';
import { isSameVersion, type VersionSource } from './version-source.js';

/** Larger batches are copied without the key's lock, so that writers do not wait for them. */
const LOCKED_COPY_BYTES_MAX = 1024 * 1024;
/**
 * The most bytes in a batch of several versions. This bounds the inline shards in memory, and the data that is in both
 * pools.
 */
const BATCH_BYTES_MAX = 32 * 1024 * 1024;

export interface MoveOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called between the blocks of a copy that runs without the lock. */
  readonly pace?: () => Promise<void>;
  /** Called instead of `Drive.info` to get a drive's free space when the destination of a small batch is chosen. */
  readonly infoOf?: ((drive: Drive) => Promise<DriveInfo>) | undefined;
  /** Called for each version that has left the source. */
  readonly onMoved?: (version: Version, isLatest: boolean) => void;
}

/** A version that stays in the source. */
export interface MoveFailure {
  readonly version: Version;
  readonly error: StorageError;
}

/** A version in the source set. */
interface HeldVersion extends Source {
  readonly set: ErasureSet;
  /** Absent for a free version. */
  readonly found?: FoundVersion;
}

/** Consecutive versions that move together, newest first. */
type HeldBatch = readonly [HeldVersion, ...HeldVersion[]];

/**
 * A version that left the source, and the copy that stays elsewhere. If only `removed` uses some data on a tier, its
 * removal leaves a free version (a record of that data), which is moved next.
 */
interface Removal {
  readonly removed: Version;
  readonly kept: Version;
}

/** What other pools have of the key. */
interface Elsewhere {
  /** The versions with the IDs of the batch. */
  readonly copies: readonly FoundVersion[];
  /** The latest version of each pool. */
  readonly latest: readonly FoundVersion[];
}

/**
 * Moves all versions and free versions. A version that cannot be moved does not hold back the others. Throws aborted,
 * timed-out, and read-quorum if the source cannot list the versions.
 */
export function moveKey(
  context: StoreContext,
  ref: ObjectRef,
  from: ErasureSet,
  options: MoveOptions = {},
): Promise<readonly MoveFailure[]> {
  return new KeyMove(context, ref, from, options).all();
}

/**
 * Moves a version out of a pool that is being decommissioned, just after it was written there, and removes its older
 * copies from the other pools. The caller holds the key's lock. Throws what a write throws.
 *
 * @param versionId undefined for the latest version
 */
export async function moveWritten(
  context: StoreContext,
  { ref, set, lock }: { readonly ref: ObjectRef; readonly set: ErasureSet; readonly lock: Held },
  versionId: string | undefined,
): Promise<void> {
  await new KeyMove(context, ref, set, {}).written(versionId, lock);
}

class KeyMove {
  readonly #failures = new Map<string, MoveFailure>();
  /** The free versions that were already moved. A drive that missed their removal still lists them. */
  readonly #movedFree = new Set<string>();
  /**
   * Versions that could not move because the next older one could not be marked as superseded. They are retried after
   * another version has left.
   */
  readonly #deferred = new Set<string>();
  /**
   * From the last call of `#step`: the latest version of each other pool, and the IDs of the copies that got a mark.
   */
  #lastStep: { readonly latest: readonly FoundVersion[]; readonly markedIds: readonly string[] } | undefined;
  /** The outcome of the last copy that was made without the key's lock. */
  #staged: { readonly versions: readonly Version[]; readonly copy: StagedCopy | StorageError } | undefined;
  /** The most versions in the next batch. It halves when a batch fails, until the version at fault is alone. */
  #batchLimit = SEVERAL_MAX;
  /**
   * The most bytes in the next batch. It shrinks whenever a client changes a batch that is being copied without the
   * lock, until batches are small enough to be copied under the lock.
   */
  #bytesLimit = BATCH_BYTES_MAX;
  #takesSeveral: Promise<boolean> | undefined;

  constructor(
    private readonly context: StoreContext,
    private readonly ref: ObjectRef,
    private readonly from: ErasureSet,
    private readonly options: MoveOptions,
  ) {}

  async all(): Promise<readonly MoveFailure[]> {
    const { context, ref, options } = this;
    try {
      for (;;) {
        const step = await withLock(context, lockName(ref), (lock) => this.#step(lock), options.signal);
        if (step === 'done') break;
        await this.#discard();
        if (step !== 'continue') await step();
      }
    } finally {
      await this.#discard();
    }
    const { latest = [], markedIds = [] } = this.#lastStep ?? {};
    await unmarkIfReunited(context, ref, [...new Set([...latest.flatMap(markedIdsOf), ...markedIds])], options.signal);
    return [...this.#failures.values()];
  }

  async written(versionId: string | undefined, lock: Held): Promise<void> {
    const found = await this.#find(this.from, versionId, true);
    if (found === undefined) return;
    const held = this.#held(found);
    const elsewhere = await this.#elsewhere(held.version);
    // Tell `#replace` the source's latest version. The written version can be a replica that is older than the versions
    // that stay in the source, and its copy must then be marked as superseded.
    const latest = versionId === undefined ? undefined : await this.#find(this.from, undefined, false);
    await this.#replace([held], await this.#stage([held], elsewhere), elsewhere, latest ? [latest] : [], lock);
  }

  /** Moves the next batch, or returns the work to do without the lock first. */
  async #step(lock: Held): Promise<'done' | 'continue' | (() => Promise<void>)> {
    const next = await this.#nextVersion();
    const [first, ...free] = next === undefined ? await this.#nextFreeVersions() : [next];
    if (first === undefined) return 'done';
    const { version } = first;
    let batch: HeldBatch = [first];
    try {
      let elsewhere = await this.#elsewhere(version);
      const { latest } = elsewhere;
      this.#lastStep = { latest, markedIds: [] };
      const superseding = await this.#superseding(first, elsewhere);
      if (superseding !== undefined) {
        await this.#markNextOlder(batch, lock);
        await this.#remove(first.set, [{ removed: version, kept: superseding }], lock);
      } else {
        if (next === undefined) batch = [first, ...free];
        else [batch, elsewhere] = await this.#withOlder(first, elsewhere);
        const staged = this.#stagedCopyOf(batch);
        if (staged instanceof StorageError) throw staged;
        if (staged === undefined && bytesOf(batch) > LOCKED_COPY_BYTES_MAX)
          return () => this.#stageUnlocked(batch, elsewhere);
        const copy = staged ?? (await this.#stage(batch, elsewhere));
        this.#lastStep = { latest, markedIds: batch.slice(1).flatMap(({ found }) => found?.version.versionId ?? []) };
        await this.#replace(batch, copy, elsewhere, [...this.#failures.values()], lock);
      }
      for (const held of batch) if (isFree(held.version)) this.#movedFree.add(held.version.versionId);
      for (const versionId of this.#deferred) this.#failures.delete(versionId);
      this.#deferred.clear();
      this.#batchLimit = Math.min(2 * this.#batchLimit, SEVERAL_MAX);
      const isLatest = !isFree(version) && !hasNewer(latest, version);
      for (const held of batch) this.options.onMoved?.(held.version, isLatest && held === first);
    } catch (error) {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      this.#batchLimit = Math.ceil(batch.length / 2);
      if (batch.length > 1) return 'continue';
      this.#failures.set(version.versionId, { version, error });
    }
    return isWholeKey(batch) ? 'done' : 'continue';
  }

  /**
   * Adds the next older versions to the batch of `first`. The batch ends before a version that must be moved on its
   * own: one on which the drives disagree, one whose move has failed, or one whose copy in another pool may be the copy
   * to keep.
   */
  async #withOlder(first: HeldVersion, { copies, latest }: Elsewhere): Promise<[HeldBatch, Elsewhere]> {
    const batch: [HeldVersion, ...HeldVersion[]] = [first];
    const elsewhere = { copies: [...copies], latest };
    const olderIds = first.found === undefined ? [] : [...olderIdsOf(first.found)].slice(0, this.#batchLimit - 1);
    if (first.found === undefined || olderIds.length === 0 || !(await this.#mayBatch())) return [batch, elsewhere];
    let bytes = storedBytes(first.version);
    for await (const versionId of inSlices(olderIds, VERSIONS_PER_TURN)) {
      const found = otherVersion(first.found, versionId);
      if (typeof found === 'string' || this.#failures.has(versionId)) break;
      const others = latest.map((lookup) => otherVersion(lookup, versionId));
      const itsCopies = others.filter((other) => typeof other !== 'string');
      if (others.includes('unclear') || itsCopies.some((copy) => isPreferred(copy, found))) break;
      bytes += storedBytes(found.version);
      if (bytes > this.#bytesLimit) break;
      batch.push(this.#held(found));
      elsewhere.copies.push(...itsCopies);
    }
    return [batch, elsewhere];
  }

  #mayBatch(): Promise<boolean> {
    return (this.#takesSeveral ??= takesSeveral([this.from, ...this.#otherSets()].flatMap(({ drives }) => drives)));
  }

  /**
   * Copies a batch without the lock. An error is saved, not thrown, because a client's overwrite during the copy also
   * makes the old data unreadable. The next step throws the error only if it finds the versions unchanged under the
   * lock.
   */
  async #stageUnlocked(batch: HeldBatch, elsewhere: Elsewhere): Promise<void> {
    const sources = batch.map(({ version, read }) => ({ version, read: paced(read, this.options.pace) }));
    const copy = await this.#stage(sources, elsewhere).catch((error: unknown) => {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      return error;
    });
    this.#staged = { versions: batch.map(({ version }) => version), copy };
  }

  #stagedCopyOf(batch: HeldBatch): StagedCopy | StorageError | undefined {
    if (this.#staged === undefined) return undefined;
    const { versions, copy } = this.#staged;
    const isSame = (version: Version, index: number): boolean =>
      batch[index] !== undefined && isSameData(version, batch[index].version);
    if (versions.length === batch.length && versions.every(isSame)) return copy;
    if (batch.length === 1) return undefined;
    this.#bytesLimit = Math.max(bytesOf(batch) / 4, LOCKED_COPY_BYTES_MAX);
    throw new StorageError('precondition-failed', `${this.ref.key} changed while it was copied`);
  }

  async #discard(): Promise<void> {
    const copy = this.#staged?.copy;
    this.#staged = undefined;
    if (copy instanceof StagedCopy) await copy.discard();
  }

  async #stage(batch: readonly Source[], { copies, latest }: Elsewhere): Promise<StagedCopy> {
    const { context, ref, from, options } = this;
    const size = bytesOf(batch);
    const set = await setWithSpace(context, ref, size, {
      preferred: [...new Set([...copies, ...latest].map((found) => found.set.poolIndex))],
      infoOf: size > LOCKED_COPY_BYTES_MAX ? undefined : options.infoOf,
      except: from.poolIndex,
    });
    return StagedCopy.stage(context, { ref, set }, batch, options.signal);
  }

  /**
   * Commits the copy, then removes the batch from the source and from any other pool.
   * @param staying the versions that stay in the source and may be newer than the batch
   */
  async #replace(
    batch: HeldBatch,
    copy: StagedCopy,
    { copies, latest }: Elsewhere,
    staying: readonly { readonly version: Version }[],
    lock: Held,
  ): Promise<void> {
    const [{ version, set }] = batch;
    const found = foundOf(batch);
    const outside = [...staying, ...latest.filter((other) => other.set.poolIndex !== copy.set.poolIndex)];
    try {
      await this.#markNextOlder(batch, lock);
      const key = { ref: this.ref, lock };
      await copy.commit(lock, found && (await markBeforeCopy(this.context, key, found, hasNewer(outside, version))));
    } finally {
      await copy.discard();
    }
    const moved = new Map(batch.map((held) => [held.version.versionId, held.version]));
    const removal = ({ version: removed }: Pick<HeldVersion, 'version'>): Removal => ({
      removed,
      kept: moved.get(removed.versionId) ?? removed,
    });
    for (const other of this.#otherSets().filter(({ poolIndex }) => poolIndex !== copy.set.poolIndex))
      await this.#remove(other, copies.filter((one) => one.set.poolIndex === other.poolIndex).map(removal), lock);
    await this.#remove(set, batch.map(removal), lock);
  }

  async #markNextOlder(batch: HeldBatch, lock: Held): Promise<void> {
    const found = foundOf(batch);
    if (found === undefined) return;
    try {
      await markNextOlder(this.context, { ref: this.ref, lock }, found, (older) => this.#isIntact(older));
    } catch (error) {
      if (batch.length === 1) this.#deferred.add(found[0].version.versionId);
      throw error;
    }
  }

  async #remove(set: ErasureSet, removals: readonly Removal[], lock: Held): Promise<void> {
    for (const keepsTierData of [true, false]) {
      const alike = removals.filter(({ removed, kept }) => sharesTierData(kept, removed) === keepsTierData);
      const versionIds = alike.map(({ removed }) => removed.versionId);
      if (versionIds.length > 0) await removeFrom(this.context, this.ref, set, versionIds, lock, { keepsTierData });
    }
  }

  /**
   * The copy of `held` in another pool that clients already get instead of `held`, if there is one. `held` can then be
   * removed from the source without being copied.
   */
  async #superseding(held: HeldVersion, { copies }: Elsewhere): Promise<Version | undefined> {
    for (const copy of copies) {
      if (copy.version.modTimeNs > held.version.modTimeNs) return copy.version;
      if (isPreferred(copy, held) && (await this.#isIntact(copy))) return copy.version;
    }
    return undefined;
  }

  async #isIntact({ set, version }: FoundVersion): Promise<boolean> {
    const length = storedBytes(version);
    try {
      const found = await this.#find(set, version.versionId, true);
      if (found === undefined) return false;
      let readBytes = 0;
      for await (const chunk of this.#held(found).read({ start: 0, length })) readBytes += chunk.length;
      return readBytes === length;
    } catch (error) {
      if (isStorageError(error, 'read-quorum')) return false;
      throw error;
    }
  }

  /** Throws read-quorum unless every pool responds: one that does not may have a newer copy. */
  async #elsewhere({ versionId }: Version): Promise<Elsewhere> {
    const lookups = await Promise.all(this.#otherSets().map((set) => this.#find(set, undefined, false)));
    const latest = lookups.filter((found) => found !== undefined);
    const copies = await Promise.all(
      latest.map(async (lookup) => {
        const copy = otherVersion(lookup, versionId);
        return copy === 'unclear' ? this.#find(lookup.set, versionId, false) : copy;
      }),
    );
    return { copies: copies.filter((copy) => typeof copy === 'object'), latest };
  }

  #otherSets(): ErasureSet[] {
    return setsOf(this.context, this.ref).filter(({ poolIndex }) => poolIndex !== this.from.poolIndex);
  }

  async #nextVersion(): Promise<HeldVersion | undefined> {
    const { from, ref } = this;
    let versionId: string | undefined;
    if (this.#failures.size > 0) {
      const versions = await agreedVersions(from, ref.bucket, ref.key);
      versionId = versions.find(({ header }) => !this.#failures.has(header.versionId))?.header.versionId;
      if (versionId === undefined) return undefined;
    }
    const found = await this.#find(from, versionId, 'all');
    return found && this.#held(found);
  }

  async #nextFreeVersions(): Promise<HeldVersion[]> {
    const { context, ref } = this;
    const set = withCurrentDrives(this.from);
    const reads = await onEachDrive(set, async (drive) =>
      parseXlMetaIndex(await drive.readXlMeta(ref.bucket, ref.path, { inline: false })),
    );
    const reports = reads.map(({ value, error }): DriveVersions => value?.versions ?? versionsOfError(error));
    const free = reads.flatMap(({ value }) => value?.versions.filter(({ header }) => header.isFreeVersion) ?? []);
    const byId = new Map(free.map((entry) => [entry.header.versionId, entry]));
    for (const versionId of [...this.#movedFree, ...this.#failures.keys()]) byId.delete(versionId);
    if (byId.size === 0) return [];
    const limit = byId.size > 1 && (await this.#mayBatch()) ? this.#batchLimit : 1;
    const used = new Set((await keyVersions(context, ref)).map(tieredObject));
    const batch: HeldVersion[] = [];
    for await (const [versionId, entry] of inSlices(byId, VERSIONS_PER_TURN)) {
      // A drive that missed the deletion still has the version that owns the tier data, which would make
      // `decideFreeVersion` reject the free version. Ignore such drives if half of the set has the free version.
      const holders = reports.map((report) =>
        typeof report !== 'string' && entriesWithId(report, versionId).length > 0 ? report : 'absent',
      );
      const isAgreed = holders.filter((report) => report !== 'absent').length >= halfOf(set.size);
      const version = decideFreeVersion(isAgreed ? holders : reports, versionId)?.version;
      if (version !== undefined && !used.has(tieredObject(entry))) batch.push({ set, version, read: noBytes });
      if (batch.length === limit) break;
    }
    return batch;
  }

  #find(set: ErasureSet, versionId: string | undefined, withData: boolean | 'all'): Promise<FoundVersion | undefined> {
    return findInSet(this.context, { ref: this.ref, set }, versionId, withData);
  }

  #held(found: FoundVersion): HeldVersion {
    const { context, ref, options } = this;
    const { version, queried: set } = found;
    return { set, version, found, read: storedReader(context, ref, found, { signal: options.signal }) };
  }
}

/** Undefined for a batch of free versions. */
function foundOf([{ found }, ...others]: HeldBatch): Batch | undefined {
  return found && [found, ...others.flatMap((held) => held.found ?? [])];
}

/** True if no drive has anything else under the key, and the removal of the batch leaves no free version. */
function isWholeKey(batch: HeldBatch): boolean {
  const ids = new Set(batch.map(({ version }) => version.versionId));
  return (
    batch.every(({ found }) => found !== undefined && tieredObject(found.entry) === undefined) &&
    batch[0].found?.metas.every((meta) => meta?.versions.every(({ header }) => ids.has(header.versionId)) ?? true) ===
      true
  );
}

/**
 * True if reads and metadata changes use `copy` rather than the given version. They use the newer of two copies, and of
 * two equal copies the one in the earlier pool.
 */
function isPreferred(copy: FoundVersion, { version, set }: Pick<HeldVersion, 'version' | 'set'>): boolean {
  return isLater(copy.version, version) || (!isLater(version, copy.version) && copy.set.poolIndex < set.poolIndex);
}

function bytesOf(batch: readonly Source[]): number {
  return sum(batch.map(({ version }) => storedBytes(version)));
}

/**
 * Queries every drive of one set. Throws read-quorum, bucket-not-found.
 *
 * @param withData `all` for the inline data of the key's other versions too
 */
export function findInSet(
  context: StoreContext,
  { ref: { bucket, key, path }, set }: { readonly ref: ObjectRef; readonly set: ErasureSet },
  versionId: string | undefined,
  withData: boolean | 'all',
): Promise<FoundVersion | undefined> {
  const [inline, withAllData] = [withData !== false, withData === 'all'];
  const query = { set, bucket, key, versionId, volume: bucket, path, inline, withAllData, queryAll: true };
  return findVersion(query, context.metaLatency);
}

/** Reads the stored bytes of a version that was found with its data. */
export function storedReader(
  context: StoreContext,
  ref: ObjectRef,
  found: FoundVersion,
  { signal, pace }: Pick<MoveOptions, 'signal' | 'pace'>,
): VersionSource['read'] {
  const { version } = found;
  async function* read(range: ByteRange): AsyncGenerator<Uint8Array, void> {
    if (version.kind !== 'object' || range.length === 0) return;
    const stored = await storedVersionOf(found, version, ref.bucket, ref.path);
    const inline = decodeInline(stored);
    if (inline !== undefined) yield inline.subarray(range.start, range.start + range.length);
    else yield* new StripeReader(stored, context.dataLatency).read(range, signal);
  }
  return paced(read, pace);
}

function paced(read: VersionSource['read'], pace: MoveOptions['pace']): VersionSource['read'] {
  if (pace === undefined) return read;
  return async function* (range) {
    for await (const chunk of read(range)) {
      yield chunk;
      await pace();
    }
  };
}

/** The bytes that a version has on the drives, without parity. */
export function storedBytes(version: Version): number {
  return version.kind === 'object' && tierAloneOf(version) === undefined ? version.size : 0;
}

function hasNewer(others: readonly { readonly version: Version }[], { modTimeNs }: Version): boolean {
  return others.some(({ version }) => !isFree(version) && version.modTimeNs > modTimeNs);
}

function isFree(version: Version): boolean {
  return version.kind === 'delete-marker' && version.isFree;
}

/**
 * True if both records describe the same write and have the same number of bytes on the drives. A transition to a tier
 * or a restore keeps a version's ID and time, but changes that number.
 */
export function isSameData(a: Version, b: Version): boolean {
  return isSameVersion(a, b) && storedBytes(a) === storedBytes(b);
}

// eslint-disable-next-line @typescript-eslint/require-await -- the bytes of a version that has none
async function* noBytes(): AsyncGenerator<Uint8Array, void> {
  yield* [];
}
