// @module-tag long
/** Rescues objects that MinIO stored encrypted or compressed from drives that are renamed or damaged. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { flipBits, unpackFixture, type Fixture } from '../../support/fixtures/fixture.js';
import { MTS } from '../../support/servers/server-process.js';
import { IS_SOAK } from '../../support/soak.js';
import { contentKeys } from '../../support/fixtures/content-keys.js';
import { scrambleDrives, saveAll, sha256Of, driveSnapshot } from '../../support/drives/rescue-harness.js';

let root: string;
beforeAll(() => (root = mkdtempSync(join(tmpdir(), 'mts-test-rescue-content-'))));
afterAll(() => rmSync(root, { recursive: true }));

function keysOf({ manifest }: Fixture): { readonly kms: string; readonly customer: string[] } {
  return {
    kms: manifest.env['MINIO_KMS_SECRET_KEY']!,
    customer: manifest.customerKey === undefined ? [] : [`content/ssec=${manifest.customerKey}`],
  };
}

function expectSaved(fixture: Fixture, results: Awaited<ReturnType<typeof saveAll>>): void {
  for (const [bucket, { objects }] of Object.entries(fixture.manifest.buckets)) {
    for (const [key, versions] of Object.entries(objects)) {
      const { size, etag, sha256 } = versions.at(-1)!;
      const result = results.find((one) => one.bucket === bucket && one.key === key)!;
      expect(result, key).toMatchObject({ outcome: 'copied', size, etag });
      expect(sha256Of(result.target), key).toBe(sha256);
    }
  }
}

function firstParts(drive: string): string[] {
  return readdirSync(drive, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('/part.1'))
    .map((path) => join(drive, path));
}

function flipMiddle(file: string): void {
  const bytes = readFileSync(file);
  bytes[Math.floor(bytes.length / 2)]! ^= 1;
  writeFileSync(file, bytes);
}

describe('encrypted and compressed objects', () => {
  it.each(['2025-content', ...(IS_SOAK ? ['2025-sse'] : [])])(
    'of %s are saved as their clients wrote them, with their ETags, and the drives stay as they were',
    async (name) => {
      const into = join(root, name);
      const fixture = unpackFixture(name, into);
      const paths = scrambleDrives(fixture.drives, 11);
      const before = driveSnapshot(join(into, name, 'drives'));
      expectSaved(fixture, await saveAll(paths, join(into, 'saved'), { keys: keysOf(fixture) }));
      // A second run finds all objects already saved.
      expect(
        (await saveAll(paths, join(into, 'saved'), { keys: keysOf(fixture) })).every(
          ({ outcome }) => outcome === 'present',
        ),
      ).toBe(true);
      expect(driveSnapshot(join(into, name, 'drives'))).toEqual(before);
    },
  );

  it('are saved from three of four drives, although one of the three has flipped bits', async () => {
    const fixture = unpackFixture('2025-sse', join(root, 'half'));
    flipBits(fixture.drives[0]!, 3);
    expectSaved(
      fixture,
      await saveAll([fixture.drives[3]!, fixture.drives[0]!, fixture.drives[1]!], join(root, 'half-saved'), {
        keys: keysOf(fixture),
      }),
    );
  });

  it('are reported and skipped if their keys are missing or wrong; unencrypted objects are saved', async () => {
    const fixture = unpackFixture('2025-content', join(root, 'keyless'));
    const { kms } = keysOf(fixture);
    const without = await saveAll(fixture.drives, join(root, 'without'));
    const wrong = await saveAll(fixture.drives, join(root, 'wrong'), {
      keys: { kms: `fixture-key:${Buffer.alloc(32).toString('base64')}`, customer: [`/=${'00'.repeat(32)}`] },
    });
    const others = await saveAll(fixture.drives, join(root, 'others'), {
      keys: { kms, customer: [`content/other=${fixture.manifest.customerKey!}`] },
    });
    for (const [key, versions] of Object.entries(fixture.manifest.buckets['content']!.objects)) {
      const { sse, size } = versions.at(-1)!;
      const of = (results: typeof without) => results.find((one) => one.key === key)!;
      expect(of(without), key).toMatchObject({
        size,
        outcome: sse === undefined ? 'copied' : 'failed',
        why:
          sse === undefined
            ? ''
            : (expect.stringContaining(
                sse === 'SSE-C' ? 'customer-provided key' : 'MINIO_KMS_SECRET_KEY is not set',
              ) as string),
      });
      expect(of(wrong), key).toMatchObject({
        outcome: sse === undefined ? 'copied' : 'failed',
        why: sse === undefined ? '' : (expect.stringMatching(/is not the one that/) as string),
      });
      expect(of(others), key).toMatchObject({ outcome: sse === 'SSE-C' ? 'failed' : 'copied' });
      expect(existsSync(join(root, 'without', 'content', key))).toBe(sse === undefined);
    }
  });

  it.each(['2025-content', ...(IS_SOAK ? ['2025-sse'] : [])])(
    'of %s with too few shards are saved in the ranges that decrypt, which match the original',
    async (name) => {
      const into = join(root, `partial-${name}`);
      const fixture = unpackFixture(name, into);
      const keys = keysOf(fixture);
      const whole = new Map(
        (await saveAll(fixture.drives, join(into, 'whole'), { keys })).map(({ bucket, key, target }) => [
          `${bucket}/${key}`,
          target,
        ]),
      );
      const isAlone = fixture.drives.length === 1;
      // One of four drives has too few shards. In a single-drive fixture, the first part of each object is damaged
      // instead.
      if (isAlone) for (const file of firstParts(fixture.drives[0]!)) flipMiddle(file);
      let [partial, opened] = [0, 0];
      for (const [i, drive] of fixture.drives.entries()) {
        for (const { bucket, key, outcome, holes, size, target, why } of await saveAll([drive], join(into, `of-${i}`), {
          isPartial: true,
          keys,
        })) {
          if (outcome !== 'partial') {
            expect([outcome, why], key).toEqual(['copied', '']);
            continue;
          }
          const [got, wanted] = [readFileSync(target), readFileSync(whole.get(`${bucket}/${key}`)!)];
          expect([got.length, size], key).toEqual([wanted.length, wanted.length]);
          expect(readFileSync(`${target}.holes`, 'utf8')).toContain(`"size":${size}`);
          for (const hole of holes) wanted.fill(0, hole.start, hole.start + hole.length);
          expect(got.equals(wanted), `${key} from drive ${i + 1}`).toBe(true);
          partial++;
          opened += size - holes.reduce((sum, { length }) => sum + length, 0);
        }
      }
      expect(partial).toBeGreaterThan(2);
      expect(opened).toBeGreaterThan(isAlone ? 1_000_000 : 300_000);
      expect(
        readdirSync(into, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.stored')),
      ).toEqual([]);
    },
  );

  it('are written to standard output by `rescue cat`, given the keys', { tags: ['soak'] }, () => {
    const fixture = unpackFixture('2025-content', join(root, 'cat'));
    const { kms, customer } = keysOf(fixture);
    const cat = (key: string, env: Record<string, string>, ...flags: string[]): string =>
      execFileSync(process.execPath, [MTS, 'rescue', 'cat', ...flags, ...fixture.drives, `content/${key}`], {
        env: { ...process.env, ...env },
        maxBuffer: 64 * 1024 * 1024,
        stdio: ['ignore', 'pipe', 'pipe'],
      }).toString('latin1');
    const { size } = fixture.manifest.buckets['content']!.objects['sealed-text.txt']!.at(-1)!;
    expect(cat('sealed-text.txt', { MINIO_KMS_SECRET_KEY: kms })).toHaveLength(size);
    expect(cat('ssec.txt', {}, '--enc-c', customer[0]!)).toHaveLength(10_000);
    expect(cat('ssec.txt', { MC_ENC_C: customer[0]! })).toHaveLength(10_000);
    expect(() => cat('sealed-text.txt', {})).toThrow(/MINIO_KMS_SECRET_KEY is not set/);
  });
});

it('rescue refuses a malformed SSE-C key without printing it, and decrypts each object with the key of the longest matching prefix', () => {
  for (const text of ['', 'bucket', 'bucket=', 'bucket=c2hvcnQ=', `${'ab'.repeat(32)}`])
    expect(() => contentKeys({ customer: [text] }), text).toThrow(/^invalid SSE-C key$/);
  const keysFor = contentKeys({
    customer: [`b/=${'11'.repeat(32)}`, `b/deep=er=${Buffer.alloc(32, 0x22).toString('base64')}`],
  });
  const metaSys = new Map([['X-Minio-Internal-Server-Side-Encryption-Sealed-Key', Buffer.from('')]]);
  expect(Buffer.from(keysFor({ metaSys }, { bucket: 'b', key: 'deep=er/x' }).customer!)[0]).toBe(0x22);
  expect(Buffer.from(keysFor({ metaSys }, { bucket: 'b', key: 'x' }).customer!)[0]).toBe(0x11);
  expect(keysFor({ metaSys }, { bucket: 'c', key: 'x' }).customer).toBeUndefined();
});
