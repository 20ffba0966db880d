// @module-tag long
import { expect, it } from 'vitest';

import type { S3 } from '../../../../src/shared/client/index.js';
import { FolderCount, type Folder, type Tally } from '../../../../src/cli/operations/objects/folder-sizes.js';
import { generator } from '../../../support/fuzzing.js';

/** The bucket `b`, in which each object is as long as its key. */
function service(keys: readonly string[], pageSize: number, onRequest?: (prefix: string) => void): S3 {
  const listObjects = async (_: string, { prefix = '', delimiter = '', marker = 0 }): Promise<object> => {
    await Promise.resolve(onRequest?.(prefix));
    const folderOf = (key: string): string => delimiter && key.slice(0, key.indexOf('/', prefix.length) + 1);
    const names = [...new Set(keys.filter((key) => key.startsWith(prefix)).map((key) => folderOf(key) || key))];
    const page = names.slice(marker, marker + pageSize);
    return {
      prefixes: page.filter(folderOf),
      entries: page
        .filter((key) => !folderOf(key))
        .map((key) => ({ key, sizeBytes: key.length, modifiedAt: new Date(0), storageClass: '' })),
      next: marker + pageSize < names.length ? marker + pageSize : undefined,
    };
  };
  return { listObjects, listBuckets: () => Promise.resolve([{ name: 'b' }]) } as unknown as S3;
}

async function counted(s3: S3, path: string, options: object = {}): Promise<Folder> {
  const count = new FolderCount(s3, path, {
    signal: new AbortController().signal,
    known: new Map(),
    objectsMax: Infinity,
    ...options,
  });
  await count.run();
  return count.folder;
}

function below(keys: readonly string[], path: string): Tally {
  const own = keys.filter((key) => `b/${key}`.startsWith(path));
  return { bytes: own.join('').length, objects: own.length, accuracy: 'exact' };
}

it('the count of folder sizes marks a folder size as exact only if it is correct, on generated trees with errors, limits and cancellation', async () => {
  for (let seed = 1; seed <= 30; seed++) {
    const next = generator(seed);
    const random = (count: number): number => Math.floor(next() * count);
    const name = (): string => ['', 'a', 'a b', '照片'][random(seed % 2 === 0 ? 4 : 16)] ?? String(random(200));
    const keys = [
      ...new Set(Array.from({ length: 500 }, () => Array.from({ length: 1 + random(4) }, name).join('/') || 'x')),
    ].sort();
    const known = new Map<string, Tally>();
    for (let [path, step] = ['b/', 0]; step < 8; step++) {
      const fault = ['none', 'error', 'limit', 'cancel'][random(4)];
      const stop = new AbortController();
      const s3 = service(keys, 20, () => {
        if (fault === 'error' && random(8) === 0) throw new Error('Access Denied.');
        if (fault === 'cancel' && random(8) === 0) stop.abort();
        stop.signal.throwIfAborted();
      });
      const folder = await counted(s3, path, {
        known,
        signal: stop.signal,
        objectsMax: fault === 'limit' ? 30 : Infinity,
      });
      const folders = [{ path, tally: folder.total }, ...folder.entries.filter(({ object }) => !object)];
      for (const { path: own, tally } of folders) {
        if (fault === 'none' || tally?.accuracy === 'exact')
          expect(tally, `seed ${seed}: ${own}`).toEqual(below(keys, own));
        else {
          expect(tally?.bytes ?? 0).toBeLessThanOrEqual(below(keys, own).bytes);
          expect(folder.failure !== '' || folder.status === 'limited').toBe(true);
        }
      }
      path = folders[random(folders.length + 1)]?.path ?? '';
    }
  }
});

it('the count of folder sizes needs one listing for 60,000 folders, and returns the first 50,000 with the complete total', async () => {
  const keys = Array.from({ length: 60_000 }, (_, index) => `${100_000 + index}/a/b`);
  const prefixes = new Set<string>();
  const { entries, total, isTruncated } = await counted(
    service(keys, 10_000, (prefix) => prefixes.add(prefix)),
    'b/',
  );
  expect([total, isTruncated, prefixes.size]).toEqual([below(keys, 'b/'), true, 1]);
  expect(entries.filter(({ tally }) => tally?.objects === 1)).toHaveLength(50_000);
});
