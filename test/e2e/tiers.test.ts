/** Objects that a MinIO moved to another server are read from there. */
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { SYSTEM_VOLUME } from '../../src/shared/format/index.js';
import { unpackFixture } from '../support/fixtures/fixture.js';
import { expectEverything, writeTimes } from '../support/fixtures/served.js';
import { FixtureDeployment, storeOver } from '../support/drives/deployment.js';
import { body, finalizeWithMd5 } from '../support/drives/test-set.js';
import { serve } from '../support/servers/serve-fixture.js';
import { temporaryFolder } from '../support/folders.js';

const TIERS = 'config/tier-config.bin';

/** Starts the tier's server on its original drive. */
function startTier(folder: string): Promise<RunningServer> {
  const { manifest, layout } = unpackFixture('2025-tier', folder);
  return startServer({ drives: layout, ...manifest.credentials });
}

/** Rewrites the tier's address on the drives to its current one, which must have the same length. */
async function moveTier(fixture: FixtureDeployment, url: string): Promise<void> {
  const store = storeOver(fixture);
  const chunks: Buffer[] = [];
  for await (const chunk of (await store.open(SYSTEM_VOLUME, TIERS, {})).read()) chunks.push(Buffer.from(chunk));
  const text = Buffer.concat(chunks).toString('latin1');
  const moved = text.replace(/http:\/\/127\.0\.0\.1:\d{5}/, url);
  expect(moved).not.toBe(text);
  expect(moved).toHaveLength(text.length);
  await store.put(SYSTEM_VOLUME, TIERS, body(Buffer.from(moved, 'latin1')), {
    metaUser: new Map(),
    finalize: finalizeWithMd5,
  });
  await store.idle();
}

it('a read of data that MinIO has tiered returns each version unchanged, completely and in ranges, while its tier is online', async () => {
  using folder = temporaryFolder('tier');
  await using tier = await startTier(folder.toString());
  await using hot = new FixtureDeployment('2025-tiered');
  const { fixture } = hot;
  const times = writeTimes(fixture);
  await moveTier(hot, tier.url);
  await Promise.all(hot.drives.map((drive) => drive.close()));
  await using server = await serve(fixture);
  await expectEverything(server.s3, fixture, times);

  const moved = { Bucket: 'versionsopen', Key: 'cold/3' };
  const get = async (Range?: string): Promise<Buffer> => {
    const { Body } = await server.s3.send(new GetObjectCommand({ ...moved, ...(Range && { Range }) }));
    return Buffer.from(await Body!.transformToByteArray());
  };
  expect((await get('bytes=1999999-2000100')).equals((await get()).subarray(1_999_999, 2_000_101))).toBe(true);

  await tier.close();
  await expect(get()).rejects.toMatchObject({
    name: 'ServiceUnavailable',
    message: expect.not.stringContaining('127.0.0.1') as string,
  });
});
