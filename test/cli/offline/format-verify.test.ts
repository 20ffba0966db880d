import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { verifyLayout, type VerifyReport } from '../../../src/cli/offline/index.js';
import { emptyDrive, unpackFixture } from '../../support/fixtures/fixture.js';
import { treeOf } from '../../support/drives/rebuild-harness.js';

let root: string;
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'mts-test-verify-'));
});
afterAll(() => rmSync(root, { recursive: true }));

const verify = (...args: string[]): Promise<VerifyReport> =>
  verifyLayout({ args, address: ':9000', seen: [], environment: { MINIO_CI_CD: '1' } });

describe('format verify', () => {
  it('reports that a server would start on drives that MinIO wrote, even with one emptied, and changes nothing', async () => {
    const { drives } = unpackFixture('2025-xl4', root);
    expect(await verify(...drives)).toMatchObject({
      wouldStart: true,
      pools: [{ setCount: 1, drivesPerSet: 4, isNew: false }],
    });
    emptyDrive(drives[2]!);
    const before = treeOf(root);
    const report = await verify(...drives);
    expect(report.wouldStart).toBe(true);
    expect(report.pools[0]!.drives.map(({ condition }) => condition)).toEqual(['ok', 'ok', 'unformatted', 'ok']);
    expect(treeOf(root)).toBe(before);
  });

  it("reports the server's error if it would not start", async () => {
    const { drives } = unpackFixture('2025-sets', root);
    expect(await verify(...drives.slice(0, 4))).toMatchObject({
      wouldStart: false,
      reason: expect.stringContaining('belongs to a pool of 8 drives') as string,
    });
    expect(await verify(...drives)).toMatchObject({
      wouldStart: false,
      reason: expect.stringContaining('formatted with 4 drives per erasure set') as string,
      hint: expect.stringContaining('MINIO_ERASURE_SET_DRIVE_COUNT=4') as string,
    });
    expect(await verify('http://127.0.0.1/a', '/b')).toMatchObject({
      wouldStart: false,
      reason: expect.stringContaining('mixed style') as string,
    });
    const old = unpackFixture('2017-fs', root);
    expect((await verify(...old.drives, join(root, 'new1'), join(root, 'new2'))).reason).toMatch(/FS format version 1/);
  });

  it('marks an FS drive that replaced a member of an erasure set as old, and reports that the server would still start', async () => {
    const { drives } = unpackFixture('2025-xl4', root);
    const [old] = unpackFixture('2017-fs', root).drives;
    const report = await verify(old!, ...drives.slice(1));
    expect(report).toMatchObject({
      wouldStart: true,
      pools: [
        {
          drives: [
            { condition: 'old', remark: expect.stringContaining('FS format version 1') as string },
            { condition: 'ok' },
            { condition: 'ok' },
            { condition: 'ok' },
          ],
        },
      ],
    });
  });

  it('reports that a server would start on drives of 2017, and that an FS drive would be read-only', async () => {
    expect(await verify(...unpackFixture('2017-fs', root).drives)).toMatchObject({
      wouldStart: true,
      pools: [{ drives: [{ remark: expect.stringContaining('read-only') as string }] }],
    });
    // A MinIO of 2025 erased the drive IDs in these format.json files, but the objects still identify the drives.
    expect(await verify(...unpackFixture('2017-spoilt-by-2025', root).drives)).toMatchObject({
      wouldStart: true,
      reason: '',
      pools: [{ setCount: 1, drivesPerSet: 4 }],
    });
  });

  it('reports that new directories would be formatted', async () => {
    const fresh = [1, 2, 3, 4].map((number) => join(root, `new${number}`));
    fresh.forEach((path) => mkdirSync(path));
    expect(await verify(...fresh)).toMatchObject({
      wouldStart: true,
      pools: [{ isNew: true, drives: [{ condition: 'new' }, {}, {}, {}] }],
    });
  });
});
