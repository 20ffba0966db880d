// @module-tag long
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ofFixture, unpackFixture } from '../support/fixtures/fixture.js';
import { expectEverything, writeTimes } from '../support/fixtures/served.js';
import { scrambleDrives, restoreFormats } from '../support/drives/rescue-harness.js';
import { serve } from '../support/servers/serve-fixture.js';
import { temporaryFolder } from '../support/folders.js';
import { MTS, ServerProcess } from '../support/servers/server-process.js';

function runMts(...words: readonly string[]): {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
} {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MTS, ...words], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  return { code: status, stdout, stderr };
}

describe('drives that all lost their format.json', () => {
  it('get a new one only after confirmation, and only once', { tags: ['long'] }, () => {
    using into = temporaryFolder('rescue-format');
    const found = scrambleDrives(unpackFixture('2025-xl4', String(into)).drives, 23);

    const refused = runMts('rescue', 'format', ...found);
    expect({ code: refused.code, stderr: refused.stderr }).toEqual({
      code: 1,
      stderr: expect.stringContaining('confirmation requires a terminal') as string,
    });
    const planned = runMts('rescue', 'format', '--dry-run', ...found);
    expect(planned.code).toBe(0);
    expect(found.some((path) => existsSync(join(path, '.minio.sys/format.json')))).toBe(false);

    expect(runMts('rescue', 'format', '--yes', ...found).code).toBe(0);
    const again = runMts('rescue', 'format', '--yes', '--json', ...found);
    expect(JSON.parse(again.stdout)).toMatchObject({ isWritten: false, isNewDeployment: false });
  });

  it(
    'can be served with the server command that rescue format prints, even if the default set size would differ',
    { tags: ['soak'] },
    async () => {
      using into = temporaryFolder('rescue-format');
      const found = scrambleDrives(unpackFixture('2020-sets', String(into)).drives, 23);
      const { stdout } = runMts('rescue', 'format', '--yes', ...found);
      const [, variables = '', drives = ''] = /^ {2}((?:\w+=\w+ )*)mts server (.+)$/m.exec(stdout) ?? [];
      await using server = await ServerProcess.start(
        drives.split(' '),
        Object.fromEntries([...variables.matchAll(/(\w+)=(\w+)/g)].map(([, name, value]) => [name!, value!])),
      );
      expect((await fetch(`${server.url}/minio/health/cluster`)).status).toBe(200);
    },
  );

  for (const { name, pools } of [
    { name: '2025-xl4', pools: 1 },
    // Nothing shows how keys were spread over the sets. Each set becomes a pool, because a server looks in all pools.
    { name: '2025-sets', pools: 2 },
    { name: '2017-xl6', pools: 1 },
    { name: '2017-spoilt-by-2025', pools: 1 },
    { name: '2018-xl4', pools: 1 },
    // Too few keys to be sure of the sets' order.
    { name: '2018-xl8-sets', pools: 2 },
    { name: '2020-sets', pools: 1 },
    { name: 'life-xl6', pools: 1 },
  ])
    it(
      `${name}: can be used by a server again after mts rescue format, and every object is served`,
      ofFixture(name),
      async () => {
        using into = temporaryFolder('rescue-format');
        const fixture = unpackFixture(name, String(into));
        const times = writeTimes(fixture);
        const layout = restoreFormats(scrambleDrives(fixture.drives, 23), String(into));
        expect(layout).toHaveLength(pools);
        await using served = await serve({ ...fixture, layout });
        await expectEverything(served.s3, fixture, times);
      },
    );
});
