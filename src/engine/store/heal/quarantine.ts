/**
 * The quarantine keeps versions that are taken out of their bucket, but may be the only copy of their data. These are
 * dangling versions, which too few drives have to read them, and versions that site replication has dropped because
 * another site deleted them.
 *
 * For each entry, a drive gets the directory `.minio.sys/mts/quarantine/<id>` with the version's own xl.meta, its data
 * dir, and `about.json`. The id is derived from the version's name and mod time, so that a retry after a crash resumes.
 * MinIO ignores this directory.
 */

import {
  getOrInsert,
  errorMessage,
  isStorageError,
  orUndefined,
  StorageError,
  toError,
} from '../../../shared/base/index.js';
import { allSets, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  decodeObjectPath,
  decodeVersion,
  encodeObjectPath,
  encodeVersion,
  entryDataDir,
  entryShardIndex,
  NULL_VERSION_ID,
  parseXlMeta,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { isClosedPool, locate, lockName, objectRef, withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { changeDrive, type LockedObject } from './change-drive.js';
import { moveVersions, type Move } from './quarantine-move.js';
import { healObject } from '../repair/heal-object.js';
import type { DanglingAction, DanglingVersion, QuarantineVersions, Remnant } from '../repair/heal-options.js';
import {
  contentOf,
  DIRECTORY,
  DROPPED_PREFIX,
  entryInfoDocument,
  entryInfoPath,
  hasData,
  hashOf,
  idOf,
  type EntryInfo,
} from '../repair/quarantine-entry.js';
import { restoreOrphan } from '../repair/quarantine-orphans.js';
import type { HealSubject } from '../repair/survey.js';
import type { Quarantine, QuarantinedObject, Restored, RestoreHooks } from './types.js';
import { dataDirsBeside } from '../repair/unreadable.js';
import { moveWritten } from '../transfer/move-key.js';

/**
 * A background heal quarantines a version only if two checks at least `RECHECK_MS` apart have found it dangling, and it
 * is at least `AGE_MIN_MS` old.
 */
const RECHECK_MS = 10 * 60_000;
const AGE_MIN_MS = 60 * 60_000;
/** The most dangling versions remembered between checks; forgotten ones only wait longer. */
const SEEN_MAX = 100_000;

/** Placeholder values for listing an entry whose `about.json` is missing or unreadable. */
const UNKNOWN = { bucket: '', object: '', versionId: '', size: 0, quarantinedMs: 0 };

type DanglingResult = DanglingVersion['result'];

export class DriveQuarantine implements Quarantine {
  /** When each dangling version was first seen, in monotonic time. */
  readonly #seen = new Map<string, number>();

  /** @param onChange is called when an entry was deleted or orphaned data was restored, to recount the used space */
  constructor(
    private readonly context: StoreContext,
    private readonly onChange?: () => void,
  ) {}

  /** Handles a dangling version found by a background heal: quarantines it once it has dangled long enough. */
  async handleDangling(dangling: DanglingVersion): Promise<DanglingAction> {
    const { clock } = this.context;
    if (!isCertainlyDangling(dangling)) return dangling.result;
    const id = idOf(dangling);
    const nowMs = clock.monotonicMs();
    const firstMs = this.#seen.get(id);
    if (firstMs === undefined) {
      if (this.#seen.size >= SEEN_MAX) this.#seen.clear();
      this.#seen.set(id, nowMs);
      return dangling.result;
    }
    const ageMs = clock.now() - Number(dangling.entry.header.modTimeNs / 1_000_000n);
    return nowMs - firstMs < RECHECK_MS || ageMs < AGE_MIN_MS ? dangling.result : this.put(dangling);
  }

  /** Tells the heal to quarantine a version, if it is certain to be dangling. */
  put(dangling: DanglingVersion): Promise<DanglingAction> {
    const { result } = dangling;
    return Promise.resolve(isCertainlyDangling(dangling) ? { ...result, quarantineWith: this.#putAll } : result);
  }

  readonly #putAll: QuarantineVersions = async (locked, versions) => {
    const results = new Map<string, DanglingResult>();
    const moves: Move[] = [];
    for (const dangling of versions) {
      const { subject, entry, holders } = dangling;
      const id = idOf(dangling);
      const info: EntryInfo = {
        bucket: subject.volume,
        object: decodeObjectPath(subject.path),
        versionId: entry.header.versionId,
        size: sizeOf(entry),
        quarantinedMs: this.context.clock.now(),
        reason: dangling.result.reason,
      };
      this.#seen.delete(id);
      const refusal = await refusalOfEntry(dangling, id);
      if (refusal === undefined) moves.push({ id, info, holders });
      else results.set(info.versionId, refusal);
    }
    const failures = await moveVersions(locked, moves);
    for (const move of moves)
      results.set(move.info.versionId, failures.has(move) ? notMoved(failures.get(move)) : this.#moved(move));
    return results;
  };

  /**
   * Quarantines a remnant: an xl.meta that cannot be decoded, of an object that does not exist on any other drive. The
   * caller holds the object's lock.
   */
  async putRemnant(remnant: Remnant): Promise<DanglingResult> {
    const {
      subject: { volume, path },
      result,
    } = remnant;
    const quarantinedMs = this.context.clock.now();
    const info: EntryInfo = {
      bucket: volume,
      object: decodeObjectPath(path),
      versionId: '',
      size: 0,
      quarantinedMs,
      reason: result.reason,
    };
    const id = hashOf(`${volume}/${path}\0\0${quarantinedMs}`);
    const refusal = await refusalOfEntry(remnant, id);
    if (refusal !== undefined) return refusal;
    for (const drive of drivesOf(remnant)) {
      const moved = await outcomeOf(this.#moveUnreadable(remnant, drive, id, info));
      if (!moved.ok) return notMoved(moved.error);
    }
    return this.#moved({ id, info });
  }

  #moved({ id, info }: Pick<Move, 'id' | 'info'>): DanglingResult {
    this.context.log.warn('an unreadable object was moved to quarantine', { ...info, id });
    return { outcome: 'quarantined', reason: `${info.reason}; quarantined as ${id}` };
  }

  async list(): Promise<QuarantinedObject[]> {
    const found: QuarantinedObject[] = [];
    for (const set of allSets(this.context.deployment)) {
      for (const [id, drives] of await entriesOf(set)) {
        const info = (await readEntryInfo(drives, id)) ?? {
          ...UNKNOWN,
          reason: 'the entry has no record of its object',
        };
        found.push({
          ...(info instanceof Error ? { ...UNKNOWN, reason: info.message } : info),
          id,
          poolIndex: set.poolIndex,
          setIndex: set.setIndex,
          drives: drives.map(({ endpoint }) => endpoint),
        });
      }
    }
    return found.sort((a, b) => b.quarantinedMs - a.quarantinedMs);
  }

  async dropped(): Promise<{ count: number; example: string }> {
    const found = { count: 0, example: '' };
    for (const set of allSets(this.context.deployment))
      for (const [id, drives] of await entriesOf(set)) {
        if (!id.startsWith(DROPPED_PREFIX) || found.count++ > 0) continue;
        const info = await readEntryInfo(drives, id);
        found.example = info === undefined || info instanceof Error ? id : `${info.bucket}/${info.object}`;
      }
    return found;
  }

  async restore(id: string, hooks: RestoreHooks = {}): Promise<Restored> {
    for (const set of /^[\w-]{1,64}$/.test(id) ? allSets(this.context.deployment) : []) {
      const drives = await holdersOf(set, id);
      const info = await readEntryInfo(drives, id);
      if (info === undefined) continue;
      if (info instanceof Error) throw info;
      const { dataDir } = info;
      if (dataDir !== undefined) {
        await restoreOrphan(this.context, drives, id, { ...info, dataDir }).finally(this.onChange);
        return {};
      }
      if (info.versionId === '') {
        throw new StorageError(
          'precondition-failed',
          `${info.bucket}/${info.object} cannot be restored because its metadata is unreadable; its files ` +
            `are in ${DIRECTORY}/${id} of ${SYSTEM_VOLUME} on ${drives.map(({ endpoint }) => endpoint).join(', ')}`,
        );
      }
      if (id.startsWith(DROPPED_PREFIX)) {
        await this.#restoreDropped({ set, drives }, id, info, hooks);
        return {};
      }
      const subject = { volume: info.bucket, path: encodeObjectPath(info.object) };
      await withLock(this.context, `${subject.volume}/${subject.path}`, async (lock) => {
        await rejectIfExists(set, subject, info, await recordsOf(drives, id));
        for (const drive of drives) {
          await this.#restoreOnDrive({ subject, lock }, drive, id, info.versionId);
          await lock.on(drive).remove(SYSTEM_VOLUME, `${DIRECTORY}/${id}`);
        }
      });
      return checkRestored({ ...subject, context: this.context, set }, info);
    }
    throw new StorageError(
      'object-not-found',
      `The quarantine has no entry ${id}: list the quarantine to see the available IDs`,
    );
  }

  async empty(selection: Parameters<Quarantine['empty']>[0]): Promise<number> {
    let count = 0;
    for (const set of allSets(this.context.deployment)) {
      for (const [id, drives] of await entriesOf(set)) {
        if ('ids' in selection && !selection.ids.has(id)) continue;
        const info = await readEntryInfo(drives, id);
        if (info instanceof Error) {
          // Keep the entry: its age is unknown, so it may be recent.
          this.context.log.warn('a quarantine entry was not deleted', { id, reason: info.message });
          continue;
        }
        const ageMs = info === undefined ? Infinity : this.context.clock.now() - info.quarantinedMs;
        if ('olderThanMs' in selection && ageMs < selection.olderThanMs) continue;
        await Promise.all(drives.map((drive) => drive.remove(SYSTEM_VOLUME, `${DIRECTORY}/${id}`)));
        this.onChange?.();
        count++;
      }
    }
    return count;
  }

  async #moveUnreadable({ subject, lock }: LockedObject, drive: Drive, id: string, info: EntryInfo): Promise<void> {
    const { volume, path } = subject;
    await drive.writeFile(SYSTEM_VOLUME, `${DIRECTORY}/${id}/xl.meta`, await drive.readFile(volume, `${path}/xl.meta`));
    await drive.writeFile(SYSTEM_VOLUME, entryInfoPath(id), entryInfoDocument.encode(info));
    for (const dataDir of await dataDirsBeside(drive, volume, path))
      await lock.on(drive).moveData(volume, path, dataDir, `${DIRECTORY}/${id}/${dataDir}`);
    await lock.on(drive).remove(volume, `${path}/xl.meta`);
  }

  /**
   * Restores a version that site replication dropped, without replacing anything. The restored version gets a new
   * version ID if another version of the key has the original ID, or if another site may still send a version with that
   * ID. The quarantine entry is removed last.
   */
  async #restoreDropped(
    { set, drives }: { readonly set: ErasureSet; readonly drives: readonly Drive[] },
    id: string,
    info: EntryInfo,
    hooks: RestoreHooks,
  ): Promise<void> {
    const { context } = this;
    const { bucket, object: key } = info;
    const ref = objectRef(bucket, key);
    const subject = { volume: bucket, path: ref.path };
    const newId = id.slice(DROPPED_PREFIX.length).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
    await hooks.before?.(bucket);
    const restoredId = await withLock(context, lockName(ref), async (lock) => {
      const find = (versionId: string): ReturnType<typeof locate> =>
        locate(context, { ...ref, versionId }, { inline: false, queryAll: true });
      const holder = await find(info.versionId);
      const records = await recordsOf(drives, id);
      const isTaken = holder
        ? !records.some((record) => isSameVersion(record, holder.entry))
        : await mayBeTakenElsewhere(records, info, hooks);
      const versionId = isTaken ? newId : info.versionId;
      // An interrupted restore may already have put the version back and moved it to another pool. The quarantine entry
      // then has no data left, so restore on these drives only if the version is not in another pool.
      const { poolIndex } = (isTaken ? await find(versionId) : holder)?.set ?? set;
      if (poolIndex === set.poolIndex)
        for (const drive of drives) await this.#restoreOnDrive({ subject, lock }, drive, id, versionId);
      const restored = await find(versionId);
      if (restored?.version.kind === 'object') {
        // If the version's pool is being decommissioned, move the version to another pool now: the decommission may
        // already have passed this key.
        if (isClosedPool(await context.leavingPools(), restored.set.poolIndex))
          await moveWritten(context, { ref, set: restored.queried, lock }, versionId);
        return versionId;
      }
      const message = `Too few drives have ${bucket}/${key} in their quarantine: bring all drives online, then retry`;
      throw new StorageError('read-quorum', message, { bucket, key });
    });
    await hooks.after?.(bucket, key, restoredId);
    await Promise.all(drives.map((drive) => drive.remove(SYSTEM_VOLUME, `${DIRECTORY}/${id}`)));
  }

  /**
   * Restores a version on one drive. If an interrupted move or restore left the version in the object's xl.meta on this
   * drive, only the data is moved back.
   */
  async #restoreOnDrive(locked: LockedObject, drive: Drive, id: string, versionId: string): Promise<void> {
    const { volume, path } = locked.subject;
    const { versions, inline } = parseXlMeta(await drive.readFile(SYSTEM_VOLUME, `${DIRECTORY}/${id}/xl.meta`));
    const [entry] = versions;
    if (entry === undefined) return;
    const data = inline.get(entry.header.versionId);
    const dataDir = entryDataDir(entry);
    const hasParts = dataDir !== undefined && (await hasData(drive, id, dataDir));
    const meta = await orUndefined(
      drive.readXlMeta(volume, path, { inline: false }).then(parseXlMeta),
      'file-not-found',
      'metadata-corrupt',
    );
    const current = meta?.versions.find(({ header }) => header.versionId === versionId);
    if (current !== undefined && !(hasParts && entryDataDir(current) === dataDir)) return;
    // The quarantined parts may be damaged, so they never replace parts that a heal or an operator has put back.
    if (current !== undefined && (await drive.listDir(volume, path)).includes(`${dataDir}/`)) return;
    await changeDrive(drive, this.context.random.uuid(), locked, {
      kind: 'put',
      entry: current ?? withVersionId(entry, versionId),
      ...(data && { inline: data }),
      ...(hasParts && { dataFrom: `${DIRECTORY}/${id}/${dataDir}` }),
    });
  }
}

/** A restore only moves files back, so the version may still be on too few drives. */
async function checkRestored(subject: HealSubject, { bucket, object, versionId }: EntryInfo): Promise<Restored> {
  const items = await healObject(subject, { isDryRun: true, scan: 'normal' });
  const item = items.find((one) => one.versionId === versionId);
  if (item?.outcome === 'ok' || item?.outcome === 'healable') return {};
  return { unreadable: { name: `${bucket}/${object}`, reason: item?.reason ?? 'no online drive has it' } };
}

async function recordsOf(drives: readonly Drive[], id: string): Promise<XlVersionEntry[]> {
  const read = (drive: Drive): Promise<Uint8Array | undefined> =>
    orUndefined(drive.readFile(SYSTEM_VOLUME, `${DIRECTORY}/${id}/xl.meta`), 'file-not-found');
  return (await Promise.all(drives.map(read))).flatMap((bytes) => (bytes ? parseXlMeta(bytes).versions : []));
}

const isSameVersion = (one: XlVersionEntry, other: XlVersionEntry): boolean =>
  one.header.modTimeNs === other.header.modTimeNs && contentOf(one) === contentOf(other);

/**
 * True if another site may still send a version with this ID, which would replace the restored one or be replaced by
 * it. That can only happen to a null version.
 *
 * A version in the format before 2020 cannot get another ID. For such a version, this function throws
 * precondition-failed while the bucket is catching up with the other sites, and returns false otherwise.
 */
async function mayBeTakenElsewhere(
  records: readonly XlVersionEntry[],
  { bucket, object: key, versionId }: EntryInfo,
  hooks: RestoreHooks,
): Promise<boolean> {
  if (versionId !== NULL_VERSION_ID) return false;
  if (!records.some(({ header }) => header.type === 'legacy')) return true;
  if ((await hooks.isCatchingUp?.(bucket)) !== true) return false;
  const message =
    `${bucket}/${key} has the format before 2020 and can only be the null version, which another site may still send: ` +
    'retry when "mts admin replicate status" no longer shows the bucket as catching up';
  throw new StorageError('precondition-failed', message, { bucket, key });
}

function withVersionId(entry: XlVersionEntry, versionId: string): XlVersionEntry {
  if (entry.header.versionId === versionId) return entry;
  if (entry.header.type === 'legacy')
    throw new StorageError(
      'precondition-failed',
      'An object in the format before 2020 can only be the null version: delete the current null version to restore it',
    );
  return encodeVersion({ ...decodeVersion(entry), versionId }, { shardIndex: entryShardIndex(entry) });
}

async function holdersOf({ drives }: ErasureSet, id: string): Promise<Drive[]> {
  const holds = async (drive: Drive | undefined): Promise<Drive[]> =>
    drive?.state === 'online' && (await outcomeOf(drive.listDir(SYSTEM_VOLUME, `${DIRECTORY}/${id}`))).ok
      ? [drive]
      : [];
  return (await Promise.all(drives.map(holds))).flat();
}

type Holders = Pick<DanglingVersion, 'subject' | 'holders'>;

const drivesOf = ({ subject, holders }: Holders): Drive[] => holders.flatMap((slot) => subject.set.drives[slot] ?? []);

function notMoved(error: unknown): DanglingResult {
  return { outcome: 'failed', reason: `it cannot be moved to quarantine: ${errorMessage(error)}` };
}

/**
 * An interrupted attempt may have created the entry, which is then continued. If its about.json cannot be decoded, the
 * move fails instead of overwriting it.
 */
async function refusalOfEntry(holders: Holders, id: string): Promise<DanglingResult | undefined> {
  const earlier = await readEntryInfo(drivesOf(holders), id);
  return isStorageError(earlier, 'state-unreadable') ? notMoved(earlier) : undefined;
}

/** True if all drives of the set are online, none is being healed, and each gave a conclusive response. */
function isCertainlyDangling({ isCertain, subject }: DanglingVersion): boolean {
  const { set } = subject;
  return isCertain && set.drives.every((drive) => drive?.state === 'online' && !set.isHealing(drive));
}

function sizeOf(entry: XlVersionEntry): number {
  try {
    const version = decodeVersion(entry);
    return version.kind === 'object' ? version.size : 0;
  } catch {
    return 0;
  }
}

/** Entries of a set's drives: id -> the drives that have it. */
async function entriesOf(set: ErasureSet): Promise<Map<string, Drive[]>> {
  const entries = new Map<string, Drive[]>();
  const drives = set.drives.flatMap((drive) => (drive?.state === 'online' ? drive : []));
  const listings = await Promise.all(drives.map((drive) => outcomeOf(drive.listDir(SYSTEM_VOLUME, DIRECTORY))));
  for (const [index, names] of listings.entries())
    for (const name of names.ok ? names.value : [])
      getOrInsert(entries, name.replace(/\/$/, ''), () => []).push(drives[index] as Drive);
  return entries;
}

/**
 * Returns the first readable copy of the entry's `about.json`, or else the error that prevented reading it. Undefined
 * if no drive has the file: the entry is from a crash before anything was moved.
 */
async function readEntryInfo(drives: readonly Drive[], id: string): Promise<EntryInfo | Error | undefined> {
  const path = entryInfoPath(id);
  let failure: Error | undefined;
  for (const drive of drives) {
    const read = await outcomeOf(
      drive.readFile(SYSTEM_VOLUME, path).then((bytes) => entryInfoDocument.decode(bytes, path)),
    );
    if (read.ok) return read.value;
    if (isStorageError(read.error, 'file-not-found') || isStorageError(failure, 'state-unreadable')) continue;
    failure = toError(read.error);
  }
  return failure;
}

async function rejectIfExists(
  set: ErasureSet,
  { volume, path }: Pick<HealSubject, 'volume' | 'path'>,
  info: EntryInfo,
  records: readonly XlVersionEntry[],
): Promise<void> {
  for (const drive of set.drives) {
    if (drive?.state !== 'online') continue;
    const read = await outcomeOf(drive.readXlMeta(volume, path, { inline: false }).then(parseXlMeta));
    if (!read.ok && isStorageError(read.error, 'volume-not-found'))
      throw new StorageError(
        'bucket-not-found',
        `The bucket ${volume} does not exist: create it to restore ${info.object}`,
        {
          bucket: volume,
        },
      );
    const entry = read.ok ? read.value.versions.find(({ header }) => header.versionId === info.versionId) : undefined;
    if (entry === undefined) continue;
    // The quarantined version itself is accepted: it may be on drives that have returned, or a heal or an interrupted
    // restore has put it back. Any other version with this ID was written later, and must not be replaced.
    if (!records.some((record) => isSameVersion(record, entry))) {
      throw new StorageError(
        'precondition-failed',
        `${volume}/${info.object} was written again after it was quarantined: delete or rename the new object ` +
          'to restore the old one',
        { bucket: volume, key: info.object },
      );
    }
  }
}
