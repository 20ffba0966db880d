/**
 * Quarantines dangling versions instead of deleting them. Each drive that holds part of one gets the directory
 * `.minio.sys/mts/quarantine/<id>` with the version's own xl.meta, its data dir, and `about.json`. The id is derived
 * from the version's name and mod time, so that a retry after a crash resumes. MinIO ignores this directory.
 */
import { createHash } from 'node:crypto';

import { errorMessage, isStorageError, StorageError, toError } from '../../base/index.js';
import { allSets, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  SYSTEM_VOLUME,
  decodeObjectPath,
  decodeVersion,
  encodeObjectPath,
  entryDataDir,
  parseXlMeta,
  serializeXlMeta,
  type XlVersionEntry,
} from '../../format/index.js';
import { storedDocument } from '../../schema/index.js';
import { withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { changeDrive, type LockedObject } from './change-drive.js';
import type { Remnant, DanglingVersion } from './heal-options.js';
import type { HealSubject } from './survey.js';
import type { HealFailure, Quarantine, QuarantinedObject } from './types.js';
import { dataDirsBeside } from './unreadable.js';

const FOLDER = 'mts/quarantine';
/** Two checks at least this far apart must agree, on a version at least this old. */
const SECOND_LOOK_MS = 10 * 60_000;
const AGE_MIN_MS = 60 * 60_000;
/** The most dangling versions remembered between checks; forgotten ones only wait longer. */
const SEEN_MAX = 100_000;

/** `versionId` is empty where the metadata cannot be read. */
interface About extends HealFailure {
  readonly size: number;
  readonly quarantinedMs: number;
}

const aboutDocument = storedDocument<About>({
  name: 'quarantine record',
  version: 1,
  schema: (v) =>
    v.openFields({
      bucket: v.pipe(v.string(), v.nonEmpty()),
      object: v.pipe(v.string(), v.nonEmpty()),
      versionId: v.string(),
      size: v.number(),
      quarantinedMs: v.number(),
      reason: v.string(),
    }),
});

/** Listed for an entry whose record cannot be read. */
const UNKNOWN = { bucket: '', object: '', versionId: '', size: 0, quarantinedMs: 0 };

const aboutPath = (id: string): string => `${FOLDER}/${id}/about.json`;

type DanglingResult = DanglingVersion['result'];

export class DriveQuarantine implements Quarantine {
  /** When each dangling version was first seen, in monotonic time. */
  readonly #seen = new Map<string, number>();

  constructor(private readonly context: Pick<StoreContext, 'deployment' | 'locker' | 'clock' | 'random' | 'log'>) {}

  /** Handles a dangling version found by a background heal: quarantines it once it has dangled long enough. */
  async handleDangling(dangling: DanglingVersion): Promise<DanglingResult> {
    const { clock } = this.context;
    if (!isPast(dangling)) return dangling.result;
    const id = idOf(dangling);
    const nowMs = clock.monotonicMs();
    const firstMs = this.#seen.get(id);
    if (firstMs === undefined) {
      if (this.#seen.size >= SEEN_MAX) this.#seen.clear();
      this.#seen.set(id, nowMs);
      return dangling.result;
    }
    const ageMs = clock.now() - Number(dangling.entry.header.modTimeNs / 1_000_000n);
    return nowMs - firstMs < SECOND_LOOK_MS || ageMs < AGE_MIN_MS ? dangling.result : this.put(dangling);
  }

  /** Quarantines a version if it is certain to be dangling. The caller holds the object's lock. */
  async put(dangling: DanglingVersion): Promise<DanglingResult> {
    if (!isPast(dangling)) return dangling.result;
    const { subject, entry } = dangling;
    const id = idOf(dangling);
    const about: About = {
      bucket: subject.volume,
      object: decodeObjectPath(subject.path),
      versionId: entry.header.versionId,
      size: sizeOf(entry),
      quarantinedMs: this.context.clock.now(),
      reason: dangling.result.reason,
    };
    this.#seen.delete(id);
    return this.#moveAll(dangling, id, about, (drive) =>
      this.#move(dangling, drive, entry.header.versionId, id, about),
    );
  }

  /** Quarantines a deletion's remnant. The caller holds the object's lock. */
  async putRemnant(remnant: Remnant): Promise<DanglingResult> {
    const {
      subject: { volume, path },
      result,
    } = remnant;
    const quarantinedMs = this.context.clock.now();
    const about: About = {
      bucket: volume,
      object: decodeObjectPath(path),
      versionId: '',
      size: 0,
      quarantinedMs,
      reason: result.reason,
    };
    const id = hashOf(`${volume}/${path}\0\0${quarantinedMs}`);
    return this.#moveAll(remnant, id, about, (drive) => this.#moveUnreadable(remnant, drive, id, about));
  }

  async #moveAll(
    { subject, holders }: Pick<DanglingVersion, 'subject' | 'holders'>,
    id: string,
    about: About,
    move: (drive: Drive) => Promise<void>,
  ): Promise<DanglingResult> {
    // A retry continues the entry that has its ID.
    const earlier = await aboutOf(
      holders.flatMap((slot) => subject.set.drives[slot] ?? []),
      id,
    );
    if (isStorageError(earlier, 'state-unreadable'))
      return { outcome: 'failed', reason: `it cannot be moved to quarantine: ${earlier.message}` };
    for (const slot of holders) {
      const drive = subject.set.drives[slot];
      const moved = drive && (await outcomeOf(move(drive)));
      if (moved?.ok === false)
        return { outcome: 'failed', reason: `it cannot be moved to quarantine: ${errorMessage(moved.error)}` };
    }
    this.context.log.warn('an unreadable object was moved to quarantine', { ...about, id });
    return { outcome: 'quarantined', reason: `${about.reason}; quarantined as ${id}` };
  }

  async list(): Promise<QuarantinedObject[]> {
    const found: QuarantinedObject[] = [];
    for (const set of allSets(this.context.deployment)) {
      for (const [id, drives] of await entriesOf(set)) {
        const about = await aboutOf(drives, id);
        if (about === undefined) continue;
        found.push({
          ...(about instanceof Error ? { ...UNKNOWN, reason: about.message } : about),
          id,
          poolIndex: set.poolIndex,
          setIndex: set.setIndex,
          drives: drives.map(({ endpoint }) => endpoint),
        });
      }
    }
    return found.sort((a, b) => b.quarantinedMs - a.quarantinedMs);
  }

  async restore(id: string): Promise<void> {
    for (const set of allSets(this.context.deployment)) {
      const drives = (await entriesOf(set)).get(id);
      const about = drives && (await aboutOf(drives, id));
      if (drives === undefined || about === undefined) continue;
      if (about instanceof Error) throw about;
      if (about.versionId === '') {
        throw new StorageError(
          'precondition-failed',
          `${about.bucket}/${about.object} cannot be restored because its metadata is unreadable; its files ` +
            `are in ${FOLDER}/${id} of ${SYSTEM_VOLUME} on ${drives.map(({ endpoint }) => endpoint).join(', ')}`,
        );
      }
      const subject = { volume: about.bucket, path: encodeObjectPath(about.object) };
      await withLock(this.context, `${subject.volume}/${subject.path}`, async (lock) => {
        await refuseWhereThere(set, subject, about, { id, drives });
        for (const drive of drives) await this.#putBack({ subject, lock }, drive, id);
      });
      return;
    }
    throw new StorageError(
      'object-not-found',
      `The quarantine has no entry ${id}: list the quarantine to see the available IDs`,
    );
  }

  async empty({ olderThanMs }: { readonly olderThanMs: number }): Promise<number> {
    let count = 0;
    for (const set of allSets(this.context.deployment)) {
      for (const [id, drives] of await entriesOf(set)) {
        const about = await aboutOf(drives, id);
        if (about instanceof Error) {
          // It may be recent.
          this.context.log.warn('a quarantine entry was not deleted', { id, reason: about.message });
          continue;
        }
        if (about !== undefined && this.context.clock.now() - about.quarantinedMs < olderThanMs) continue;
        await Promise.all(drives.map((drive) => drive.remove(SYSTEM_VOLUME, `${FOLDER}/${id}`)));
        count++;
      }
    }
    return count;
  }

  /** Copies the metadata, moves the data, then removes the version: a crash loses nothing and can be retried. */
  async #move(locked: LockedObject, drive: Drive, versionId: string, id: string, about: About): Promise<void> {
    const { volume, path } = locked.subject;
    const meta = parseXlMeta(await drive.readXlMeta(volume, path, { inline: true }));
    const entry = meta.versions.find(({ header }) => header.versionId === versionId);
    if (entry === undefined) return;
    // Without the lock, what was just read may be a newer object.
    await locked.lock.check();
    const inline = meta.inline.get(versionId);
    const own = { versions: [entry], inline: new Map(inline === undefined ? [] : [[versionId, inline]]) };
    await drive.writeFile(SYSTEM_VOLUME, `${FOLDER}/${id}/xl.meta`, serializeXlMeta(own));
    await drive.writeFile(SYSTEM_VOLUME, aboutPath(id), aboutDocument.encode(about));
    const dataDir = entryDataDir(entry);
    const isShared = meta.versions.some((other) => other !== entry && entryDataDir(other) === dataDir);
    if (dataDir !== undefined && !isShared && inline === undefined) {
      const moved = await outcomeOf(drive.moveData(volume, path, dataDir, `${FOLDER}/${id}/${dataDir}`));
      if (!moved.ok && !isStorageError(moved.error, 'file-not-found')) throw moved.error;
    }
    await changeDrive(drive, this.context.random.uuid(), locked, { kind: 'remove', versionId });
  }

  async #moveUnreadable({ subject, lock }: LockedObject, drive: Drive, id: string, about: About): Promise<void> {
    const { volume, path } = subject;
    await drive.writeFile(SYSTEM_VOLUME, `${FOLDER}/${id}/xl.meta`, await drive.readFile(volume, `${path}/xl.meta`));
    await drive.writeFile(SYSTEM_VOLUME, aboutPath(id), aboutDocument.encode(about));
    const dataDirs = await dataDirsBeside(drive, volume, path);
    await lock.check();
    for (const dataDir of dataDirs) await drive.moveData(volume, path, dataDir, `${FOLDER}/${id}/${dataDir}`);
    await lock.check();
    await drive.remove(volume, `${path}/xl.meta`);
  }

  async #putBack(locked: LockedObject, drive: Drive, id: string): Promise<void> {
    const folder = `${FOLDER}/${id}`;
    const { versions, inline } = parseXlMeta(await drive.readFile(SYSTEM_VOLUME, `${folder}/xl.meta`));
    const [entry] = versions;
    if (entry !== undefined) {
      const data = inline.get(entry.header.versionId);
      const dataDir = entryDataDir(entry);
      const hasParts = dataDir !== undefined && (await drive.listDir(SYSTEM_VOLUME, folder)).includes(`${dataDir}/`);
      await changeDrive(drive, this.context.random.uuid(), locked, {
        kind: 'put',
        entry,
        ...(data && { inline: data }),
        ...(hasParts && { dataFrom: `${folder}/${dataDir}` }),
      });
    }
    await drive.remove(SYSTEM_VOLUME, folder);
  }
}

