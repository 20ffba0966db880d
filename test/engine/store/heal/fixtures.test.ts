// @module-tag long
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { decodeVersion, parseXlMeta, xlMetaFileVersion } from '../../../../src/shared/format/index.js';
import { ofFixture } from '../../../support/fixtures/fixture.js';
import { FixtureDeployment, storeOver } from '../../../support/drives/deployment.js';
import { filesBelow, healAll } from '../../../support/drives/damage.js';

/** The files that a heal must restore, which excludes temporary files, open uploads and caches. */
function lasting(drive: string): Map<string, Buffer> {
  return new Map(
    [...filesBelow(drive)].filter(
      ([name]) =>
        !/^\.minio\.sys\/(tmp|multipart|mts|ilm|buckets\/\.heal)|\.metacache|\.healing\.bin$|\.tracker\.bin$/.test(
          name,
        ),
    ),
  );
}

/** Compares two files. An xl.meta is decoded first, because MinIO orders metadata differently on each drive. */
function sameContent(name: string, a: Buffer | undefined, b: Buffer): boolean {
  if (a === undefined || a.equals(b)) return a !== undefined;
  if (!name.endsWith('xl.meta')) return false;
  const [x, y] = [parseXlMeta(a), parseXlMeta(b)];
  expect(x.versions.map(decodeVersion)).toEqual(y.versions.map(decodeVersion));
  expect(x.inline).toEqual(y.inline);
  // Files from 2021 have no version headers. A heal rewrites them in the current layout, so their length may change.
  return a.length === b.length || xlMetaFileVersion(b) !== '1.3';
}

for (const [name, emptied] of Object.entries({
  '2021-xl4': [0, 3],
  '2025-xl4': [1, 2],
  '2025-xl16': [1, 6, 7, 15],
  '2025-sets': [0, 5],
  '2025-pools': [1, 6],
}))
  it(
    `${name}: the emptied drives ${emptied.join()} are healed to the same files that MinIO wrote`,
    ofFixture(name),
    async () => {
      await using fixture = new FixtureDeployment(name);
      const drives = fixture.fixture.drives;
      const before = drives.map(lasting);
      const store = storeOver(fixture);
      expect((await healAll(store)).filter(({ outcome }) => outcome !== 'ok')).toEqual([]);

      for (const i of emptied) {
        for (const entry of readdirSync(drives[i]!))
          if (entry !== '.minio.sys') rmSync(join(drives[i]!, entry), { recursive: true });
        for (const entry of readdirSync(join(drives[i]!, '.minio.sys')))
          if (entry !== 'format.json') rmSync(join(drives[i]!, '.minio.sys', entry), { recursive: true });
      }
      const items = await healAll(store);
      expect(items.filter(({ outcome }) => outcome !== 'ok' && outcome !== 'healed')).toEqual([]);
      expect(items.some(({ type, outcome }) => type === 'metadata' && outcome === 'healed')).toBe(true);

      drives.forEach((drive, i) => {
        const now = lasting(drive);
        expect([...now.keys()], drive).toEqual([...before[i]!.keys()]);
        for (const [path, bytes] of before[i]!)
          expect(sameContent(path, now.get(path), bytes), `${drive}/${path}`).toBe(true);
        expect(readdirSync(drive)).toEqual(expect.arrayContaining(Object.keys(fixture.fixture.manifest.buckets)));
      });
      expect((await healAll(store, true)).filter(({ outcome }) => outcome !== 'ok')).toEqual([]);
    },
  );
