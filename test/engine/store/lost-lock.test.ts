/** Contract: a writer that has lost its lock reports it and commits nothing, because another writer may hold the lock. */
import { EventEmitter, once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, it, vi } from 'vitest';

import { orUndefined } from '../../../src/shared/base/index.js';
import { NEW_VERSIONING_DOCUMENTS } from '../../../src/shared/bucket/index.js';
import { healBucket } from '../../../src/engine/store/repair/heal-bucket.js';
import { healMissedUpload, healUpload } from '../../../src/engine/store/multipart/heal-upload.js';
import { removeStale } from '../../../src/engine/store/heal/remove-stale.js';
import { createStore, type Store } from '../../../src/engine/store/index.js';
import { resumedUpload } from '../../../src/engine/store/multipart/resume.js';
import { rememberPools, updatePoolList, updateRebalance } from '../../../src/engine/store/pools/pool-list.js';
import { replacedCopiesHook } from '../../../src/engine/store/pools/replaced-copies.js';
import { agreedVersions } from '../../../src/engine/store/read/merge-versions.js';
import { Reclaim } from '../../../src/engine/store/space/reclaim.js';
import { RemoteReferences, removeFreeVersion } from '../../../src/engine/store/tier/remote-deletion.js';
import { dropRestore, requestRestore } from '../../../src/engine/store/tier/restore.js';
import { moveKey } from '../../../src/engine/store/transfer/move-key.js';
import { unmarkIfReunited } from '../../../src/engine/store/transfer/move-marks.js';
import { moveUpload } from '../../../src/engine/store/multipart/move-upload.js';
import { movableDirectory } from '../../../src/engine/store/multipart/old-upload.js';
import { upgradeVersion } from '../../../src/engine/store/transfer/upgrade-parity.js';
import { exportVersion } from '../../../src/engine/store/transfer/version-source.js';
import { recover } from '../../../src/engine/store/commit/recovery.js';
import { BUCKET, content, leftovers, md5 } from '../../support/drives/test-set.js';
import { sourcesMatching } from '../../support/source-search.js';
import { INLINE, KEY, REF, Scene, SHARDED, signal } from './lost-lock-scene.js';
import { SYSTEM_VOLUME, withSupersededMark } from '../../../src/shared/format/index.js';

type Step = (scene: Scene) => Promise<unknown>;

interface Writer {
  readonly bucket?: Parameters<Store['makeBucket']>[1];
  readonly hasTwoPools?: boolean;
  /** The steps that run before `write`. By default, a small object is written. */
  readonly given?: readonly Step[];
  /** `given` leaves a change in the work area, which must stay there. */
  readonly hasStagedChange?: boolean;
  readonly write: Step;
  /** By default, all locks are lost when a drive stages the change, so that an earlier check is not enough. */
  readonly isLost?: (scene: Scene, lockName: string, isStaged: boolean) => boolean;
  /** The files that must not change. By default all. */
  readonly files?: RegExp;
}

const VERSIONED = { versioning: 'enabled' } as const;
const metaUser = new Map([['x-amz-meta-changed', 'yes']]);
const MARKER = { kind: 'delete-marker', versionId: 'null', modTimeNs: 1n, metaSys: new Map(), isFree: false } as const;

const always = (): boolean => true;
/** Loses only the locks whose name matches `part`. Used for writers that take a second lock, which must stay valid. */
const only = (part: string | RegExp) => (_: Scene, lockName: string) => lockName.search(part) >= 0;
const onceStaged = (part: string | RegExp) => (scene: Scene, lockName: string, isStaged: boolean) =>
  isStaged && only(part)(scene, lockName);
const BUCKET_LOCK = new RegExp(`buckets/${BUCKET}$`);

const put: Step = (scene) => scene.put();
const damaged =
  (damage: string, bytes?: Buffer): Step =>
  (scene) =>
    scene.putDamaged(damage, bytes);
const remove: Step = ({ store }) => store.delete(BUCKET, KEY, {});
const upload: Step = (scene) => scene.createUpload();
const heal: Step = (scene) => scene.heal();
const quarantine: Step = (scene) => scene.healWithQuarantine();
const transition: Step = (scene) => scene.transition();
const restore: Step = ({ context }) => requestRestore(context, REF, 1);
const record =
  (change: Parameters<Store['records']['update']>[3]): Step =>
  ({ store }) =>
    store.records.update(BUCKET, KEY, 'null', change);