/** True if all drives of the set are online, none is being healed, and each gave a conclusive response. */
function isPast({ isCertain, subject }: DanglingVersion): boolean {
  const { set } = subject;
  return isCertain && set.drives.every((drive) => drive?.state === 'online' && !set.isHealing(drive));
}

function idOf({ subject, entry }: { subject: Pick<HealSubject, 'volume' | 'path'>; entry: XlVersionEntry }): string {
  const { versionId, modTimeNs } = entry.header;
  return hashOf(`${subject.volume}/${subject.path}\0${versionId}\0${modTimeNs}`);
}

function hashOf(name: string): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 32);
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
  await Promise.all(
    set.drives.map(async (drive) => {
      if (drive?.state !== 'online') return;
      const names = await outcomeOf(drive.listDir(SYSTEM_VOLUME, FOLDER));
      if (!names.ok) return;
      for (const name of names.value)
        entries.set(name.replace(/\/$/, ''), [...(entries.get(name.replace(/\/$/, '')) ?? []), drive]);
    }),
  );
  return entries;
}

/**
 * The first readable copy, or else why there is none. Undefined if no drive has about.json: the entry is from a crash
 * before anything was moved.
 */
async function aboutOf(drives: readonly Drive[], id: string): Promise<About | Error | undefined> {
  const path = aboutPath(id);
  let failure: Error | undefined;
  for (const drive of drives) {
    const read = await outcomeOf(
      drive.readFile(SYSTEM_VOLUME, path).then((bytes) => aboutDocument.decode(bytes, path)),
    );
    if (read.ok) return read.value;
    if (isStorageError(read.error, 'file-not-found') || isStorageError(failure, 'state-unreadable')) continue;
    failure = toError(read.error);
  }
  return failure;
}

async function refuseWhereThere(
  set: ErasureSet,
  { volume, path }: Pick<HealSubject, 'volume' | 'path'>,
  about: About,
  remaining: { readonly id: string; readonly drives: readonly Drive[] },
): Promise<void> {
  for (const drive of set.drives) {
    if (drive?.state !== 'online') continue;
    const read = await outcomeOf(drive.readXlMeta(volume, path, { inline: false }).then(parseXlMeta));
    if (!read.ok && isStorageError(read.error, 'volume-not-found'))
      throw new StorageError(
        'bucket-not-found',
        `The bucket ${volume} does not exist: create it to restore ${about.object}`,
        {
          bucket: volume,
        },
      );
    const entry = read.ok ? read.value.versions.find(({ header }) => header.versionId === about.versionId) : undefined;
    if (entry === undefined) continue;
    // An earlier restore may have reached only some of the drives.
    const isRestored = !remaining.drives.includes(drive) && idOf({ subject: { volume, path }, entry }) === remaining.id;
    if (!isRestored) {
      throw new StorageError(
        'precondition-failed',
        `${volume}/${about.object} was written again after it was quarantined: delete or rename the new object ` +
          'to restore the old one',
        { bucket: volume, key: about.object },
      );
    }
  }
}
