/** Which files a drive counts in which category, and which of them it removes or quarantines. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { Drive, Measured } from '../../../src/engine/drive/index.js';
import { addTally, type SpaceTally } from '../../../src/shared/space/index.js';
import { change, putOf, putWithParts, walkAll } from '../../support/contracts/drive-samples.js';
import { FreshDeployment } from '../../support/drives/deployment.js';
import { age, found, plant } from '../../support/drives/space-scene.js';

const HOUR_MS = 3_600_000;
const UUID = '6a2b1c3d-0000-4000-8000-00000000000a';
const UPLOADS = `multipart/${'e'.repeat(64)}`;
let fresh: FreshDeployment;
let drive: Drive;
const at = (...names: string[]): string => join(fresh.paths[0]!, ...names);
const create = (...files: string[]): void => files.forEach((file) => plant(fresh.paths, file));

beforeEach(async () => {
  fresh = new FreshDeployment(1);
  drive = fresh.drives[0]!;
  await drive.makeVolume('bucket');
});
afterEach(() => fresh[Symbol.asyncDispose]());

const inodesOf = (tally: SpaceTally): Record<string, number> =>
  Object.fromEntries(Object.entries(tally).map(([kind, { inodes }]) => [kind, inodes]));

async function sweep(options: Parameters<Drive['sweep']>[0]): Promise<SpaceTally> {
  const tally: SpaceTally = {};
  for await (const step of drive.sweep(options)) addTally(tally, step.tally);
  return tally;
}

describe('a scan of a drive for reclaimable space (sweep)', () => {
  const measure = async (): Promise<Record<string, number>> =>
    inodesOf(await sweep({ kind: 'measure', except: ['bucket'] }));
  const remove = async (path: string, kind: 'remove' | 'preview' = 'remove'): Promise<Record<string, number>> =>
    inodesOf(await sweep({ kind, path, olderThanMs: HOUR_MS }));

  it.each([
    ['tmp-old/file', 'leftovers', true],
    ['tmp/.trash/file', 'leftovers', true],
    ['buckets/bucket/.metacache/file', 'caches', true],
    ['buckets/.usage-cache.bin.bkp/xl.meta', 'caches', true],
    ['tmp/file', 'temporary', false],
    [`${UPLOADS}/upload/xl.meta`, 'uploads', false],
    [`${UPLOADS}/file`, 'uploads', false],
    ['mts/quarantine/entry/about.json', 'quarantine', false],
    ['buckets/bucket/.metadata.bin/xl.meta', 'system', false],
    ['config/tmp-old/file', 'system', false],
  ])(
    'assigns each file in .minio.sys to a category, and removes only leftovers and caches: %s',
    async (path, kind, isRemoved) => {
      create(`.minio.sys/${path}`);
      const withFile = await sweep({ kind: 'measure', except: [] });
      age([at('.minio.sys')]);
      const [top = ''] = path.split('/');
      const preview = await remove(top, 'preview');
      expect(existsSync(at('.minio.sys', path))).toBe(true);
      expect(await remove(top)).toEqual(preview);
      expect([existsSync(at('.minio.sys', path)), Object.keys(preview)]).toEqual(
        isRemoved ? [false, [kind]] : [true, []],
      );
      expect(withFile[kind as keyof SpaceTally]?.bytes).toBeGreaterThanOrEqual(5000);
    },
  );

  it('does not count a nested drive as foreign files', async () => {
    create('.mts/.minio.sys/format.json');
    expect(await measure()).not.toHaveProperty('foreign');
  });

  it('does not mistake an object named .minio.sys/format.json for a nested drive', async () => {
    create('other/.minio.sys/format.json/xl.meta');
    expect(await measure()).toHaveProperty('foreign');
  });

  it("measures files outside the buckets as foreign, splits a file's size among its hard links, and does not count lost+found as foreign", async () => {
    create('bucket/key/xl.meta', 'lost+found/file', 'other/file', 'notes.txt');
    linkSync(at('notes.txt'), at('other/link'));
    symlinkSync(at('bucket'), at('symlink'));
    mkdirSync(at('.minio.sys', UPLOADS, 'upload'), { recursive: true });
    expect(await measure()).toMatchObject({ overhead: 1, foreign: 4, leftovers: 2 });
    expect((await sweep({ kind: 'measure', except: ['bucket'] })).foreign?.bytes).toBe(
      found(at('other'), at('symlink')).bytes,
    );
  });

  it('keeps a recent temporary file and its directory, and removes a directory that has only old files even if the directory itself is recent', async () => {
    create('.minio.sys/tmp-old/mixed/old', '.minio.sys/tmp-old/mixed/new', '.minio.sys/tmp-old/touched/old');
    age([at('.minio.sys/tmp-old/mixed/old'), at('.minio.sys/tmp-old/touched/old')]);
    for (const kind of ['preview', 'remove'] as const)
      expect(await remove('tmp-old', kind)).toEqual({ leftovers: 3, recent: 1 });
    expect(readdirSync(at('.minio.sys/tmp-old'), { recursive: true }).sort()).toEqual(['mixed', 'mixed/new']);
  });

  it('removes the empty directory of an upload only once it is old', async () => {
    mkdirSync(at('.minio.sys', UPLOADS, 'upload'), { recursive: true });
    expect(await remove('multipart')).toEqual({ recent: 1 });
    age([at('.minio.sys/multipart')]);
    expect(await remove('multipart')).toEqual({ leftovers: 2 });
    expect(readdirSync(at('.minio.sys/multipart'))).toEqual([]);
  });

  it('removes nothing behind a symbolic link or outside the system directory', async () => {
    create('bucket/.trash/file');
    age([at('bucket')]);
    rmSync(at('.minio.sys/tmp'), { recursive: true });
    symlinkSync(at('bucket'), at('.minio.sys/tmp'));
    expect(await remove('tmp/.trash')).toEqual({});
    await expect(remove('tmp-old/../../bucket')).rejects.toMatchObject({ code: 'file-name-invalid' });
    expect(existsSync(at('bucket/.trash/file'))).toBe(true);
  });

  it('does not count a missing path as unreadable', async () => {
    expect(await remove('buckets/missing/.metacache')).toEqual({});
    create('.minio.sys/buckets/file');
    expect(await remove('buckets/file/.metacache')).toEqual({});
  });

  it('counts a path that it cannot read, and keeps the directories above it', async () => {
    execFileSync('mkdir', ['-p', at('.minio.sys/tmp-old', ...Array<string>(17).fill('x'.repeat(250)))]);
    try {
      expect(await remove('tmp-old')).toEqual({ unreadable: 1 });
    } finally {
      execFileSync('rm', ['-r', at('.minio.sys/tmp-old')]);
    }
  });

  it('neither counts nor removes the files of another file system', { tags: ['system'] }, async () => {
    const mounts = [at('.minio.sys/tmp-old/mount'), at('bucket/mount')];
    for (const path of mounts) {
      mkdirSync(path, { recursive: true });
      execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path]);
    }
    try {
      create('.minio.sys/tmp-old/mount/file');
      age(mounts);
      expect([await remove('tmp-old'), await remove('tmp-old/mount/file'), (await measure())['leftovers']]).toEqual([
        {},
        {},
        undefined,
      ]);
      const tally: SpaceTally = {};
      await walkAll(drive, 'bucket', { measureAfter: '', onMeasured: (report) => addTally(tally, report.tally) });
      expect([tally, readdirSync(mounts[0]!)]).toEqual([{}, ['file']]);
    } finally {
      execFileSync('umount', mounts);
    }
  });

  it("processes a large directory in several steps, and reports the file system's totals in the last step", async () => {
    for (let index = 0; index < 3000; index++) plant(fresh.paths, `.minio.sys/tmp-old/${randomUUID()}`, 0);
    const steps = [];
    for await (const step of drive.sweep({ kind: 'measure', except: [] })) steps.push(step);
    expect(steps.reduce((sum, { tally }) => sum + (tally.leftovers?.inodes ?? 0), 0)).toBe(3000);
    expect(steps.findIndex(({ fileSystem }) => fileSystem !== undefined)).toBe(steps.length - 1);
    expect(steps.at(-1)?.fileSystem?.inodes).toBeGreaterThanOrEqual(0);
  });
});

it('a scan for reclaimable space removes and moves nothing once another drive is mounted at the path of its drive', async () => {
  const formatAs = (id: string): void =>
    writeFileSync(
      at('.minio.sys/format.json'),
      JSON.stringify({ version: '1', format: 'xl', id: 'd', xl: { version: '3', this: id, sets: [[id]] } }),
    );
  const [leftover, orphan] = ['.minio.sys/tmp-old/file', { path: 'key', dataDir: UUID }];
  create(leftover, `.minio.sys/mts/quarantine/entry/${UUID}/part.1`);
  formatAs(UUID);
  drive.attach(UUID);
  await drive.listVolumes();
  rmSync(at('.minio.sys/format.json'));
  formatAs(randomUUID());
  const foreign = { code: 'drive-foreign' };
  await expect(
    drive.handleOrphan('bucket', orphan, { kind: 'restore', entry: 'mts/quarantine/entry' }),
  ).rejects.toMatchObject(foreign);
  await expect(sweep({ kind: 'remove', path: 'tmp-old', olderThanMs: -HOUR_MS })).rejects.toMatchObject(foreign);
  expect([existsSync(at(leftover)), readdirSync(at('bucket'))]).toEqual([true, []]);
});

describe('a walk of a bucket that measures its disk usage', () => {
  async function measured(measureAfter = '') {
    const [tally, orphans] = [{} as SpaceTally, [] as string[]];
    const onMeasured = (report: Measured): void => {
      addTally(tally, report.tally);
      orphans.push(...report.orphans.map(({ path, dataDir }) => `${path}/${dataDir}`));
    };
    const entries = await walkAll(drive, 'bucket', { detail: 'records', measureAfter, onMeasured });
    return { tally, orphans, entries };
  }
  const version = (): { versionId: string } => ({ versionId: randomUUID() });

  it.each<[string, () => unknown, Record<string, number>, string[]?]>([
    ['an inline object', () => change(drive, 'bucket', 'key', putOf({}, 'text')), { objects: 2 }],
    [
      'two versions that share their data',
      async () => {
        const dataDir = await putWithParts(drive, 'bucket', 'key', 'text', version());
        await change(drive, 'bucket', 'key', putOf({ ...version(), dataDir }));
      },
      { objects: 4 },
    ],
    [
      'many versions',
      async () => {
        for (let index = 0; index < 9; index++) await putWithParts(drive, 'bucket', 'key', 'text', version());
      },
      { objects: 20 },
    ],
    [
      'an object whose part is missing',
      async () => rmSync(at('bucket/key', await putWithParts(drive, 'bucket', 'key', 'text'), 'part.1')),
      { objects: 3 },
    ],
    [
      'an object with a key below it',
      () => putWithParts(drive, 'bucket', 'key', 'text').then(() => putWithParts(drive, 'bucket', 'key/child', 'text')),
      { objects: 8 },
    ],
    [
      'an unused data dir of an object',
      () => putWithParts(drive, 'bucket', 'key', 'text').then(() => create(`bucket/key/${UUID}/part.1`)),
      { objects: 4, orphaned: 2 },
      [`key/${UUID}`],
    ],
    [
      'an unused data dir in the place of a missing one',
      async () => {
        rmSync(at('bucket/key', await putWithParts(drive, 'bucket', 'key', 'text')), { recursive: true });
        create(`bucket/key/${UUID}/part.1`);
      },
      { objects: 2, orphaned: 2 },
      [`key/${UUID}`],
    ],
    [
      'a data dir without metadata',
      () => create(`bucket/key/${UUID}/part.1`),
      { objects: 1, orphaned: 2 },
      [`key/${UUID}`],
    ],
    [
      'a data dir beside unreadable metadata',
      () => create('bucket/key/xl.meta', `bucket/key/${UUID}/part.1`),
      { objects: 4 },
    ],
    ['parts in a directory that is no data dir', () => create('bucket/key/data/part.1'), { objects: 3 }],
    [
      'a key that is named like a data dir',
      () => change(drive, 'bucket', `key/${UUID}`, putOf({}, 'text')),
      { objects: 3 },
    ],
    [
      'an empty directory with such a name',
      () => mkdirSync(at('bucket/key', UUID), { recursive: true }),
      { objects: 2 },
    ],
    ['a foreign file', () => create(`bucket/key/${UUID}/notes.txt`), { objects: 2, foreign: 1 }],
  ])(
    'assigns every byte in a bucket to objects, orphaned data or foreign files: %s',
    async (_, prepare, inodes, expected = []) => {
      await prepare();
      const { tally, orphans, entries } = await measured();
      expect([inodesOf(tally), orphans]).toEqual([inodes, expected]);
      expect(Object.values(tally).reduce((sum, { bytes }) => sum + bytes, 0)).toBe(
        found(at('bucket'), '-mindepth', '1').bytes,
      );
      expect(entries).toEqual(await walkAll(drive, 'bucket', { detail: 'records' }));
      expect(await measured('z')).toEqual({ tally: {}, orphans: [], entries });
    },
  );

  it('reports no orphan directly in a bucket, where no key can own it', async () => {
    create(`bucket/${UUID}/part.1`);
    expect((await measured()).orphans).toEqual([]);
  });

  it('counts each file once if it is resumed after any of its progress reports', async () => {
    for (let index = 0; index < 40; index++)
      for (let part = 1; part <= 30; part++) plant(fresh.paths, `bucket/key-${index}/${UUID}/part.${part}`, 0);
    for (let index = 0; index < 40; index++) await change(drive, 'bucket', `key-${index}`, putOf({}, 'text'));
    const reports: Measured[] = [];
    await walkAll(drive, 'bucket', { detail: 'records', measureAfter: '', onMeasured: (one) => reports.push(one) });
    const before: SpaceTally = {};
    for (const { tally, through } of reports) {
      addTally(before, tally);
      const rest = (await measured(through)).tally;
      addTally(rest, before);
      expect(inodesOf(rest), through).toEqual({ objects: 80, orphaned: 40 * 31 });
    }
  });
});

describe('an orphaned data directory, which no object version refers to,', () => {
  const entry = 'mts/quarantine/entry';
  const QUARANTINE = { kind: 'quarantine', entry, recordName: 'about.json', record: '{}' } as const;
  const [DATA, KEPT] = [`bucket/a/key/${UUID}`, `.minio.sys/${entry}/${UUID}`];
  const handle = (action: Parameters<Drive['handleOrphan']>[2], dataDir = UUID): ReturnType<Drive['handleOrphan']> =>
    drive.handleOrphan('bucket', { path: 'a/key', dataDir }, action);

  it('is as old as its newest file, and has no size on a drive that lacks it', async () => {
    expect(await handle({ kind: 'check' })).toMatchObject({ bytes: 0, inodes: 0 });
    create(`${DATA}/part.1`, `${DATA}/part.2`);
    age([at(DATA)]);
    const { ageMs, ...use } = await handle({ kind: 'check' });
    expect([ageMs > HOUR_MS, use]).toEqual([true, found(at(DATA))]);
    create(`${DATA}/part.2`);
    expect((await handle({ kind: 'check' })).ageMs).toBeLessThan(HOUR_MS);
  });

  it('is moved to the quarantine with a record, leaves no empty parent directories, and can be restored', async () => {
    create(`${DATA}/part.1`, `.minio.sys/${entry}/about.json`);
    expect(await handle(QUARANTINE)).not.toHaveProperty('obstacle');
    expect([readdirSync(at('bucket')), readdirSync(at(KEPT))]).toEqual([[], ['part.1']]);
    expect(readFileSync(at('.minio.sys', entry, 'about.json'), 'utf8')).toBe('{}');
    for (let attempt = 0; attempt < 2; attempt++)
      expect(await handle({ kind: 'restore', entry })).not.toHaveProperty('obstacle');
    expect([readdirSync(at(DATA)), existsSync(at(KEPT))]).toEqual([['part.1'], false]);
  });

  it.each([
    ['the metadata of its key is unreadable', [`${DATA}/part.1`, 'bucket/a/key/xl.meta']],
    ['the metadata of its key is unreadable', [`${DATA}/part.1`, 'bucket/a/key/xl.json']],
    ['it is not a directory of part files', [`${DATA}/part.1`, `${DATA}/notes.txt`]],
    ['it is not a directory of part files', [`${DATA}/part.1/xl.meta`]],
    ['it is not a directory of part files', [DATA]],
  ])('is not quarantined if %s: %j', async (obstacle, files) => {
    create(...files);
    for (const action of [{ kind: 'check' } as const, QUARANTINE])
      expect(await handle(action)).toMatchObject({ obstacle });
    expect([files.every((file) => existsSync(at(file))), existsSync(at('.minio.sys', entry))]).toEqual([true, false]);
  });

  it('is neither quarantined nor restored if that would overwrite an existing directory', async () => {
    create(`${DATA}/part.1`, `${KEPT}/part.2`);
    expect((await handle(QUARANTINE)).obstacle).toContain('the quarantine already has');
    expect((await handle({ kind: 'restore', entry })).obstacle).toContain('exists again');
    expect([readdirSync(at(DATA)), readdirSync(at(KEPT))]).toEqual([['part.1'], ['part.2']]);
  });

  it('is not restored into a bucket that was deleted', async () => {
    create(`${KEPT}/part.1`);
    await drive.deleteVolume('bucket', { force: true });
    expect((await handle({ kind: 'restore', entry })).obstacle).toBe('its bucket does not exist');
    expect([existsSync(at('bucket')), existsSync(at(KEPT))]).toEqual([false, true]);
  });

  it('is quarantined only if its name is a UUID, and the error of a failed move contains its path', async () => {
    create('bucket/a/key/child/part.1');
    await expect(handle(QUARANTINE, 'child')).rejects.toMatchObject({ code: 'file-name-invalid' });
    await expect(handle(QUARANTINE)).rejects.toThrow(`quarantine ${DATA}`);
    expect(existsSync(at('.minio.sys', entry))).toBe(false);
  });
});