const move: Step = (scene) => moveKey(scene.context, REF, scene.sets[scene.files(/d1.bucket.key/).length > 0 ? 0 : 1]!);
const losePart: Step = (scene) => Promise.resolve(scene.files(/^.d1\b.*part\.1/).forEach((path) => rmSync(path)));

const complete: Step = ({ store, uploadId }) =>
  store.completeUpload(BUCKET, KEY, uploadId, [{ number: 1, etag: md5(SHARDED) }], {
    finalize: () => ({ etag: 'e-1' }),
  });
const abort: Step = ({ store, uploadId }) => store.abortUpload(BUCKET, KEY, uploadId);
/** Only the last drive still has the upload. */
const missAbort: Step = async (scene) => {
  const { directory } = await scene.upload();
  for (const drive of scene.drives.drives.slice(0, 3)) await drive.remove(SYSTEM_VOLUME, directory);
};
const missedUpload = (scene: Scene): Parameters<typeof healMissedUpload>[1] => {
  const [path = ''] = /multipart.*(?=.xl\.meta)/.exec(scene.files(/multipart.*xl\.meta/)[0] ?? '') ?? [];
  return { set: scene.sets[0]!, volume: SYSTEM_VOLUME, path, slots: new Set([3]) };
};
const oldUpload: Step = (scene) => scene.createOldUpload();
const resume: Step = async (scene) =>
  resumedUpload(scene.context, await scene.upload(), () => Promise.resolve('unversioned'));
const convert: Step = async (scene) => movableDirectory(scene.context, await scene.upload());
const relocate: Step = async (scene) => moveUpload(scene.context, await scene.upload());

const create: Step = ({ store }) => store.makeBucket(BUCKET, {});
const removeBucket =
  (force: boolean): Step =>
  ({ store }) =>
    store.deleteBucket(BUCKET, { force });
const withoutDirectories =
  (count: number): Step =>
  (scene) =>
    scene.removeDirectories(count);
const healDirectories: Step = ({ context }) => healBucket(context, BUCKET, { isDryRun: false, remove: true });

const orphan: Step = (scene) => Promise.resolve(scene.files(/bucket.key.xl\.meta/).forEach((path) => rmSync(path)));
const reclaim: Step = async ({ context }) => {
  // A file's time can be slightly ahead of the clock.
  const options = { isDryRun: false, withOrphans: true, olderThanMs: -60_000 };
  return new Reclaim(context, options, signal).run();
};

/** The pool that has the key reports that it is full. */
const overwriteElsewhere: Step = async (scene) => {
  const full = scene.sets[scene.files(/d1.bucket.key/).length > 0 ? 0 : 1]!;
  for (const drive of full.drives) {
    const info = await drive!.info();
    vi.spyOn(drive!, 'info').mockResolvedValue({ ...info, usedBytes: info.totalBytes, freeBytes: 0 });
  }
  await scene.put();
};
const removeReplaced: Step = async ({ context, sets }) => {
  const fail = ({ reason }: { readonly reason: string }): never => {
    throw new Error(reason);
  };
  for (const set of sets) {
    const visitor = replacedCopiesHook(context, () => Promise.resolve(true))({ bucket: BUCKET, set, signal, fail });
    await visitor?.visit({ key: KEY, versions: await agreedVersions(set, BUCKET, KEY), isSame: true });
    await visitor?.end?.();
  }
};

