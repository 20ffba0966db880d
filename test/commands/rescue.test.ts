// @module-tag long
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { deleteObject } from '../../src/engine/store/write/delete.js';
import { BUCKET, content, TestSet } from '../support/drives/test-set.js';
import { unpackFixture } from '../support/fixtures/fixture.js';
import { driveSnapshot } from '../support/drives/rescue-harness.js';
import { runMts } from '../support/clients/mts.js';

let root: string;
let drive: string;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-rescue-command-'));
  drive = unpackFixture('2025-xl1', root).drives[0]!;
});
afterAll(() => rmSync(root, { recursive: true }));

it.each(['rescue ls', 'verify'])('%s of a bucket that no drive has fails', async (command) => {
  const { code, stderr } = await runMts([...command.split(' '), drive, 'no-such'], {});
  expect(code).toBe(1);
  expect(stderr).toContain('no bucket with that name was found on any drive');
});

describe('a command whose destination is on a source drive is refused and leaves the drive unchanged', () => {
  it.each([
    ['rescue cp onto the drive', () => ['rescue', 'cp', drive, '/', drive]],
    ['rescue cp into it', () => ['rescue', 'cp', drive, '/', join(drive, 'safe')]],
    ['rescue cp into it by a link', () => ['rescue', 'cp', drive, '/', join(root, 'link/safe')]],
    ['convert into it', () => ['convert', drive, '--to', join(drive, 'new{1...4}')]],
    ['convert onto its parent directory', () => ['convert', drive, '--to', dirname(drive)]],
    ['convert onto it by another name', () => ['convert', drive, '--to', `${drive}/`]],
  ])('%s', async (_, words) => {
    if (!readdirSync(root).includes('link')) symlinkSync(drive, join(root, 'link'));
    const before = driveSnapshot(drive);
    const { code, stderr } = await runMts(words(), {});
    expect(code).toBe(1);
    expect(stderr).toMatch(/is on drive|is a server drive/);
    expect(driveSnapshot(drive)).toEqual(before);
  });
});

it('rescue cp refuses to write through a symbolic link in the destination that is named like a bucket and points to a source drive', async () => {
  const bucket = readdirSync(drive).find((name) => name.endsWith('-photos'))!;
  mkdirSync(join(root, 'out'));
  symlinkSync(drive, join(root, 'out', bucket));
  const before = driveSnapshot(drive);
  const { code, stdout } = await runMts(['rescue', 'cp', drive, '/', join(root, 'out')], {});
  expect([code, stdout]).toEqual([1, expect.stringContaining('is on drive')]);
  expect(driveSnapshot(drive)).toEqual(before);
});

it('rescue cp --dry-run reports the filtered objects that the real run saves', async () => {
  const words = ['rescue', 'cp', '--json', '--filter', '+ edge-*', '--filter', '- *', drive, '/', join(root, 'some')];
  const saved = async (...more: string[]): Promise<unknown[]> =>
    (await runMts([...words, ...more], {})).objects.flatMap(({ outcome, target }) =>
      outcome === 'copied' ? [target] : [],
    );
  const planned = await saved('--dry-run');
  expect(readdirSync(root)).not.toContain('some');
  expect(new Set(planned.map((target) => String(target).includes('/edge-')))).toEqual(new Set([true]));
  expect(await saved()).toEqual(planned);
  expect(await saved('--dry-run')).toEqual([]);
});

it('rescue cp, ls and cat report a key as lost, not as deleted, if it was written again after its deletion and that version is lost', async () => {
  await using testSet = await TestSet.begin(4);
  const versioned = { versioning: 'enabled' } as const;
  for (const key of ['deleted', 'rewritten']) {
    await testSet.put(key, content(10), versioned);
    await deleteObject(testSet.context, BUCKET, key, versioned);
  }
  const { versionId } = await testSet.put('rewritten', content(2 ** 20), versioned);
  await testSet.idle();
  // Only the large version has a data directory. The small ones are stored in xl.meta, and stay readable.
  for (const folder of testSet.paths.slice(1).map((path) => join(path, BUCKET, 'rewritten')))
    for (const name of readdirSync(folder)) if (name !== 'xl.meta') rmSync(join(folder, name), { recursive: true });
  const copied = await runMts(['rescue', 'cp', '--json', ...testSet.paths, BUCKET, join(root, 'rewritten')], {});
  expect(copied.objects.filter(({ key }) => key !== undefined)).toMatchObject([
    { key: 'rewritten', versionId, outcome: 'lost' },
  ]);
  expect(copied.code).toBe(1);
  const listed = await runMts(['rescue', 'ls', '--json', ...testSet.paths, BUCKET], {});
  expect(listed.objects).toMatchObject([{ key: 'rewritten', versionId, verdict: 'lost' }]);
  for (const [key, message] of Object.entries({ deleted: 'was deleted', rewritten: 'is lost' })) {
    const { code, stdout, stderr } = await runMts(['rescue', 'cat', ...testSet.paths, `${BUCKET}/${key}`], {});
    expect([code, stdout, stderr]).toEqual([1, '', expect.stringContaining(`${key} ${message}`)]);
  }
});
