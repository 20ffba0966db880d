// @module-tag long
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { startServer } from '../../src/server/main/index.js';
import { unpackFixture, type Fixture } from '../support/fixtures/fixture.js';
import { clientOf, countVersions, expectEverything, writeTimes } from '../support/fixtures/served.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { sampled, scaled } from '../support/soak.js';
import { temporaryFolder } from '../support/folders.js';
import { MTS } from '../support/servers/server-process.js';

interface Report {
  readonly versionCount: number;
  readonly doneCount: number;
  readonly foundCount: number;
  readonly failures: readonly unknown[];
  readonly completed?: string;
}

/** The number of kills in each test run. */
const KILLS = scaled(2, 5);
const KILLS_PER_TARGET = 3;

/** Kills the command once the first drive has that many more objects. Returns its report if it has finished before that. */
async function convert(fixture: Fixture, target: string, killAfterCount?: number): Promise<Report | undefined> {
  const first = target.replace('{1...8}', '1');
  const wanted = objectsOn(first) + (killAfterCount ?? 0);
  const child = spawn(process.execPath, [MTS, 'convert', '--json', '--to', target, ...fixture.layout], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const gone = once(child, 'close');
  if (killAfterCount !== undefined) {
    while (child.exitCode === null && objectsOn(first) < wanted) await sleep(1);
    // A random delay lets the kill hit any step of the conversion of the next objects.
    await Promise.race([gone, sleep(Math.random() * 20)]);
    child.kill('SIGKILL');
  }
  await gone;
  return child.signalCode === null ? (JSON.parse(output) as Report) : undefined;
}

function objectsOn(drive: string): number {
  try {
    return readdirSync(drive, { recursive: true, encoding: 'utf8' }).filter(
      (path) => path.endsWith('/xl.meta') && !path.startsWith('.minio.sys'),
    ).length;
  } catch {
    // The drive does not exist yet, or a directory was removed during the listing.
    return 0;
  }
}

async function expectAll(fixture: Fixture, target: string, times: ReadonlyMap<string, number>): Promise<void> {
  const { accessKey, secretKey } = fixture.manifest.credentials;
  await using server = await startServer({ drives: [target], accessKey, secretKey, readOnly: true });
  const s3 = clientOf(server.url, fixture);
  await expectEverything(s3, fixture, times);
  s3.destroy();
}

/** The first fixture has no erasure coding, and the second has versions and bucket settings. */
const FIXTURES = sampled(['2017-fs'], ['2021-xl4']);

it.each(FIXTURES.flatMap((name) => Array.from({ length: scaled(1, 4) }, (_, run) => [name, run + 1] as const)))(
  'a conversion of %s that is killed repeatedly is completed by the next run, and then recognized as complete (run %i)',
  { timeout: 360_000 + KILLS * 20_000, tags: ['long'] },
  async (name) => {
    using folder = temporaryFolder('convert-killed');
    const fixture = unpackFixture(name, folder.toString());
    const [before, times] = [fixture.drives.map(snapshotOf), writeTimes(fixture)];
    let [killed, rounds, found] = [0, 0, 0];
    while (killed < KILLS) {
      rounds++;
      expect(rounds).toBeLessThan(KILLS * 2);
      const target = join(folder.toString(), `new${rounds}-{1...8}`);
      for (let kill = 0; kill < KILLS_PER_TARGET && killed < KILLS; kill++) {
        const ended = await convert(fixture, target, kill === 0 ? 2 : Math.floor(Math.random() * 5));
        if (ended !== undefined) break;
        killed++;
      }
      const report = await convert(fixture, target);
      expect(report?.failures).toEqual([]);
      if (report?.completed === undefined) expect(report?.doneCount).toBe(report?.versionCount);
      found += report?.foundCount ?? 0;
      await expectAll(fixture, target, times);
      expect(report?.versionCount).toBe(countVersions(fixture));
      expect(existsSync(join(target.replace('{1...8}', '1'), '.minio.sys/mts/conversion.json'))).toBe(true);
      expect(await convert(fixture, target)).toMatchObject({ completed: expect.any(String) as string, failures: [] });
      for (let number = 1; number <= 8; number++)
        rmSync(target.replace('{1...8}', String(number)), { recursive: true });
    }
    if (KILLS > KILLS_PER_TARGET) expect(found).toBeGreaterThan(0);
    console.log(`${name}: ${killed} kills in ${rounds} conversions; ${found} versions were there already`);
    fixture.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
  },
);
