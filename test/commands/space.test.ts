// @module-tag long
import { randomUUID } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { age, found, plant, rowOf, SpaceScene, type Counted } from '../support/drives/space-scene.js';
import { wipe } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { sampled } from '../support/soak.js';
import { until } from '../support/wait.js';

describe.each(sampled([1], [2, 3, 4, 5, 6]))('cluster space, seed %i', (seed) => {
  let root: string;
  let drives: string[];
  let scene: SpaceScene;
  let server: RunningServer;
  const start = async (readOnly = false): Promise<void> => {
    server = await startServer({ drives, accessKey: ACCESS_KEY, secretKey: SECRET_KEY, readOnly });
    scene.connect(server);
  };
  const on = (path: string): string[] => drives.map((drive) => join(drive, path));
  const EMPTY_UPLOAD = `.minio.sys/multipart/${'e'.repeat(64)}`;

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'mts-space-'));
    drives = [1, 2, 3, 4].map((number) => join(root, `d${number}`));
    scene = new SpaceScene(drives, seed);
    await start();
    await scene.write(30);
    await scene.expectIntact(2);
    await server.close();
    scene.litter();
    for (const file of ['notes.txt', 'plain/a/notes.txt']) plant(drives, file);
  });

  afterAll(async () => {
    await server.close();
    wipe(root);
  });

  function expectRows(counted: Counted): void {
    const { current, noncurrent } = scene.bytes;
    expect(counted).toMatchObject({ drives: 4, fileSystems: 1 });
    expect(counted.categories.slice(0, 3).map(({ bytes }) => bytes)).toEqual([
      current,
      noncurrent,
      current + noncurrent,
    ]);
    expect(rowOf(counted, 'orphaned')).toEqual(found(...scene.orphans));
    expect(rowOf(counted, 'foreign')).toEqual(found(root, '-name', 'notes.txt'));
    expect(rowOf(counted, 'caches')).toEqual(found(...on('.minio.sys/buckets/plain/.metacache')));
    expect(rowOf(counted, 'leftovers')).toEqual(
      found(root, '(', '-path', '*/tmp-old/*', '-o', '-path', `*/${EMPTY_UPLOAD}`, ')'),
    );
    expect(rowOf(counted, 'uploads')).toEqual(found(root, '-path', '*/multipart/*', '!', '-path', `*/${EMPTY_UPLOAD}`));
    expect(counted.buckets).toHaveLength(2);
    for (const bucket of counted.buckets) expect(bucket).toMatchObject(found(...on(bucket.bucket), '-mindepth', '1'));
  }

  it('accounts for every block and inode when it reads the drives directly, and counts a drive that is given twice only once', async () => {
    const counted = await scene.counted([join(root, 'd{1...4}'), `${drives[0]}/`]);
    expectRows(counted);
    const { bytes, inodes } = rowOf(counted, 'remainder');
    expect({ bytes: counted.used.bytes - bytes, inodes: counted.used.inodes - inodes }).toEqual(
      found(...drives, '-mindepth', '1'),
    );
    expect((await scene.mts('cluster', 'space', root)).stderr).toContain('neither an alias nor a drive');
    expect((await scene.mts('cluster', 'space', '--reclaim', ...drives)).stderr).toContain('needs one alias');
  });

  it('reclaims nothing through a read-only server', async () => {
    await start(true);
    const before = found(root);
    expect((await scene.reclaim('--yes', '--older-than', '0s')).failures.examples.join()).toContain('read-only');
    expect(found(root)).toEqual(before);
    await server.close();
  });

  it("reports the expected figures from a running server's scanner too, with bars and the command that reclaims orphaned data", async () => {
    const sinceMs = Date.now();
    await start();
    expectRows(await scene.counted(['srv'], sinceMs));
    const { stdout } = await scene.mts('cluster', 'space', 'srv');
    expect(stdout).toMatch(
      /ago, on 4 of 4 drives[^]*Parity .*[█░]{20}[^]*Orphaned data +mts cluster space --reclaim srv/,
    );
    expect((await scene.mts('admin', 'prometheus', 'metrics', 'srv')).stdout).toMatch(
      new RegExp(`mts_space_used_inodes{category="orphaned".*} ${found(...scene.orphans).inodes}\n`),
    );
  });

  it('keeps recent files, and changes nothing without confirmation', async () => {
    const none = { inodes: 0 };
    expect(await scene.reclaim('--yes')).toMatchObject({ leftovers: none, caches: none, orphaned: none });
    const litter = [
      ...scene.orphans,
      ...['tmp-old', 'multipart', 'buckets/plain'].flatMap((path) => on(`.minio.sys/${path}`)),
    ];
    age(litter);
    const before = found(...litter);
    expect((await scene.reclaim('--dry-run', '--yes')).orphaned).toEqual(found(...scene.orphans));
    expect(await scene.mts('cluster', 'space', '--reclaim', 'srv')).toMatchObject({ code: 1 });
    expect(found(...litter)).toEqual(before);
  });

  it('reclaims under concurrent uploads, follows no link, and restores orphaned data from the quarantine', async () => {
    const before = found(...scene.orphans);
    plant([root], 'elsewhere/.metacache/file');
    for (const link of ['tmp-old/link', 'buckets/history/.metacache'])
      symlinkSync(join(root, 'elsewhere'), join(drives[0]!, '.minio.sys', link));
    const { failures } = await scene.underUploads(() => scene.reclaim('--yes', '--older-than', '0s'));
    expect(failures.examples).toEqual([]);
    // An orphan stays while a write of its key is unfinished.
    await scene.reclaim('--yes');
    await scene.expectIntact();
    expect([...scene.orphans, ...on(EMPTY_UPLOAD), ...on('history/deleted')].filter(existsSync)).toEqual([]);
    expect(found(...on('.minio.sys/tmp-old'), '-mindepth', '1').inodes).toBe(0);
    expect([join(root, 'elsewhere/.metacache/file'), ...on('plain/a/notes.txt')].every(existsSync)).toBe(true);

    const ids = (await scene.mts('admin', 'quarantine', 'list', '--json', 'srv')).objects.map(({ id }) => String(id));
    expect(ids).toHaveLength(4);
    expect(await scene.mts('admin', 'quarantine', 'restore', 'srv', ...ids)).toMatchObject({ code: 0 });
    expect(found(...scene.orphans)).toEqual(before);
  });

  it('keeps the data of a key whose metadata is unreadable, missing or outdated on a drive', async () => {
    const metaOf = (key: string): string => join(drives[0]!, 'plain', key, 'xl.meta');
    const keys = ['corrupt', 'missing', 'outdated'];
    for (const key of keys) await scene.put('plain', key, 300_000);
    await until(() => existsSync(metaOf('outdated')));
    const earlier = readFileSync(metaOf('outdated'));
    await scene.put('plain', 'outdated', 300_000);
    await server.close();
    const sinceMs = Date.now();
    await start();
    await scene.counted(['srv'], sinceMs);
    writeFileSync(metaOf('corrupt'), 'damaged');
    wipe(metaOf('missing'));
    writeFileSync(metaOf('outdated'), earlier);
    for (const key of keys) plant(drives, `plain/${key}/${randomUUID()}/part.1`);
    const directories = keys.flatMap((key) => on(`plain/${key}`));
    age(directories);
    const before = found(...directories);
    const reasons = (await scene.reclaim('--yes')).kept.examples.map(({ reason }) => reason).join();
    for (const reason of ['is unreadable', 'a version uses it', 'disagree']) expect(reasons).toContain(reason);
    expect(found(...directories)).toEqual(before);
  });

  it('reclaims nothing in a set with an offline drive', async () => {
    const files = [`plain/parent/${randomUUID()}/part.1`, '.minio.sys/tmp-old/old/file'];
    for (const file of files) plant(drives, file);
    age(files.flatMap((file) => on(dirname(file))));
    renameSync(drives[3]!, join(root, 'unmounted'));
    // Otherwise the server would create the directory again, and might rebuild the drive before the command runs.
    writeFileSync(drives[3]!, '');
    expect((await scene.reclaim('--yes')).failures.examples.join()).toContain(drives[3]);
    expect(files.flatMap(on).filter(existsSync)).toHaveLength(6);
  });
});
