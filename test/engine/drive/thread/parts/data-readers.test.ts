import { mkdirSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { DriveRoot } from '../../../../../src/engine/drive/thread/files/root.js';
import { DataReaders } from '../../../../../src/engine/drive/thread/parts/data-readers.js';
import { temporaryFolder } from '../../../../support/folders.js';

it('a drive closes part files beyond the limit of open files, and reopens them for a read unless they were replaced', () => {
  using folder = temporaryFolder('readers');
  const partOf = (id: number): string => join(folder.toString(), `bkt/key${id}/data/part.1`);
  const readers = new DataReaders(new DriveRoot(folder.toString()), 2);
  const read = (id: number): string => Buffer.from(readers.read(id, 1, 0, 7)!).toString();
  const replace = (id: number): void => {
    writeFileSync(`${partOf(id)}.new`, 'another');
    utimesSync(`${partOf(id)}.new`, 1, 1);
    renameSync(`${partOf(id)}.new`, partOf(id));
  };
  const ids = Array.from({ length: 10 }, (_, id) => id);
  for (const id of ids) {
    mkdirSync(join(partOf(id), '..'), { recursive: true });
    writeFileSync(partOf(id), `shard ${id}`);
    // Reader 0 belongs to a request worker. Its file must stay open, because nothing else keeps its data readable.
    readers.open(id, 'bkt', `key${id}`, 'data', id === 0 ? 1 : undefined);
  }
  for (const id of [...ids, ...ids]) expect(read(id)).toBe(`shard ${id}`);
  for (const id of [0, 7, 8, 9]) replace(id);
  expect([0, 8, 9].map(read)).toEqual(['shard 0', 'shard 8', 'shard 9']);
  expect(() => read(7)).toThrow('was replaced while it was being read');
  readers.closeAll();
});
