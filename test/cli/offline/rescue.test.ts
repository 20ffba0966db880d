// @module-tag long
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openRescue, prepareFormats, scanDrives, type CopyResult } from '../../../src/cli/offline/rescue/index.js';
import { ofFixture, unpackFixture, type Fixture, type FixtureVersion } from '../../support/fixtures/fixture.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { encodeFormatJson } from '../../../src/shared/format/index.js';
import { BUCKET, content, TestSet } from '../../support/drives/test-set.js';
import {
  scrambleDrives,
  saveAll,
  sha256Of,
  shuffled,
  randomOf,
  driveSnapshot,
} from '../../support/drives/rescue-harness.js';

let root: string;
beforeAll(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-rescue-'))));
afterAll(() => rmSync(root, { recursive: true }));

/** Every object version of a fixture: `bucket/key` and its id. */
function versionsOf({ manifest }: Fixture): { readonly name: string; readonly version: FixtureVersion }[] {
  return Object.entries(manifest.buckets).flatMap(([bucket, { objects, versioning }]) =>
    Object.entries(objects).flatMap(([key, versions]) =>
      (versioning === undefined ? versions.slice(-1) : versions)
        .filter(({ deleteMarker }) => deleteMarker !== true)
        .map((version) => ({ name: `${bucket}/${key}`, version })),
    ),
  );
}

function resultOf(
  results: readonly CopyResult[],
  name: string,
  { versionId = 'null' }: FixtureVersion,
): CopyResult | undefined {
  return results.find((result) => `${result.bucket}/${result.key}` === name && result.versionId === versionId);
}

/** The fields of a result that do not depend on the directory into which the version was saved. */
function infoOf({ bucket, key, versionId, outcome, modTime, etag }: CopyResult): unknown {
  return { bucket, key, versionId, outcome, modTime, etag };
}

function expectAll(fixture: Fixture, results: readonly CopyResult[]): void {
  const versions = versionsOf(fixture);
  expect(versions.length).toBeGreaterThan(5);
  for (const { name, version } of versions) {
    const result = resultOf(results, name, version);
    expect(result, name).toMatchObject({ outcome: 'copied', size: version.size, etag: version.etag });
    expect(sha256Of(result!.target), name).toBe(version.sha256);
    if (version.contentType !== undefined) expect(result!.metaUser.get('content-type'), name).toBe(version.contentType);
    expect(statSync(result!.target).mtime, name).toEqual(result!.modTime);
  }
}

const OLD = [
  '2017-xl4',
  '2017-xl6',
  '2017-xl16',
  '2017-spoilt-by-2025',
  '2018-xl4',
  '2018-xl8-sets',
  '2020-xl4',
  '2020-sets',
  'life-xl4',
  'life-xl6',
];
const FIXTURES = [...OLD, '2021-xl4', '2025-xl1', '2025-xl4', '2025-xl16', '2025-sets', '2025-pools'];

describe('rescue from drives that have neither their original directory names nor a format.json', () => {
  for (const name of FIXTURES)
    it(
      `${name}: finds sets and slots, reports all objects as intact, saves them, and leaves the drives unchanged`,
      ofFixture(name),
      async () => {
        const into = join(root, `nameless-${name}`);
        const fixture = unpackFixture(name, into, { isWhole: true });
        const paths = scrambleDrives(fixture.drives, 7);
        const before = driveSnapshot(join(into, name, 'drives'));
        const rescue = await openRescue(paths);
        const setSize =
          { '2025-xl1': 1, '2025-xl16': 16, '2017-xl16': 16, '2017-xl6': 6, 'life-xl6': 6, '2018-xl8-sets': 16 }[
            name
          ] ?? 4;
        expect(rescue.sets.map(({ size, drives }) => [size, drives.map(({ slot }) => slot)])).toEqual(
          new Array(fixture.drives.length / setSize).fill([
            setSize,
            Array.from({ length: setSize }, (_, slot) => slot),
          ]),
        );
        const report = await scanDrives(rescue, {
          scan: 'deep',
          onProblem: (problem) => expect(problem.verdict, JSON.stringify(problem)).toBe('leftover'),
          onFailure: (path, error) => expect.fail(`${path}: ${String(error)}`),
        });
        await rescue.close();
        // One object was written again in the other pool.
        expect(report.objects).toMatchObject({ degraded: 0, lost: 0, leftover: name === '2025-pools' ? 1 : 0 });
        expect(report.system).toMatchObject({ degraded: 0, lost: 0 });
        expectAll(fixture, await saveAll(paths, join(into, 'saved')));
        expect(driveSnapshot(join(into, name, 'drives'))).toEqual(before);
        rmSync(into, { recursive: true });
      },
    );
});

it('rescue reports the unreadable old copy of an object as a leftover, not as lost, if the object was rewritten in another pool', async () => {
  const into = join(root, 'again');
  const { drives } = unpackFixture('2025-pools', into);
  const problems: string[] = [];
  const rescue = await openRescue([...drives.slice(0, 4), drives[7]!]);
  await scanDrives(rescue, {
    scan: 'normal',
    onProblem: ({ key, verdict }) => void problems.push(`${key} ${verdict}`),
    onFailure: (path, error) => expect.fail(`${path}: ${String(error)}`),
  });
  await rescue.close();
  expect(problems.filter((problem) => problem.startsWith('over '))).toEqual(['over leftover']);
  rmSync(into, { recursive: true });
});

describe('drives with wrong names', () => {
  it('are assigned slots by their objects if format.json disagrees', async () => {
    const into = join(root, 'wrong');
    const { drives } = unpackFixture('2025-sets', into);
    // Swap the format.json files of drives 1 and 6, which differ in both their erasure set and their slot.
    const format = (i: number): string => join(drives[i]!, '.minio.sys/format.json');
    execFileSync('bash', ['-c', 'mv "$0" "$0.x"; mv "$1" "$0"; mv "$0.x" "$1"', format(0), format(5)]);
    const rescue = await openRescue(shuffled(drives, randomOf(3)));
    await rescue.close();
    expect(rescue.sets.map(({ name, drives: own }) => [name, own.map(({ path }) => path)])).toEqual([
      ['pool 1, set 1', drives.slice(0, 4)],
      ['pool 1, set 2', drives.slice(4)],
    ]);
    expect(
      rescue.sets
        .flatMap(({ drives: own }) => own)
        .filter(({ remark }) => remark !== '')
        .map(({ path, remark }) => [path, remark]),
    ).toEqual([
      [drives[0], 'format.json belongs to another drive'],
      [drives[5], 'format.json belongs to another drive'],
    ]);
    rmSync(into, { recursive: true });
  });

  it('are assigned to the sets that their keys hash to if only one drive kept its format.json', async () => {
    const into = join(root, 'one-kept');
    const { drives } = unpackFixture('2025-sets', into);
    for (const drive of drives.slice(0, 7)) rmSync(join(drive, '.minio.sys/format.json'));
    const rescue = await openRescue(shuffled(drives, randomOf(5)));
    await rescue.close();
    expect(rescue.sets.map(({ name, drives: own }) => [name, own.map(({ path }) => path)])).toEqual([
      ['pool 1, set 1', drives.slice(0, 4)],
      ['pool 1, set 2', drives.slice(4)],
    ]);
    rmSync(into, { recursive: true });
  });

  it(
    "drives of another deployment are identified, saved too, and never given this deployment's identity",
    { tags: ['long'] },
    async () => {
      const into = join(root, 'mixed');
      const others = unpackFixture('2018-xl4', into);
      const fixture = unpackFixture('2025-sets', into);
      const paths = [...others.drives, ...fixture.drives];
      const rescue = await openRescue(paths);
      await rescue.close();
      expect(rescue.sets.map(({ name, drives }) => [name, drives.map(({ path }) => path)])).toEqual([
        ['pool 1, set 1', fixture.drives.slice(0, 4)],
        ['pool 1, set 2', fixture.drives.slice(4)],
        ['set A', others.drives],
      ]);
      expect(rescue.sets.flatMap(({ drives }) => drives.map(({ remark }) => remark))).toEqual([
        ...fixture.drives.map(() => ''),
        ...others.drives.map(() => 'belongs to a different deployment than the majority of these drives'),
      ]);
      const results = await saveAll(paths, join(into, 'saved'));
      expectAll(fixture, results);
      expectAll(others, results);
      await expect(prepareFormats(paths, undefined)).rejects.toThrow(
        `${others.drives[0]!}: belongs to a different deployment`,
      );
      rmSync(into, { recursive: true });
    },
  );

  it('a directory that cannot be identified as a drive is reported and left unchanged when format.json files are restored', async () => {
    const into = join(root, 'stray');
    const { drives } = unpackFixture('2025-sets', into);
    const stray = join(into, 'empty');
    mkdirSync(stray);
    const { notes } = await prepareFormats([...drives, stray], undefined);
    expect(notes).toEqual([`${stray} is left unchanged: .minio.sys/format.json is missing.`]);
    rmSync(into, { recursive: true });
  });

  it('two incomplete copies of one drive are both read, so that each supplies the objects that the other lacks', async () => {
    const into = join(root, 'copies');
    const fixture = unpackFixture('2025-sets', into);
    const [first, second, third] = fixture.drives as [string, string, string];
    const copy = join(into, 'copy-of-3');
    execFileSync('cp', ['-a', third, copy]);
    // Each copy lacks some objects that the other copy has.
    execFileSync('bash', [
      '-c',
      'rm -r "$0"/*-photos/edge-1m; rm -r "$1"/*-photos/over "$1"/*-photos/one-byte',
      third,
      copy,
    ]);
    const paths = [copy, second, third, ...fixture.drives.slice(4)];
    expect(first).toBeDefined();
    expectAll(fixture, await saveAll(paths, join(into, 'saved')));
    rmSync(into, { recursive: true });
  });
});

describe('a drive of another deployment among the drives', () => {
  it('does not replace any saved object of the majority deployment, although it has newer objects with the same keys', async () => {
    const into = join(root, 'two');
    const fixture = unpackFixture('2025-xl4', into);
    const [stranger] = unpackFixture('2025-xl1', into).drives as [string];
    const bucket = 'ayrowa-photos';
    renameSync(
      join(
        stranger,
        readdirSync(stranger).find((name) => name.endsWith('-photos'))!,
      ),
      join(stranger, bucket),
    );
    const own = await saveAll(fixture.drives, join(into, 'own'));
    const all = await saveAll([stranger, ...fixture.drives], join(into, 'all'));
    const ofStranger = all.filter((result) => result.bucket === bucket && result.outcome === 'failed');
    expect(ofStranger.length).toBeGreaterThan(5);
    for (const { why } of ofStranger) expect(why).toContain(`a different deployment than the majority of the drives`);
    expect(all.map(infoOf)).toEqual(expect.arrayContaining(own.map(infoOf)));
    const rescue = await openRescue([stranger, ...fixture.drives]);
    const report = await scanDrives(rescue, { scan: 'normal', onProblem: () => undefined, onFailure: () => undefined });
    await rescue.close();
    expect(report.objects.leftover).toBe(0);
    rmSync(into, { recursive: true });
  });

  it('has the versions of a deleted key with the same name reported as not saved, if all versions are copied', async () => {
    await using own = await TestSet.begin(4);
    await using stranger = await TestSet.begin(1);
    const versioned = { versioning: 'enabled' } as const;
    await own.put('key', content(10));
    const { versionId } = await stranger.put('key', content(20), versioned);
    await deleteObject(stranger.context, BUCKET, 'key', versioned);
    for (const testSet of [own, stranger]) {
      await testSet.idle();
      const ids = testSet.paths.map(() => randomUUID());
      const format = {
        isSingle: ids.length === 1,
        deploymentId: randomUUID(),
        sets: [ids],
        algorithm: 'SIPMOD+PARITY',
      } as const;
      for (const [slot, path] of testSet.paths.entries())
        writeFileSync(join(path, '.minio.sys/format.json'), encodeFormatJson({ ...format, driveId: ids[slot]! }));
    }
    const save = (allVersions: boolean): Promise<CopyResult[]> =>
      saveAll([...stranger.paths, ...own.paths], join(root, `namesake-${allVersions}`), { allVersions });
    const copied = { outcome: 'copied', size: 10 };
    expect(await save(false)).toMatchObject([copied]);
    expect(await save(true)).toMatchObject([copied, { outcome: 'failed', versionId }]);
  });
});

it('rescue uses the shard of a drive that missed a metadata update of a small object, and saves the new metadata', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(5000);
  await testSet.put('small', bytes);
  // This object shows that the drives belong to one set.
  await testSet.put('untouched', bytes);
  await testSet.idle();
  const [kept = '', , old = ''] = testSet.paths;
  const before = readFileSync(join(old, BUCKET, 'small/xl.meta'));
  // Update only the metadata, as MinIO does when an object is copied onto itself.
  await updateMetadata(testSet.context, BUCKET, 'small', {}, ({ modTimeNs, metaSys }) => ({
    metaUser: new Map([['x-amz-meta-new', '1']]),
    metaSys,
    modTimeNs: modTimeNs + 1_000_000_000n,
  }));
  await testSet.idle();
  writeFileSync(join(old, BUCKET, 'small/xl.meta'), before);
  const into = join(root, 'old-record');
  const [saved, ...others] = await saveAll([kept, old], into);
  expect(others.map(({ key, outcome }) => `${key} ${outcome}`)).toEqual(['untouched copied']);
  expect(saved).toMatchObject({ outcome: 'copied', metaUser: new Map([['x-amz-meta-new', '1']]) });
  expect(readFileSync(saved!.target).equals(bytes)).toBe(true);
});

