// @module-tag exhaustive
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { MTS } from '../support/servers/server-process.js';
import { unpackFixture } from '../support/fixtures/fixture.js';
import { countVersions, writeTimes } from '../support/fixtures/served.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { scrambleDrives, restoreFormats } from '../support/drives/rescue-harness.js';
import { expectServed, lookAtObjects, startMinio, startMts } from './servers.js';

const OLD = [
  '2017-fs',
  '2017-xl4',
  '2017-xl6',
  '2017-xl16',
  '2017-spoilt-by-2025',
  '2018-xl4',
  '2018-xl8-sets',
  '2020-fs',
  '2020-xl4',
  '2020-sets',
  '2021-xl4',
  'life-fs',
  'life-xl4',
  'life-xl6',
];

describe.each(OLD)('drives of %s', (name) => {
  it.each([4, 8])(
    'are served completely by MinIO after mts convert copies them to %i new drives, and the source is unchanged',
    async (count) => {
      using folder = temporaryFolder('converted');
      const source = unpackFixture(name, folder.toString(), { isWhole: true });
      const [times, before] = [writeTimes(source), source.drives.map(snapshotOf)];
      const target = join(folder.toString(), `new{1...${count}}`);
      const { status, stderr } = spawnSync(process.execPath, [MTS, 'convert', '--to', target, ...source.layout], {
        encoding: 'utf8',
      });
      expect(status, stderr).toBe(0);
      source.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));

      const converted = { manifest: { ...source.manifest, env: {} }, layout: [target] };
      await using minio = await startMinio(converted);
      await expectServed(minio, converted, times);
      expect(
        lookAtObjects(minio, converted.manifest.credentials).filter(({ before: { color } }) => color !== 'green'),
      ).toEqual([]);
      console.log(`${name}, ${count} drives: ${countVersions(converted)} versions`);
    },
  );
});

describe.each([
  ...OLD.filter((name) => !name.endsWith('-fs')),
  '2025-xl1',
  '2025-xl4',
  '2025-xl16',
  '2025-sets',
  '2025-pools',
  '2025-sse',
])('drives of %s', (name) => {
  it('are served completely by mts and MinIO after rescue format restores their names and format.json', async () => {
    using folder = temporaryFolder('rescued');
    const fixture = unpackFixture(name, folder.toString(), { isWhole: true });
    const times = writeTimes(fixture);
    const layout = restoreFormats(scrambleDrives(fixture.drives, 23), folder.toString());
    const rescued = { manifest: fixture.manifest, layout };
    for (const start of [startMts, startMinio]) {
      await using server = await start(rescued);
      await expectServed(server, rescued, times);
      await server.end();
    }
    console.log(`${name}: ${countVersions(rescued)} versions`);
  });
});
