/**
 * Moves the versions of a key from one pool to another. Each version is removed from the source under the key's lock,
 * after its copy is durable and verified; a crash in between leaves two copies, which the next move resolves.
 *
 * The newest version goes first. New writes then follow it to the destination, and a delete marker is never the only
 * version left in the source, where MinIO would drop it. `move-marks.ts` keeps the older versions from being read as
 * the latest meanwhile.
 */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { halfOf, withCurrentDrives, type ErasureSet, type Held } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import {
  parseXlMetaIndex,
  sharesTierData,
  tierAloneOf,
  tieredObject,
  withoutSupersededMark,
  withSupersededMark,
  type Version,
} from '../../../shared/format/index.js';
import { isLater, lockName, setWithSpace, setsOf, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { onEachDrive } from '../outcomes.js';
import { decideFreeVersion, versionsOfError, type DriveVersions } from '../quorum.js';
import { storedVersionOf } from '../read/identify-shards.js';
import { decodeInline } from '../read/inline-reader.js';
import { agreedVersions } from '../read/merge-versions.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { StripeReader } from '../read/stripe-reader.js';
import type { ByteRange } from '../types.js';
import { keyVersions } from '../commit/key-versions.js';
import { removeFrom } from '../commit/remove-from.js';
import { markBeforeCopy, markedIdsOf, markNextOlder, unmarkIfReunited } from './move-marks.js';
import { StagedCopy } from './staged-copy.js';
import { isSameVersion, type VersionSource } from './version-source.js';

/** Larger versions are copied without the key's lock, so that writers do not wait for them. */
const LOCKED_COPY_BYTES_MAX = 1024 * 1024;

export interface MoveOptions {
  readonly signal?: AbortSignal | undefined;
  /** Called between the blocks of a copy that runs without the lock. */
  readonly pace?: () => Promise<void>;
  /** Replaces `Drive.info` when the destination of a small version is chosen. */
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
interface HeldVersion extends Pick<VersionSource, 'version' | 'read'> {
  readonly set: ErasureSet;
  /** True if no drive has anything else under this key. */
  readonly isOnly: boolean;
  /** Absent for a free version. */
  readonly found?: FoundVersion;
}

/** What other pools have of the key. */
interface Elsewhere {
  /** Versions with the same ID. */
  readonly copies: readonly FoundVersion[];
  /** Pools that have any version; those with a copy come first. */
  readonly pools: readonly number[];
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
 * Moves a version that was just written to a pool that is being decommissioned, and removes its older copies. The
 * caller holds the key's lock. Throws what a write throws.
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
  /** A drive that missed the removal of a free version still has it. */
  readonly #movedFree = new Set<string>();
  /** The versions that failed because the next older one took no mark. They are retried when another version has left. */
  readonly #deferred = new Set<string>();
  /** The versions that had a mark in another pool at the last step. */
  #markedElsewhere: readonly string[] = [];
  /** The outcome of the last copy without the lock. */
  #staged: { readonly version: Version; readonly copy: StagedCopy | StorageError } | undefined;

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
    await unmarkIfReunited(context, ref, new Set(this.#markedElsewhere), options.signal);
    return [...this.#failures.values()];
  }

  async written(versionId: string | undefined, lock: Held): Promise<void> {
    const found = await this.#find(this.from, versionId, true);
    if (found === undefined) return;
    const held = this.#held(found);
    const elsewhere = await this.#elsewhere(held.version);
    // A replica can be older than the versions that stay.
    const latest = versionId === undefined ? undefined : await this.#find(this.from, undefined, false);
    await this.#replace(held, await this.#stage(held, elsewhere), elsewhere, latest ? [latest] : [], lock);
  }

  /** Moves the next version, or returns the work to do without the lock first. */
  async #step(lock: Held): Promise<'done' | 'continue' | (() => Promise<void>)> {
    const held = (await this.#nextVersion()) ?? (await this.#nextFreeVersion());
    if (held === undefined) return 'done';
    const { version } = held;
    try {
      const elsewhere = await this.#elsewhere(version);
      this.#markedElsewhere = elsewhere.latest.flatMap(markedIdsOf);
      const superseding = await this.#superseding(held, elsewhere);
      const staged = this.#staged !== undefined && isSameData(this.#staged.version, version) ? this.#staged : undefined;
      if (superseding !== undefined) {
        await this.#markNextOlder(held, lock);
        await this.#remove(held, superseding, lock);
      } else if (staged?.copy instanceof StorageError) throw staged.copy;
      else if (staged === undefined && storedBytes(version) > LOCKED_COPY_BYTES_MAX)
        return () => this.#stageUnlocked(held, elsewhere);
      else {
        const copy = staged?.copy ?? (await this.#stage(held, elsewhere));
        await this.#replace(held, copy, elsewhere, [...this.#failures.values()], lock);
      }
      if (isFree(version)) this.#movedFree.add(version.versionId);
      for (const versionId of this.#deferred) this.#failures.delete(versionId);
      this.#deferred.clear();
      this.options.onMoved?.(version, !isFree(version) && !hasNewer(elsewhere.latest, version));
    } catch (error) {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      this.#failures.set(version.versionId, { version, error });
    }
    return held.isOnly ? 'done' : 'continue';
  }

  /** An error counts only if the version is still the same under the lock: an overwrite makes its data unreadable. */
  async #stageUnlocked(held: HeldVersion, elsewhere: Elsewhere): Promise<void> {
    const read = paced(held.read, this.options.pace);
    const copy = await this.#stage({ ...held, read }, elsewhere).catch((error: unknown) => {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      return error;
    });
    this.#staged = { version: held.version, copy };
  }

  async #discard(): Promise<void> {
    const copy = this.#staged?.copy;
    this.#staged = undefined;
    if (copy instanceof StagedCopy) await copy.discard();
  }

  async #stage(held: HeldVersion, { pools }: Elsewhere): Promise<StagedCopy> {
    const { context, ref, from, options } = this;
    const size = storedBytes(held.version);
    const set = await setWithSpace(context, ref, size, {
      preferred: pools,
      infoOf: size > LOCKED_COPY_BYTES_MAX ? undefined : options.infoOf,
      except: from.poolIndex,
    });
    return StagedCopy.stage(context, { ref, set }, held, options.signal);
  }

  /** @param staying the versions that stay in the source and may be newer */
  async #replace(
    held: HeldVersion,
    copy: StagedCopy,
    { copies, latest }: Elsewhere,
    staying: readonly { readonly version: Version }[],
    lock: Held,
  ): Promise<void> {
    const { version, found } = held;
    const outside = [...staying, ...latest.filter(({ set }) => set.poolIndex !== copy.set.poolIndex)];
    const isSuperseded = !isFree(version) && hasNewer(outside, version);
    try {
      await this.#markNextOlder(held, lock);
      const record = found ? await markBeforeCopy(this.context, { ref: this.ref, lock }, found) : version;
      await copy.commit(lock, isSuperseded ? withSupersededMark(record) : withoutSupersededMark(record));
    } finally {
      await copy.discard();
    }
    for (const { queried: requested, version: other } of copies)
      if (requested.poolIndex !== copy.set.poolIndex)
        await this.#remove({ set: requested, version: other }, version, lock);
    await this.#remove(held, version, lock);
  }

  async #markNextOlder({ found }: HeldVersion, lock: Held): Promise<void> {
    if (found === undefined) return;
    try {
      await markNextOlder(this.context, { ref: this.ref, lock }, found, (older) => this.#isIntact(older));
    } catch (error) {
      this.#deferred.add(found.version.versionId);
      throw error;
    }
  }

  /** If `kept` does not use the removed version's data on a tier, a free version remains and is moved next. */
  async #remove({ set, version }: Pick<HeldVersion, 'set' | 'version'>, kept: Version, lock: Held): Promise<void> {
    const keepsTierData = sharesTierData(kept, version);
    await removeFrom(this.context, this.ref, set, version.versionId, lock, { keepsTierData });
  }

  /** The version in another pool that clients already get instead of this one; the source then needs no copy. */
  async #superseding({ version, set }: HeldVersion, { copies }: Elsewhere): Promise<Version | undefined> {
    for (const copy of copies) {
      if (copy.version.modTimeNs > version.modTimeNs) return copy.version;
      // Of two equal copies, reads and metadata changes use the one in the earlier pool.
      const isPreferred =
        isLater(copy.version, version) || (!isLater(version, copy.version) && copy.set.poolIndex < set.poolIndex);
      if (isPreferred && (await this.#isIntact(copy))) return copy.version;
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
  async #elsewhere(version: Version): Promise<Elsewhere> {
    const others = setsOf(this.context, this.ref).filter(({ poolIndex }) => poolIndex !== this.from.poolIndex);
    const lookUp = async (sets: readonly ErasureSet[], versionId: string | undefined): Promise<FoundVersion[]> =>
      (await Promise.all(sets.map((set) => this.#find(set, versionId, false)))).filter((found) => found !== undefined);
    const latest = await lookUp(others, undefined);
    const holders = latest.map(({ set }) => set);
    const copies = await lookUp(holders, version.versionId);
    return {
      copies,
      pools: [...copies, ...latest].map(({ set }) => set.poolIndex),
      latest,
    };
  }

  async #nextVersion(): Promise<HeldVersion | undefined> {
    const { from, ref } = this;
    let versionId: string | undefined;
    if (this.#failures.size > 0) {
      const versions = await agreedVersions(from, ref.bucket, ref.key);
      versionId = versions.find(({ header }) => !this.#failures.has(header.versionId))?.header.versionId;
      if (versionId === undefined) return undefined;
    }
    const found = await this.#find(from, versionId, true);
    return found && this.#held(found);
  }

  async #nextFreeVersion(): Promise<HeldVersion | undefined> {
    const { context, ref } = this;
    const set = withCurrentDrives(this.from);
    const reads = await onEachDrive(set, async (drive) =>
      parseXlMetaIndex(await drive.readXlMeta(ref.bucket, ref.path, { inline: false })),
    );
    const reports = reads.map(({ value, error }): DriveVersions => value?.versions ?? versionsOfError(error));
    const free = reads.flatMap(({ value }) => value?.versions.filter(({ header }) => header.isFreeVersion) ?? []);
    for (const entry of free) {
      const { versionId } = entry.header;
      if (this.#movedFree.has(versionId) || this.#failures.has(versionId)) continue;
      // A drive that missed the deletion still has the live version; it does not count against half of the set.
      const holders = reports.map((report) =>
        typeof report !== 'string' && report.some(({ header }) => header.versionId === versionId) ? report : 'absent',
      );
      const isAgreed = holders.filter((report) => report !== 'absent').length >= halfOf(set.size);
      const version = decideFreeVersion(isAgreed ? holders : reports, versionId)?.version;
      const isUsed = (await keyVersions(context, ref)).some((live) => tieredObject(live) === tieredObject(entry));
      if (version !== undefined && !isUsed) return { set, version, read: noBytes, isOnly: false };
    }
    return undefined;
  }

  #find(set: ErasureSet, versionId: string | undefined, withData: boolean): Promise<FoundVersion | undefined> {
    return findInSet(this.context, { ref: this.ref, set }, versionId, withData);
  }

  #held(found: FoundVersion): HeldVersion {
    const { context, ref, options } = this;
    const { version, queried: set, metas } = found;
    return {
      set,
      version,
      found,
      isOnly: tieredObject(found.entry) === undefined && metas.every((meta) => (meta?.versions.length ?? 0) <= 1),
      read: storedReader(context, ref, found, { signal: options.signal }),
    };
  }
}

/** Queries every drive of one set. Throws read-quorum, bucket-not-found. */
export function findInSet(
  context: StoreContext,
  { ref: { bucket, key, path }, set }: { readonly ref: ObjectRef; readonly set: ErasureSet },
  versionId: string | undefined,
  withData: boolean,
): Promise<FoundVersion | undefined> {
  const query = { set, bucket, key, versionId, volume: bucket, path, inline: withData, queryAll: true };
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

/** False also after a transition or a restore, which keep the ID and the time. */
export function isSameData(a: Version, b: Version): boolean {
  return isSameVersion(a, b) && storedBytes(a) === storedBytes(b);
}

// eslint-disable-next-line @typescript-eslint/require-await -- the bytes of a version that has none
async function* noBytes(): AsyncGenerator<Uint8Array, void> {
  yield* [];
}