describe('keys that are not valid file names', () => {
  it('are saved up to the maximum length, and a key that is a prefix of others is reported with a hint', async () => {
    const fixture = unpackFixture('2025-xl4', join(root, 'names'));
    const bucket = 'ayrowa-photos';
    const longest = 'x'.repeat(255);
    for (const drive of fixture.drives) {
      renameSync(join(drive, bucket, 'docs.txt'), join(drive, bucket, longest));
      renameSync(join(drive, bucket, 'one-byte/xl.meta'), join(drive, bucket, 'docs/xl.meta'));
    }
    const results = await saveAll(fixture.drives, join(root, 'names-saved'));
    expect(results.find(({ key }) => key === longest)?.outcome).toBe('copied');
    const inTheWay = results.filter(({ outcome }) => outcome === 'failed');
    expect(inTheWay).toHaveLength(1);
    expect(inTheWay[0]!.why).toMatch(/one key is a prefix of another\); copy to a server/);
  });
});

describe('rescue after the loss of more drives than the parity allows', () => {
  for (const { name: fixtureName, lost } of [
    // Data and parity shards: 12 + 4, 3 + 3, 2 + 2.
    { name: '2025-xl16', lost: 5 },
    { name: '2017-xl6', lost: 4 },
    { name: '2017-xl4', lost: 3 },
    { name: '2020-xl4', lost: 3 },
  ])
    it(
      `${fixtureName}: reports and saves the surviving objects, and the remaining ranges of the others`,
      ofFixture(fixtureName),
      async () => {
        const into = join(root, `lost-${fixtureName}`);
        const fixture = unpackFixture(fixtureName, into);
        const left = scrambleDrives(fixture.drives, 11).slice(lost);
        const before = left.map(driveSnapshot);
        const results = await saveAll(left, join(into, 'saved'), { isPartial: true });
        const all = versionsOf(fixture);
        let saved = 0;
        for (const { name, version } of all) {
          const result = resultOf(results, name, version)!;
          if (version.size === 0) {
            expect(result.outcome, name).toBe('copied');
            saved++;
            continue;
          }
          expect(result.outcome, name).toBe('partial');
          expect(result.target.endsWith('.partial')).toBe(true);
          const bytes = readFileSync(result.target);
          expect(bytes.length).toBe(version.size);
          expect(JSON.parse(readFileSync(`${result.target}.holes`, 'utf8'))).toMatchObject({
            size: version.size,
            holes: result.holes,
          });
          expect(
            result.holes.every(({ start, length }) =>
              bytes.subarray(start, start + length).every((byte) => byte === 0),
            ),
          ).toBe(true);
        }
        expect(saved).toBeGreaterThan(0);
        // Apart from its holes, the saved file must equal the original.
        const whole = unpackFixture(fixtureName, join(into, 'whole'));
        const originals = await saveAll(whole.drives, join(into, 'originals'));
        for (const result of results.filter(({ outcome }) => outcome === 'partial')) {
          const original = readFileSync(
            originals.find(({ bucket, key }) => bucket === result.bucket && key === result.key)!.target,
          );
          for (const { start, length } of result.holes) original.fill(0, start, start + length);
          expect(Buffer.compare(readFileSync(result.target), original), result.key).toBe(0);
        }
        // The bytes in the remaining data shards were saved. For a small object, that may be all of it.
        const missing = (result: CopyResult): number => result.holes.reduce((sum, { length }) => sum + length, 0);
        const partial = results.filter(({ outcome }) => outcome === 'partial');
        expect(partial.some((result) => missing(result) > 0)).toBe(true);
        expect(partial.some((result) => missing(result) <= result.size / 2 + 1)).toBe(true);
        const rescue = await openRescue(left);
        const report = await scanDrives(rescue, {
          scan: 'normal',
          onProblem: () => undefined,
          onFailure: () => undefined,
        });
        await rescue.close();
        expect(report.objects).toMatchObject({ whole: 0, degraded: saved, lost: all.length - saved });
        // System objects have eight parity shards of sixteen.
        if (fixtureName === '2025-xl16') expect(report.system).toMatchObject({ lost: 0 });
        expect(left.map(driveSnapshot)).toEqual(before);
        rmSync(into, { recursive: true });
      },
    );

  it('leaves no partial files unless requested', async () => {
    const into = join(root, 'lost-quietly');
    const fixture = unpackFixture('2025-sets', into);
    const results = await saveAll([fixture.drives[1]!, ...fixture.drives.slice(4)], join(into, 'saved'), {
      allVersions: false,
    });
    expect(results.some(({ outcome }) => outcome === 'lost')).toBe(true);
    expect(
      results
        .filter(({ outcome }) => outcome === 'lost')
        .every(({ target, why }) => target === '' && why.includes('1 of 2 required shards are intact')),
    ).toBe(true);
    expect(results.some(({ outcome }) => outcome === 'copied')).toBe(true);
    expect(existsSync(join(into, 'saved'))).toBe(true);
    rmSync(into, { recursive: true });
  });
});
