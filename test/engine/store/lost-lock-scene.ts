/** A store whose locks can be lost, and the states of one key that its writers start from. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { StorageError } from '../../../src/shared/base/index.js';
import { SYSTEM_VOLUME, uploadsFolder } from '../../../src/shared/format/index.js';
import type { ErasureSet, Held } from '../../../src/engine/cluster/index.js';
import { objectRef, type StoreContext } from '../../../src/engine/store/context.js';
import { DriveProblems } from '../../../src/engine/store/heal/drive-problems.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import type { ObjectHealOptions } from '../../../src/engine/store/repair/heal-options.js';
import { HealQueue } from '../../../src/engine/store/repair/heal-queue.js';
import { Journal } from '../../../src/engine/store/heal/journal.js';
import { DriveQuarantine } from '../../../src/engine/store/heal/quarantine.js';
import { createStore, type Store, type Tiers, type TierTarget } from '../../../src/engine/store/index.js';
import { findUpload, type Upload } from '../../../src/engine/store/multipart/upload.js';
import { JournalSweep } from '../../../src/engine/store/tier/journal-sweep.js';
import { TierJournal } from '../../../src/engine/store/tier/journal.js';
import { withWorkLock, type KeyWorkContext } from '../../../src/engine/store/tier/key-work.js';
import { copyFromTier } from '../../../src/engine/store/tier/restore.js';
import { transition } from '../../../src/engine/store/tier/transition.js';
import type { TierContext } from '../../../src/engine/store/tier/types.js';
import { FreshDeployment, poolOf } from '../../support/drives/deployment.js';
import { body, BUCKET, content, contextOver, finalizeWithMd5, md5 } from '../../support/drives/test-set.js';
import { heldLock } from '../../support/doubles/held-lock.js';

export const KEY = 'key';
export const REF = { ...objectRef(BUCKET, KEY), versionId: 'null' };
export const INLINE = content(100);
export const SHARDED = content(300_000);
export const { signal } = new AbortController();

const LIFECYCLE =
  '<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter></Filter>' +
  '<Transition><Days>0</Days><StorageClass>COLD</StorageClass></Transition></Rule></LifecycleConfiguration>';

const OLD_UPLOAD = {
  version: '1.0.1',
  format: 'xl',
  stat: { size: 0, modTime: '2020-01-01T00:00:00Z' },
  erasure: {
    algorithm: 'klauspost/reedsolomon/vandermonde',
    data: 2,
    parity: 2,
    blockSize: 10 << 20,
    distribution: [1, 2, 3, 4],
  },
  meta: {},
};

/** A tier whose only object is `INLINE`. */
const TARGET = {
  async write({ stream }) {
    for await (const _ of stream);
    return '';
  },
  isConfigured: () => Promise.resolve(true),
} satisfies Partial<TierTarget> as unknown as TierTarget;
const TIERS: Tiers = {
  read: (_, { start, length }) => body(INLINE.subarray(start, start + length)).stream,
  configured: () => Promise.resolve(new Map([['COLD', undefined]])),
  target: () => Promise.resolve(TARGET),
};

export class Scene implements AsyncDisposable {
  readonly drives = new FreshDeployment(4);
  readonly context: StoreContext;
  readonly store: Store;
  readonly quarantine: DriveQuarantine;
  isLost: (lockName: string) => boolean = () => false;
  /** Background work reports its failures here. */
  readonly warnings: unknown[] = [];
  /** A tier's object is a file, so that snapshots show its deletion. */
  readonly #tierObject = join(this.drives.root, 'tier-object');
  /** The version ID from the last `put`, and the upload ID from the last `createUpload`. */
  versionId = '';
  uploadId = '';

  constructor(hasTwoPools = false) {
    const { deployment, drives } = this.drives;
    const { id } = deployment;
    const halves = [drives.slice(0, 2), drives.slice(2)].map((half, index) => poolOf([half], id, index));
    this.context = {
      ...contextOver(hasTwoPools ? { id, pools: halves } : deployment, {
        warn: (...entry) => this.warnings.push(entry),
      }),
      locker: { acquire: (names) => Promise.resolve(this.#lock(names.join())) },
      tiers: TIERS,
    };
    this.store = createStore(this.context);
    this.quarantine = new DriveQuarantine(this.context);
  }

  get sets(): ErasureSet[] {
    return this.context.deployment.pools.flatMap(({ sets }) => sets);
  }

  /** The paths of the matching files on all drives, without temporary and preallocated ones. */
  files(pattern: RegExp): string[] {
    const below = (directory: string): string[] =>
      readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
        const path = join(directory, entry.name);
        if (['tmp', 'spare'].includes(entry.name)) return [];
        return entry.isDirectory() ? below(path) : path;
      });
    return below(this.drives.root).filter((path) => pattern.test(path.slice(this.drives.root.length)));
  }

  async snapshot(pattern: RegExp): Promise<Record<string, string>> {
    await this.idle();
    const buckets = this.drives.paths.filter((path) => existsSync(join(path, BUCKET))).join();
    return { buckets, ...Object.fromEntries(this.files(pattern).map((path) => [path, md5(readFileSync(path))])) };
  }

  async put(bytes = INLINE): Promise<void> {
    const options = { metaUser: new Map(), finalize: finalizeWithMd5 };
    this.versionId = (await this.store.put(BUCKET, KEY, body(bytes), options)).versionId;
    await this.idle();
  }

