// @module-tag long
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startServer } from '../../src/server/main/index.js';
import { unpackFixture, type Fixture } from '../support/fixtures/fixture.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { runMts } from '../support/clients/mts.js';

let root: string;
let fixture: Fixture;
let server: Awaited<ReturnType<typeof startServer>>;
let environment: Record<string, string>;
let photos: string;
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-verify-'));
  fixture = unpackFixture('2025-xl4', root);
  photos = Object.keys(fixture.manifest.buckets).find((name) => name.endsWith('-photos'))!;
  const { accessKey, secretKey } = fixture.manifest.credentials;
  server = await startServer({ drives: fixture.layout, accessKey, secretKey });
  environment = { MC_HOST_live: server.url.replace('://', `://${accessKey}:${secretKey}@`) };
});
afterAll(async () => {
  await server.close();
  rmSync(root, { recursive: true });
});

/** The part file on a drive, by its number from 1. */
function partOn(drive: number, key: string): string {
  const folder = join(fixture.drives[drive - 1]!, photos, key);
  return join(
    folder,
    readdirSync(folder).find((name) => name !== 'xl.meta')!,
    'part.1',
  );
}

describe('mts verify ALIAS', () => {
  it('names the drive with a flipped bit, a missing file, or a shard with a valid hash from another object', async () => {
    const whole = await runMts(['verify', 'live'], environment);
    expect([whole.code, whole.stdout]).toEqual([0, expect.stringMatching(/No problems found in \d\d+ items/)]);

    const flipped = readFileSync(partOn(1, 'edge-1m'));
    flipped[7]! ^= 1;
    writeFileSync(partOn(1, 'edge-1m'), flipped);
    rmSync(partOn(2, 'multi/three-parts'));
    copyFileSync(partOn(4, 'edge-1m-minus'), partOn(3, 'edge-1m-minus'));
    const before = snapshotOf(join(fixture.drives[2]!, photos));
    const { code, objects } = await runMts(['verify', '--json', `live/${photos}`], environment);
    expect(code).toBe(1);
    expect(objects.at(-1)).toMatchObject({
      type: 'summary',
      wrong: 3,
      drives: { [fixture.drives[0]!]: 1, [fixture.drives[1]!]: 1, [fixture.drives[2]!]: 1 },
    });
    expect(snapshotOf(join(fixture.drives[2]!, photos))).toEqual(before);
  });
});
