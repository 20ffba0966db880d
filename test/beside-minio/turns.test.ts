// @module-tag exhaustive
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import type { Fixture } from '../support/fixtures/fixture.js';
import { clientOf, countVersions, writeTimes } from '../support/fixtures/served.js';
import { expectServed, lookAtObjects, startMinio, startMts } from './servers.js';
import { removeHalf, write, type Written } from './writing.js';

const range = (first: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${first}${i + 1}`);

it.each<{
  readonly name: string;
  readonly layout: readonly string[];
  readonly drives: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}>([
  { name: 'one drive', layout: ['d1'], drives: ['d1'] },
  { name: '4 drives', layout: ['d{1...4}'], drives: range('d', 4) },
  { name: '16 drives', layout: ['d{1...16}'], drives: range('d', 16) },
  { name: 'two sets of 4', layout: ['d{1...8}'], drives: range('d', 8), env: { MINIO_ERASURE_SET_DRIVE_COUNT: '4' } },
  { name: 'two pools of 4', layout: ['a{1...4}', 'b{1...4}'], drives: [...range('a', 4), ...range('b', 4)] },
])(
  '$name: mts and MinIO take turns on the same drives, each reads what the other wrote, and MinIO finds nothing to heal',
  async ({ layout, drives, env = {} }) => {
    using folder = temporaryFolder('turns');
    const buckets: Written = {};
    const deployment: Fixture = {
      manifest: {
        layout,
        env,
        drives: drives.length,
        credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
        writtenBy: '',
        buckets,
      },
      layout: layout.map((argument) => join(folder.toString(), argument)),
      drives: drives.map((drive) => join(folder.toString(), drive)),
    };
    const turns = [
      { start: startMts, act: write },
      { start: startMinio, act: write },
      { start: startMts, act: removeHalf },
      { start: startMinio, act: write },
      { start: startMts, act: removeHalf },
      { start: startMinio },
    ];
    for (const [i, { start, act }] of turns.entries()) {
      await using server = await start(deployment);
      const found = countVersions(deployment);
      if (found > 0) await expectServed(server, deployment, writeTimes(deployment));
      // With a single drive there is nothing to heal from.
      const looked = drives.length === 1 ? [] : lookAtObjects(server, deployment.manifest.credentials);
      expect(looked.filter(({ before }) => before.color !== 'green')).toEqual([]);

      const s3 = clientOf(server.url, deployment);
      await act?.(s3, buckets, i + 1);
      s3.destroy();
      await expectServed(server, deployment, writeTimes(deployment));
      console.log(
        `${layout.join(' ')}, ${start === startMinio ? 'MinIO' : 'mts'}: ${found} versions found right, ${looked.length} whole; ${countVersions(deployment)} after its changes`,
      );
      expect(await server.end()).toBe(0);
    }
  },
);