/** The writers under test, grouped by the file in `src/engine/store` that takes the lock. */
const WRITERS: Record<string, Record<string, Writer>> = {
  'write/put.ts': {
    'an inline put': { write: put },
    'a put with shard files': { write: (scene) => scene.put(SHARDED) },
    'a put of a new version': { bucket: VERSIONED, write: put },
  },
  'write/delete.ts': {
    'a deletion': { write: remove },
    'a delete marker': { bucket: VERSIONED, write: remove },
    'a null delete marker': { bucket: { versioning: 'suspended' }, write: remove },
    'a version deletion': {
      bucket: VERSIONED,
      write: ({ store, versionId }) => store.delete(BUCKET, KEY, { versionId }),
    },
  },
  'write/update-metadata.ts': {
    'a metadata change': {
      write: ({ store }) => store.updateMetadata(BUCKET, KEY, {}, (now) => ({ ...now, metaUser })),
    },
    'a legal hold': {
      bucket: { ...VERSIONED, objectLock: true },
      write: ({ store }) => store.setLock(BUCKET, KEY, {}, { legalHold: 'ON' }),
    },
    'a replica update': {
      bucket: VERSIONED,
      write: ({ store, versionId }) =>
        store.updateReplica(BUCKET, KEY, { versionId }, { metaUser, tags: 'a=b', lock: {}, changeTimesNs: {} }),
    },
    'a restore request': { given: [put, transition], write: restore },
  },
  'multipart/write-part.ts': {
    'a part upload': { given: [upload], write: (scene) => scene.putPart(2), isLost: always },
  },
  'multipart/complete.ts': {
    'a multipart completion': { given: [put, upload], write: complete },
    'a multipart completion that still has the lock of the key': {
      given: [put, upload],
      write: complete,
      isLost: onceStaged('multipart'),
    },
  },
  'multipart/abort.ts': {
    'an abort': { given: [upload], write: abort, isLost: always },
    'an abort of a resumed upload': {
      given: [oldUpload, resume],
      write: abort,
      isLost: (scene, name) => name.endsWith(scene.uploadId),
    },
  },
  'multipart/list-uploads.ts': {
    'the expiration of an upload': {
      given: [upload],
      write: ({ store }) => store.expireUploads(-60_000),
      isLost: always,
    },
  },
  'multipart/resume.ts': { 'the resumption of an old upload': { given: [oldUpload], write: resume } },
  'multipart/old-upload.ts': {
    'the conversion of an old upload': { given: [oldUpload], write: convert },
    'the removal of a converted upload': { given: [oldUpload, resume], write: convert, isLost: always },
  },
  'multipart/move-upload.ts': {
    'the start of the move of an upload': { hasTwoPools: true, given: [upload], write: relocate, isLost: always },
    'the record of a moved upload': { hasTwoPools: true, given: [upload], write: relocate, files: /xl\.meta/ },
    'the move of an upload that another node has taken over': {
      hasTwoPools: true,
      given: [upload],
      write: relocate,
      isLost: onceStaged('/move'),
      files: /xl\.meta/,
    },
  },
  'buckets/buckets.ts': {
    'a bucket creation that replaces earlier settings': {
      given: [withoutDirectories(4)],
      write: create,
      isLost: only(BUCKET_LOCK),
    },
    'a bucket creation': { given: [removeBucket(false)], write: create, isLost: onceStaged(BUCKET_LOCK) },
    'a bucket creation that has written its settings': {
      given: [removeBucket(false)],
      write: create,
      isLost: (scene) => scene.files(/metadata\.bin/).length > 0,
      files: /^.d\d.bucket/,
    },
    'the completion of a bucket creation': {
      given: [withoutDirectories(1)],
      write: (scene) => orUndefined(create(scene), 'bucket-exists'),
      isLost: always,
    },
    'a bucket deletion': { given: [], write: removeBucket(false), isLost: always },
    'a forced bucket deletion': { write: removeBucket(true), isLost: always },
    'a change of bucket settings': {
      write: ({ store }) => store.updateBucket(BUCKET, new Map([['TaggingConfigXML', Buffer.from('<Tagging/>')]])),
      isLost: onceStaged(BUCKET_LOCK),
    },
  },
  'buckets/remove-uploads.ts': {
    "the removal of an earlier bucket's uploads": {
      given: [upload, withoutDirectories(4)],
      write: create,
      isLost: (scene, name) => BUCKET_LOCK.test(name) && scene.files(/metadata\.bin/).length === 0,
      files: /multipart/,
    },
  },
  'repair/heal-bucket.ts': {
    'a heal of a bucket': { given: [withoutDirectories(1)], write: healDirectories, isLost: always },
    "a removal of a bucket's remains": { given: [withoutDirectories(3)], write: healDirectories, isLost: always },
  },
  'heal/journal.ts': {
    'a missed bucket deletion': {
      given: [
        put,
        withoutDirectories(3),
        ({ drives }) => drives.drives[0]!.noteMissed([3], { volume: BUCKET, path: '' }),
      ],
      write: (scene) => scene.healJournal(),
      isLost: always,
      files: /bucket/,
    },
  },
  'commit/recovery.ts': {
    'the recovery of a deletion': {
      given: [put, (scene) => scene.interruptDeletion()],
      hasStagedChange: true,
      write: ({ context }) => recover(context, { abandonedMs: 0 }),
      isLost: always,
    },
  },
  'tier/journal-sweep.ts': {
    'the cleanup after an interrupted transition': {
      given: [put, (scene) => scene.interruptTransition()],
      write: (scene) => scene.sweepTierJournal(),
      isLost: only('tier-work'),
    },
  },
  'commit/key-batches.ts': {
    'a record change': { write: record((now) => (now?.kind === 'object' ? { ...now, metaUser } : undefined)) },
    'record changes that share a transaction': {
      bucket: VERSIONED,
      given: [put, put],
      write: async ({ store: { records } }) =>
        Promise.all(
          (await records.ofKey(BUCKET, KEY)).map(({ header }) =>
            records.update(BUCKET, KEY, header.versionId, (now) => now && { ...now, metaUser }),
          ),
        ),
    },
    'a record removal': { write: record(() => 'remove') },
    'a tombstone': { write: record(() => MARKER) },
  },
  'repair/heal-object.ts': {
    'a heal of inline data': { given: [damaged('-...', INLINE)], write: heal },
    'a heal of shard files': { given: [damaged('-...')], write: heal },
    'a rewrite of corrupted metadata': {
      bucket: VERSIONED,
      given: [put, damaged('x...', INLINE)],
      write: heal,
      isLost: always,
    },
    'a removal of a stale version': {
      given: [damaged('---.')],
      write: (scene) => scene.heal({ onDangling: removeStale }),
    },
    'a removal of a remnant': {
      given: [damaged('---x')],
      write: (scene) => scene.heal({ missedBy: new Set([3]) }),
      isLost: always,
    },
    'a quarantine, before the data is moved': { given: [damaged('---.')], write: quarantine, isLost: always },
    'a quarantine, after the data is moved': { given: [damaged('---.')], write: quarantine, files: /key.xl\.meta/ },
    'a quarantine of a remnant, before the data is moved': {
      given: [damaged('---x')],
      write: quarantine,
      isLost: (scene) => scene.files(/quarantine/).length > 0,
      files: /bucket.key/,
    },
    'a quarantine of a remnant, after the data is moved': {
      given: [damaged('---x')],
      write: quarantine,
      isLost: (scene) => scene.files(/quarantine.*part\.1/).length > 0,
      files: /key.xl\.meta/,
    },
  },
  'heal/quarantine.ts': {
    'a restore from quarantine': {
      given: [damaged('---.'), quarantine],
      write: async (scene) => scene.quarantine.restore((await scene.quarantine.list())[0]!.id),
    },
  },
  'multipart/heal-upload.ts': {
    'the removal of an upload that a drive missed': {
      given: [upload, missAbort],
      write: (scene) => healMissedUpload(scene.context, missedUpload(scene), () => Promise.resolve()),
      isLost: always,
    },
    'a heal of a part': {
      given: [upload, losePart],
      async write(scene) {
        const { set, directory } = await scene.upload();
        return healUpload(scene.context, set, directory, { isDryRun: false });
      },
      isLost: always,
    },
  },
  'write/import-version.ts': {
    'an import': {
      write: async ({ store }) =>
        store.importVersion({ ...exportVersion(store, BUCKET, await store.stat(BUCKET, KEY, {})), key: 'copy' }),
    },
    'a restore from a tier': { given: [put, transition, restore], write: (scene) => scene.copyFromTier(false) },
    'a recall from a tier': { given: [put, transition], write: (scene) => scene.copyFromTier(true) },
  },
  'transfer/move-key.ts': {
    'a pool move': { hasTwoPools: true, write: move },
    'a pool move of several versions': { hasTwoPools: true, bucket: VERSIONED, given: [put, put], write: move },
    'a pool move that copies without the lock': {
      hasTwoPools: true,
      given: [(scene) => scene.put(content(1_100_000))],
      write: move,
    },
  },
  'transfer/move-marks.ts': {
    'the removal of a mark after a pool move': {
      hasTwoPools: true,
      given: [put, ({ store }) => store.updateMetadata(BUCKET, KEY, {}, (current) => withSupersededMark(current))],
      write: ({ context }) => unmarkIfReunited(context, REF, ['null'], signal),
    },
  },
  'tier/transition.ts': { 'a transition': { write: transition } },
  'tier/key-work.ts': { 'a transition': { write: transition, isLost: only('tier-work') } },
  'tier/restore.ts': {
    'a removal of a restore': {
      given: [put, transition, restore],
      write: ({ context }) => dropRestore(context, REF, 'ongoing'),
    },
  },
  'tier/remote-deletion.ts': {
    'a removal of a free version': {
      given: [put, transition, remove],
      write: async ({ context }) =>
        removeFreeVersion(context, REF, (await RemoteReferences.read(context, REF, signal)).freeVersions[0]!),
    },
  },
  'space/reclaim.ts': {
    'a quarantine of orphaned data': { given: [(scene) => scene.put(SHARDED), orphan], write: reclaim, isLost: always },
  },
  'repair/quarantine-orphans.ts': {
    'a restore of orphaned data': {
      given: [(scene) => scene.put(SHARDED), orphan, reclaim],
      write: async ({ store: { healing } }) => healing.quarantine.restore((await healing.quarantine.list())[0]!.id),
      isLost: always,
    },
  },
  'transfer/upgrade-parity.ts': {
    'a parity upgrade': {
      given: [({ sets }) => Promise.resolve(Object.assign(sets[0]!, { defaultParity: 1 })), put],
      write: ({ context, sets }) =>
        upgradeVersion(context, { ref: REF, set: { ...sets[0]!, defaultParity: 2 } }, 'null', {}),
      isLost: only(`${BUCKET}/${KEY}`),
      files: /bucket.key/,
    },
  },
  'pools/replaced-copies.ts': {
    'the removal of a copy that an overwrite in another pool replaced': {
      hasTwoPools: true,
      given: [put, overwriteElsewhere],
      write: removeReplaced,
    },
  },
  'pools/resize.ts': {
    'the start of a resize': {
      hasTwoPools: true,
      given: [
        ({ context }) =>
          Promise.resolve(Object.assign(context.deployment.pools[1]!, { isAdded: true, commandLine: 'new' })),
      ],
      write: async ({ store }) =>
        (await store.pools.moves()).startResize(
          { target: 'added', nodeOf: () => '', allowsLowerTolerance: true },
          'root',
        ),
      isLost: only('resize.lock'),
      files: /pool\.bin/,
    },
  },
  'pools/pool-list.ts': {
    'the record of the pools at startup': {
      hasTwoPools: true,
      write: ({ context }) => rememberPools(context),
      isLost: onceStaged('.lock'),
    },
    'a pool list update': {
      write: ({ context }) => updatePoolList(context, 'every', (pools) => pools),
      isLost: onceStaged('.lock'),
    },
    'a rebalance update': {
      write: ({ context }) => updateRebalance(context, () => ({ id: 'id', stoppedNs: 0n, freeGoal: 0.5, pools: [] })),
      isLost: onceStaged('.lock'),
    },
  },
};

