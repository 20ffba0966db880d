import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { choosePool, hashOrder, setChooser, type PoolSpace } from '../../../src/engine/cluster/placement.js';
import type { DriveInfo } from '../../../src/engine/drive/index.js';

const ID = '7d3f4c63-373a-4d1b-a89c-e7e930f93cfc';

describe('the erasure set', () => {
  it.each([
    ['docs.txt', 1, 2, 0, 0],
    ['edge-1m', 0, 1, 0, 0],
    ['one-byte', 0, 2, 0, 2],
    ['zero', 0, 0, 0, 2],
    ['a/b/c', 1, 1, 1, 3],
    ['unicode/文件-é.txt', 1, 2, 0, 0],
    ['v/three', 0, 2, 1, 3],
    ['config/config.json', 1, 0, 1, 1],
    ['dir__XLDIR__', 0, 2, 1, 1],
  ])('of the key %s is the one that MinIO chooses', (key, crc2, crc3, sip2, sip4) => {
    expect(setChooser('CRCMOD', ID, 2)(key)).toBe(crc2);
    expect(setChooser('CRCMOD', ID, 3)(key)).toBe(crc3);
    expect(setChooser('SIPMOD', ID, 2)(key)).toBe(sip2);
    expect(setChooser('SIPMOD+PARITY', ID, 4)(key)).toBe(sip4);
  });
});

describe('the order of shards', () => {
  it.each([
    ['bucket/object', 4, [4, 1, 2, 3]],
    ['bucket/object', 16, [8, 9, 10, 11, 12, 13, 14, 15, 16, 1, 2, 3, 4, 5, 6, 7]],
    ['docs.txt', 4, [3, 4, 1, 2]],
    ['docs.txt', 6, [1, 2, 3, 4, 5, 6]],
    ['a', 5, [4, 5, 1, 2, 3]],
  ])('of the key %s on %i drives is the same as in MinIO', (name, count, order) =>
    expect(hashOrder(name, count)).toEqual(order),
  );

  it('is a permutation', () => {
    fc.assert(
      fc.property(fc.string(), fc.integer({ min: 1, max: 16 }), (name, count) => {
        expect(hashOrder(name, count).sort((a, b) => a - b)).toEqual(
          Array.from({ length: count }, (_, index) => index + 1),
        );
      }),
    );
  });
});

describe('the pool of a new object', () => {
  const GiB = 1024 ** 3;
  const drive = (freeBytes: number, totalBytes = 100 * GiB, freeInodes = 1e6): DriveInfo => ({
    totalBytes,
    freeBytes,
    usedBytes: totalBytes - freeBytes,
    totalInodes: 2e6,
    freeInodes,
    deviceId: 1,
    folderInode: 2,
    isRootDevice: false,
  });
  const pool = (index: number, drives: (DriveInfo | undefined)[], more: Partial<PoolSpace> = {}): PoolSpace => ({
    index,
    setCount: 1,
    parity: 2,
    drives,
    ...more,
  });
  const four = (info: DriveInfo) => [info, info, info, info];

  it('is chosen at random, weighted by its free space multiplied by its number of erasure sets', () => {
    const pools = [pool(0, four(drive(50 * GiB))), pool(1, four(drive(50 * GiB)), { setCount: 3 })];
    expect([0, 0.24, 0.26, 0.99].map((fraction) => choosePool(pools, 1, fraction))).toEqual([0, 0, 1, 1]);
  });
  it('has no nearly full drive while another pool has space', () => {
    expect(
      choosePool([pool(0, [drive(10 * GiB), ...four(drive(90 * GiB))]), pool(1, four(drive(20 * GiB)))], 1, 0),
    ).toBe(1);
    expect(choosePool([pool(0, four(drive(10 * GiB)))], 1, 0)).toBe(0);
  });
  it('is one that has a write quorum, even if the only such pool is nearly full', () => {
    const [roomy, tight] = [drive(90 * GiB), drive(10 * GiB)];
    for (const lost of [undefined, { ...roomy, refusesWrites: 'read-only' as const }])
      expect(choosePool([pool(0, [roomy, roomy, lost, lost]), pool(1, four(tight))], 1, 0)).toBe(1);
  });
  it('may be a pool with more offline drives than its parity, if no pool is healthier', () => {
    const lacking = (index: number, count: number) =>
      pool(
        index,
        Array.from({ length: 16 }, (_, slot) => (slot < count ? undefined : drive(50 * GiB))),
        { parity: 4 },
      );
    expect(choosePool([lacking(0, 8), lacking(1, 6)], 1, 0)).toBe(1);
    expect(choosePool([lacking(0, 6), lacking(1, 4)], 1, 0)).toBe(1);
  });
  it.each([
    ['the object does not fit', pool(0, four(drive(1 * GiB))), 4 * GiB],
    ['too few inodes are free', pool(0, four(drive(50 * GiB, 100 * GiB, 999))), 1],
    ['a drive would be more than 99 % full', pool(0, four(drive(1 * GiB))), GiB],
    ['fewer than half of the drives are known', pool(0, [drive(50 * GiB), undefined, undefined, undefined]), 1],
  ])('is not chosen, so that the write is refused, if %s', (_, candidate, size) =>
    expect(choosePool([candidate], size, 0.5)).toBeUndefined(),
  );
  it('may have one full drive, unless another pool has no full drive or the object is being moved between pools', () => {
    const drives = four(drive(5 * GiB)).with(0, drive(0));
    expect(choosePool([pool(0, drives)], 1, 0)).toBe(0);
    expect(choosePool([pool(0, drives), pool(1, four(drive(2 * GiB)))], 1, 0)).toBe(1);
    expect(choosePool([pool(0, drives, { needsEveryDrive: true })], 1, 0)).toBeUndefined();
    expect(choosePool([pool(0, drives.with(1, drive(0)))], 1, 0)).toBeUndefined();
  });
  it('may be a small pool if the size of the object is unknown', () => {
    expect(choosePool([pool(0, four(drive(GiB / 8, GiB / 4)))], undefined, 0)).toBe(0);
  });
  it('may be on file systems without an inode table', () => {
    expect(choosePool([pool(0, four({ ...drive(50 * GiB), totalInodes: 0, freeInodes: 0 }))], undefined, 0)).toBe(0);
  });
});