  /** Writes the object, then damages it: one character per drive, `-` for a missing and `x` for a corrupted copy. */
  async putDamaged(damage: string, bytes = SHARDED): Promise<void> {
    await this.put(bytes);
    for (const [slot, path] of this.drives.paths.entries()) {
      if (damage[slot] === '-') rmSync(join(path, BUCKET, KEY), { recursive: true });
      if (damage[slot] === 'x') writeFileSync(join(path, BUCKET, KEY, 'xl.meta'), 'corrupted');
    }
  }

  async createUpload(): Promise<void> {
    this.uploadId = (await this.store.createUpload(BUCKET, KEY, { metaUser: new Map() })).uploadId;
    await this.putPart(1);
  }

  async putPart(number: number): Promise<void> {
    await this.store.putPart(BUCKET, KEY, this.uploadId, number, body(SHARDED), { finalize: finalizeWithMd5 });
    await this.idle();
  }

  /** Leaves the deletion of the object staged on all drives, and committed on the first. */
  async interruptDeletion(): Promise<void> {
    const id = this.context.random.uuid();
    const { drives } = this.drives;
    for (const drive of drives) await drive.stage(id, BUCKET, KEY, { kind: 'remove', versionId: 'null' });
    await drives[0]!.commit(id, { leavesTrace: true });
  }

  /** Creates an upload without parts whose record is that of a release before 2021. */
  async createOldUpload(): Promise<void> {
    this.uploadId = this.context.random.uuid();
    for (const [slot, path] of this.drives.paths.entries()) {
      const directory = join(path, SYSTEM_VOLUME, uploadsFolder(BUCKET, KEY), this.uploadId);
      await mkdir(directory, { recursive: true });
      const record = { ...OLD_UPLOAD, erasure: { ...OLD_UPLOAD.erasure, index: slot + 1 } };
      writeFileSync(join(directory, 'xl.json'), JSON.stringify(record));
    }
  }

  upload(): Promise<Upload> {
    return findUpload(this.context, BUCKET, KEY, this.uploadId);
  }

  /** Removes the bucket's directory from the first `count` drives. */
  async removeDirectories(count: number): Promise<void> {
    for (const drive of this.drives.drives.slice(0, count)) await drive.deleteVolume(BUCKET, { force: true });
  }

  healJournal(): Promise<void> {
    const nothing = (): Promise<void> => Promise.resolve();
    const tools = { queue: new HealQueue(1), problems: new DriveProblems(this.context.log) };
    const healWholeDrive = (): Promise<boolean> => Promise.resolve(true);
    return new Journal({ ...this.context, ...tools, heal: nothing, healWholeDrive }).round(signal);
  }

  async interruptTransition(): Promise<void> {
    const place = { tier: 'COLD', object: 'remote', versionId: '' };
    await new TierJournal(this.context).add({ kind: 'upload', bucket: BUCKET, key: KEY, size: INLINE.length, place });
    writeFileSync(this.#tierObject, INLINE);
  }

  sweepTierJournal(): Promise<number> {
    const target = { remove: () => rm(this.#tierObject) };
    const tools = {
      context: this.context,
      journal: new TierJournal(this.context),
      health: {
        using: (_operation: string, _tier: string, _signal: AbortSignal, use: (one: object) => unknown) => use(target),
      },
      onFailure: (_: unknown, error: unknown) => this.warnings.push(error),
    };
    return new JournalSweep(tools as unknown as KeyWorkContext, () => {}).run(signal);
  }

  heal(options: Partial<ObjectHealOptions> = {}): Promise<unknown> {
    const subject = { context: this.context, set: this.sets[0]!, volume: BUCKET, path: KEY };
    return healObject(subject, { isDryRun: false, scan: 'normal', isLikely: true, ...options });
  }

  healWithQuarantine(): Promise<unknown> {
    const { quarantine } = this;
    return this.heal({
      onDangling: (found) => quarantine.put(found),
      onRemnant: (found) => quarantine.putRemnant(found),
    });
  }

  async transition(): Promise<void> {
    const documents = new Map([['LifecycleConfigXML', Buffer.from(LIFECYCLE)]]);
    const settings = { read: async () => ({ ...(await this.store.bucketSettings(BUCKET)), documents }) };
    const journal = { add: () => Promise.resolve(''), remove: () => Promise.resolve() };
    const tools = { context: this.context, settings, journal } as unknown as TierContext;
    await withWorkLock(this.context, REF, { signal }, (workLock) =>
      transition(tools, { ref: REF, tier: 'COLD', target: TARGET, workLock, signal }),
    );
  }

  copyFromTier(isPermanent: boolean): Promise<unknown> {
    return copyFromTier(this.context, REF, { isPermanent, signal });
  }

  async idle(): Promise<void> {
    await this.store.idle();
    await this.context.driveQueues.idle(this.drives.drives);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.idle();
    await this.drives[Symbol.asyncDispose]();
  }

  /** Returns a lock whose abort signal never fires, as in a process that was paused for longer than its lease. */
  #lock(name: string): Held {
    const check = async (): Promise<void> => {
      await Promise.resolve();
      if (!this.isLost(name)) return;
      throw new StorageError('write-quorum', 'the lock was lost');
    };
    return heldLock({ check });
  }
}
