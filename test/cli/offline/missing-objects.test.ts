import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import type { DriveView } from '../../../src/cli/operations/index.js';
import { withMissingObjects } from '../../../src/cli/offline/inspect/missing-objects.js';

it('drives of a stopped server are not reported as healthy if other drives show that they lack objects', async () => {
  const root = mkdtempSync(join(tmpdir(), 'mts-test-lacks-'));
  const drives = [0, 1, 2, 3].map((slot) => {
    const path = join(root, String(slot));
    for (const folder of ['photos', 'lost+found', '.minio.sys']) mkdirSync(join(path, folder), { recursive: true });
    return { path, slot, state: 'online', remark: '', missedChanges: 0, isHindered: false } as DriveView;
  });
  expect(await withMissingObjects(drives)).toEqual(drives);
  rmSync(join(root, '1/photos'), { recursive: true });
  rmSync(join(root, '3/lost+found'), { recursive: true });
  mkdirSync(join(root, '3/left-behind'));
  mkdirSync(join(root, '0/.minio.sys/mts/missed/2'), { recursive: true });
  for (const note of ['a', 'b']) writeFileSync(join(root, '0/.minio.sys/mts/missed/2', note), '');
  const found = await withMissingObjects(drives);
  expect(found.map(({ remark }) => remark)).toEqual([
    '',
    'missing the directory of bucket photos: healing starts when the server runs',
    'missing 2 writes: healing starts when the server runs',
    '',
  ]);
  expect(found.map(({ missedChanges }) => missedChanges)).toEqual([0, 0, 2, 0]);
  rmSync(root, { recursive: true });
});
