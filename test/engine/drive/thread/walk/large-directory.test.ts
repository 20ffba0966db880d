// @module-tag long
/** Walks of a directory with more entries than are read in one call, which the test changes as another program would. */
import { randomUUID } from 'node:crypto';
import fs, { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';

import { compareKeys, keyAfter } from '../../../../../src/shared/base/index.js';
import type { WalkOptions } from '../../../../../src/engine/drive/index.js';
import { Removals } from '../../../../../src/engine/drive/thread/files/removals.js';
import { DriveRoot } from '../../../../../src/engine/drive/thread/files/root.js';
import { drainEvents } from '../../../../../src/engine/drive/thread/walk/directory-watch.js';
import { DirectoryCache } from '../../../../../src/engine/drive/thread/walk/directory-cache.js';
import { Walk } from '../../../../../src/engine/drive/thread/walk/walk.js';
import { Walks } from '../../../../../src/engine/drive/thread/walk/walks.js';
import { serializeXlMeta } from '../../../../../src/shared/format/index.js';
import { putOf } from '../../../../support/contracts/drive-samples.js';

const META = serializeXlMeta({ versions: [putOf().entry], inline: new Map() });
const OPTIONS = { prefix: 'big/', from: '', recursive: true, detail: 'headers', expected: 1000 } as const;
const keyOf = (index: number): string => `big/k${String(index).padStart(4, '0')}${'x'.repeat(40)}`;

describe('a large directory', () => {
  const root = mkdtempSync(join(tmpdir(), 'mts-large-'));
  const big = join(root, 'bucket/big');
  const keys = new Set<string>();
  let walks: Walks;
  let lastId = 0;
  /** How often the directory was read. */
  let reads = 0;

  const folderOf = (key: string): string => join(root, 'bucket', key.replace(/\/$/, '__XLDIR__'));
  const put = (key: string): void => {
    mkdirSync(folderOf(key), { recursive: true });
    writeFileSync(join(folderOf(key), 'xl.meta'), META);
    keys.add(key);
  };
  const remove = (key: string): void => {
    rmSync(folderOf(key), { recursive: true });
    keys.delete(key);
  };
  const expected = (from = '', prefix = 'big/'): string[] =>
    [...keys].filter((key) => key.startsWith(prefix) && compareKeys(key, from) >= 0).sort(compareKeys);
  const list = async (options: Partial<WalkOptions> = {}, limit = Infinity): Promise<string[]> => {
    const id = ++lastId;
    const found: string[] = [];
    for (let batch = await walks.open(id, 'bucket', { ...OPTIONS, ...options }); ; batch = await walks.next(id)) {
      if (batch.sizes.length > 0) found.push(...batch.keys.split('\0'));
      if (batch.isLast || found.length >= limit) break;
    }
    walks.close(id);
    return found.slice(0, limit);
  };
  const expectReads = (count: number): void => {
    if (process.platform === 'linux') expect(reads).toBe(count);
  };

  beforeAll(() => {
    mkdirSync(join(root, '.minio.sys'));
    for (let index = 0; index < 2200; index++) put(keyOf(index));
  });
  beforeEach(() => {
    walks = new Walks(new DriveRoot(root));
    reads = 0;
    const { opendirSync, readdirSync } = fs;
    vi.spyOn(fs, 'opendirSync').mockImplementation((path, options) => {
      if (path === big) reads++;
      return opendirSync(path, options);
    });
    vi.spyOn(fs, 'readdirSync').mockImplementation(((path: string, options: never) => {
      if (path === big) throw new Error('the large directory was read in one call');
      return readdirSync(path, options);
    }) as never);
    syncBuiltinESMExports();
  });
  afterEach(() => {
    walks.closeAll();
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  it('is read once, and each listing has the changes made just before it', async () => {
    expect(await list()).toEqual(expected());
    for (let round = 0; round < 30; round++) {
      const from = keyOf(round * 70);
      put(`${from}-new`);
      remove(keyOf(round * 70 + 1));
      remove(keyOf(round * 70 + 2));
      put(keyOf(round * 70 + 2));
      expect(await list({ from }, 5)).toEqual(expected(from).slice(0, 5));
    }
    expect(await list()).toEqual(expected());
    expectReads(1);
  });

  it('lets the event loop run between batches, however soon the next one is requested', async () => {
    let turns = 0;
    let batches = 0;
    for (let { isLast } = await walks.open(0, 'bucket', OPTIONS); !isLast; batches++) {
      setImmediate(() => turns++);
      ({ isLast } = await walks.next(0));
    }
    expect(batches).toBeGreaterThan(1);
    expect(turns).toBe(batches);
  });

  it('includes keys that are added while it is being read', async () => {
    const folders = new DirectoryCache(new DriveRoot(root));
    const first = folders.open(big, '', true);
    expect(first.pageAt('')).toBe('reading');
    for (let index = 0; index < 50; index++) put(`big/meanwhile-${index}`);
    await drainEvents();
    const second = folders.open(big, '', true);
    first.release();
    while (second.pageAt('') === 'reading');
    for (let index = 0; index < 50; index++) expect(second.mayHave(`meanwhile-${index}`)).toBe(true);
    second.release();
    folders.clear();
  });

  it('is listed with a new key even after the inotify event queue has overflowed', async () => {
    await list({}, 1);
    const limit = process.platform === 'linux' ? readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8') : 0;
    // Alternate between two directories, because the kernel merges equal consecutive events.
    for (let index = 0; index <= Math.min(Number(limit), 100_000); index++)
      utimesSync(folderOf(keyOf(10 + (index % 2))), 1, 1);
    put('big/after-overflow');
    expect(await list({ prefix: 'big/after' })).toEqual(['big/after-overflow']);
  });

  it('is listed with a key that was added while the directory of its bucket was temporarily renamed', async () => {
    await list({}, 1);
    renameSync(join(root, 'bucket'), join(root, 'moved'));
    mkdirSync(join(root, 'moved/big/elsewhere'));
    await drainEvents();
    renameSync(join(root, 'moved'), join(root, 'bucket'));
    put('big/elsewhere');
    expect(await list({ prefix: 'big/else' })).toEqual(['big/elsewhere']);
  });

  it('is read again after a change if it cannot be watched', async () => {
    vi.spyOn(fs, 'watch').mockImplementation(() => {
      throw Object.assign(new Error('inotify limit reached'), { code: 'ENOSPC' });
    });
    syncBuiltinESMExports();
    await list({}, 1);
    put('big/unwatched');
    expect(await list({ prefix: 'big/un' })).toEqual(['big/unwatched']);
    expect(reads).toBe(2);
  });

  it('can be listed starting at any key, including keys in subdirectories and keys that end in a slash', async () => {
    const odd = ['a', 'a/', 'a/b', 'a-', 'a-/c', 'a0', 'a__XLDIR__/d', '\uffee', '\u{1F600}/e'].map(
      (key) => `big/${key}`,
    );
    odd.forEach(put);
    for (const from of [...odd, ...odd.map(keyAfter), keyOf(1000), 'big/..a'])
      expect(await list({ from }, 12), from).toEqual(expected(from).slice(0, 12));
    expect(await list({ prefix: 'big/k1' })).toEqual(expected('', 'big/k1'));
  });

  it('is listed completely, range by range, if its names exceed the memory limit', () => {
    const drive = new DriveRoot(root);
    const folders = new DirectoryCache(drive, 40_000);
    const walk = new Walk(drive, folders, 'bucket', OPTIONS);
    const found: string[] = [];
    for (let step = walk.step(); step !== undefined; step = walk.step())
      if (typeof step === 'object') found.push(step.key);
    folders.clear();
    expect(found).toEqual(expected());
    expect(reads).toBeGreaterThan(2);
  });

  it('is listed both as an object and as a prefix if an object has the same name', async () => {
    put('big');
    const dataDir = join(big, randomUUID());
    mkdirSync(dataDir);
    writeFileSync(join(dataDir, 'part.1'), '');
    expect(await list({ prefix: '' })).toEqual(expected('', ''));
    expect(await list({ prefix: '', recursive: false })).toEqual(['big', 'big/']);
  });

  it('is removed completely by a recursive removal', async () => {
    await new Removals().tree(big);
    expect(await list({ prefix: '' })).toEqual([]);
    expect(fs.existsSync(big)).toBe(false);
  });
});