/** The source files that take a lock only to read, or to wait for its holder. */
const READERS = ['losses/lost-documents.ts', 'repair/diagnosis.ts', 'multipart/list-parts.ts'];

it('the writers in this test include every source file that takes a lock', () => {
  const files = sourcesMatching('src/engine/store', /\bwith(?:Work)?Lock\(\s*(?:[\w.]*context|underLock|locking|\{)/);
  expect(files).toEqual([...Object.keys(WRITERS), ...READERS].sort());
});

describe.each(Object.entries(WRITERS))('in %s', (_file, writers) => {
  it.each(Object.entries(writers))('%s commits nothing after losing its lock', async (_name, writer) => {
    const { bucket = {}, given = [put], write, isLost = onceStaged(''), files = /./ } = writer;
    await using scene = new Scene(writer.hasTwoPools);
    await scene.store.makeBucket(BUCKET, bucket);
    for (const step of given) await step(scene).then(() => scene.idle());
    const before = await scene.snapshot(files);
    const staged = writer.hasStagedChange === true ? leftovers(scene.drives) : [];

    const stagings = scene.drives.drives.map((drive) => vi.spyOn(drive, 'stage'));
    scene.isLost = (name) =>
      isLost(
        scene,
        name,
        stagings.some(({ mock }) => mock.calls.length > 0),
      );
    const outcome = await write(scene).catch((error: unknown) => error);
    expect(inspect([outcome, scene.warnings], { depth: 5 })).toContain('the lock was lost');
    expect(await scene.snapshot(files)).toEqual(before);
    await expect.poll(() => leftovers(scene.drives)).toEqual(staged);

    scene.isLost = () => false;
    await write(scene);
    expect(await scene.snapshot(files)).not.toEqual(before);
  });
});

describe('a bucket deletion that loses its lock midway', () => {
  /** The lock is lost once `count` drives have deleted the bucket. */
  async function deleteBucket(scene: Scene, count: number): Promise<void> {
    await scene.store.makeBucket(BUCKET, VERSIONED);
    await scene.createUpload();
    scene.isLost = () => scene.drives.paths.filter((path) => !existsSync(join(path, BUCKET))).length >= count;
    await scene.store.deleteBucket(BUCKET, { force: false });
  }

  it('keeps the bucket in every erasure set', async () => {
    await using scene = new Scene(true);
    await expect(deleteBucket(scene, 2)).rejects.toThrow('the lock was lost');
    expect(scene.drives.paths.filter((path) => existsSync(join(path, BUCKET)))).toHaveLength(4);
  });

  it('does not restore a bucket that another node has deleted meanwhile', async () => {
    await using scene = new Scene(true);
    await scene.store.makeBucket(BUCKET, {});
    const directories = scene.drives.paths.map((path) => join(path, BUCKET));
    scene.isLost = () => {
      if (directories.every(existsSync)) return false;
      for (const directory of directories) rmSync(directory, { recursive: true, force: true });
      return true;
    };
    await expect(removeBucket(false)(scene)).rejects.toMatchObject({ code: 'bucket-not-found' });
    expect(directories.filter(existsSync)).toEqual([]);
  });

  it("leaves the bucket's settings and uploads on the drives, and the next creation of that bucket removes them", async () => {
    await using scene = new Scene();
    await deleteBucket(scene, 4);
    expect(await scene.store.listBuckets()).toEqual([]);
    await expect(scene.store.bucketSettings(BUCKET)).rejects.toMatchObject({ code: 'bucket-not-found' });
    expect(scene.files(/(metadata\.bin|multipart).*xl\.meta/)).toHaveLength(8);

    scene.isLost = () => false;
    await create(scene);
    expect(await scene.store.bucketSettings(BUCKET)).toMatchObject({ versioning: 'unversioned' });
    expect(scene.files(/multipart/)).toEqual([]);
  });
});

it('a writer that resumes after its commit does not cache bucket settings that another node has replaced', async () => {
  await using scene = new Scene();
  const slow = createStore({ ...scene.context, announceBucket: () => Promise.resolve() });
  const other = createStore({
    ...scene.context,
    announceBucket: (bucket) => Promise.resolve(slow.forgetBucket(bucket)),
  });
  await slow.makeBucket(BUCKET, {});
  await slow.idle();
  const resumed = new EventEmitter();
  for (const drive of scene.drives.drives) {
    const commit = drive.commit.bind(drive);
    vi.spyOn(drive, 'commit').mockImplementationOnce(async (...call) => {
      await commit(...call);
      await once(resumed, 'resume');
    });
  }
  const tagging = slow.updateBucket(BUCKET, new Map([['TaggingConfigXML', Buffer.from('<Tagging/>')]]));
  await expect.poll(() => resumed.listenerCount('resume')).toBe(4);
  await other.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled)]]));
  resumed.emit('resume');
  await tagging;
  expect(await slow.bucketSettings(BUCKET)).toMatchObject(VERSIONED);
  await Promise.all([slow.idle(), other.idle()]);
});
