import { mkdtempSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { Removals } from '../../../../src/engine/drive/thread/files/removals.js';
import { DriveRoot } from '../../../../src/engine/drive/thread/files/root.js';
import { MissedChangeLog } from '../../../../src/engine/drive/thread/missed-changes.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'mts-test-missed-'));
  mkdirSync(join(folder, '.minio.sys'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const open = (): MissedChangeLog => new MissedChangeLog(new DriveRoot(folder), new Removals(), 2);
const noteKeys = (notes: MissedChangeLog, count: number): void => {
  for (let i = 0; i < count; i++) notes.add([1], { volume: 'bucket', path: `key-${i}` });
};

it('if the journal of the writes that a drive missed exceeds its limit, it marks the entire drive for healing instead, also across a restart', async () => {
  noteKeys(open(), 2);
  expect(open().list(10)).toMatchObject([{ slot: 1, isAll: false, count: 2 }]);
  const notes = open();
  noteKeys(notes, 5);
  expect(notes.list(10)).toMatchObject([{ slot: 1, isAll: true, count: 3 }]);
  expect(notes.list(0)).toEqual([{ slot: 1, isAll: true, count: 3, changes: [] }]);
  expect(open().list(0)).toEqual(notes.list(0));
  await notes.remove(1, 'all');
  expect(notes.list(10)).toEqual([]);
  noteKeys(notes, 1);
  expect(notes.list(10)).toMatchObject([{ slot: 1, isAll: false, count: 1 }]);
});

it('the journal creates nothing in the empty mount point of a drive that was unmounted after its identity was checked', () => {
  rmSync(join(folder, '.minio.sys'), { recursive: true });
  expect(() => noteKeys(open(), 1)).toThrow('record a missed write');
  expect(readdirSync(folder)).toEqual([]);
});
