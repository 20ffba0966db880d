import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { defaultParity, storageClasses, systemParity, writeShape } from '../../../src/engine/cluster/parity.js';
import { deleteQuorum, halfOf, majorityOf, readQuorum, writeQuorum } from '../../../src/engine/cluster/quorum.js';

describe('parity', () => {
  it('defaults to 0 for one drive, 1 for up to 3, 2 for up to 5, 3 for up to 7, and 4 for larger sets', () => {
    expect([1, 2, 3, 4, 5, 6, 7, 8, 9, 16].map(defaultParity)).toEqual([0, 1, 1, 2, 2, 3, 3, 4, 4, 4]);
  });
  it('of system objects is half of the set', () => expect([1, 4, 5, 16].map(systemParity)).toEqual([0, 2, 2, 8]));

  it('is that of the first pool for all pools', () => {
    expect(storageClasses({ setSizes: [4, 16] })).toEqual({ standard: 2, reduced: 1 });
    expect(() => storageClasses({ setSizes: [16, 4] })).toThrow('at most 2');
  });
  it('of a single drive is zero', () => expect(storageClasses({ setSizes: [1] })).toEqual({ standard: 0, reduced: 0 }));
  it('is taken from the STANDARD and RRS storage class settings if they are set', () => {
    expect(storageClasses({ setSizes: [8], standard: 'EC:3', reduced: 'EC:2' })).toEqual({ standard: 3, reduced: 2 });
    expect(storageClasses({ setSizes: [8], standard: 'EC:0' })).toEqual({ standard: 0, reduced: 0 });
  });
  it.each([
    ['EC:3', undefined, 'at most 2'],
    ['EC:1', 'EC:2', 'exceeds parity 1'],
    ['3', undefined, 'not a valid parity'],
    ['EC:', undefined, 'not a valid parity'],
    [undefined, 'EC:x', 'not a valid parity'],
  ])(
    'is refused if it is malformed, too high for 4 drives, or higher for reduced redundancy than for standard: STANDARD %s, RRS %s',
    (standard, reduced, words) => {
      expect(() => storageClasses({ setSizes: [4], standard, reduced })).toThrow(words);
    },
  );
});

describe('the erasure layout of a write', () => {
  it('is that of the storage class while all drives are online', () =>
    expect(writeShape(12, 4, 0)).toEqual({ dataShards: 8, parityShards: 4 }));
  it('has one more parity shard for each offline drive, and records the upgrade', () => {
    expect(writeShape(12, 4, 1)).toEqual({ dataShards: 7, parityShards: 5, upgradedFrom: 4 });
    expect(writeShape(12, 4, 5)).toEqual({ dataShards: 6, parityShards: 6, upgradedFrom: 4 });
    expect(writeShape(8, 4, 2)).toEqual({ dataShards: 4, parityShards: 4 });
  });
  it('is undefined if more than half of the drives are offline', () => {
    expect(writeShape(4, 2, 3)).toBeUndefined();
    expect(writeShape(3, 1, 2)).toBeUndefined();
    expect(writeShape(1, 0, 1)).toBeUndefined();
  });

  it('always makes read and write quorums overlap', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 16 }), fc.nat(16), (size, offline) => {
        const shape = writeShape(size, defaultParity(size), offline);
        if (shape === undefined) return;
        const { dataShards, parityShards } = shape;
        expect(dataShards + parityShards).toBe(size);
        expect(dataShards).toBeGreaterThanOrEqual(parityShards);
        expect(writeQuorum(dataShards, parityShards) + Math.ceil(size / 2)).toBeGreaterThan(size);
      }),
    );
  });
});

describe('quorums', () => {
  it('are the smallest drive counts at which any two majorities overlap, and a majority overlaps any half', () => {
    for (let size = 1; size <= 16; size++) {
      expect(2 * majorityOf(size)).toBeGreaterThan(size);
      expect(2 * (majorityOf(size) - 1)).toBeLessThanOrEqual(size);
      expect(majorityOf(size) + halfOf(size)).toBe(size + 1);
    }
  });

  it.each([
    [4, 2, 3, 2, 3],
    [6, 3, 4, 3, 4],
    [8, 4, 5, 4, 5],
    [16, 4, 12, 12, 9],
    [2, 1, 2, 1, 2],
    [3, 1, 2, 2, 2],
    [1, 0, 1, 1, 1],
  ])('of %i drives with parity %i are %i to write, %i to read, %i to delete', (size, parity, write, read, remove) => {
    expect([writeQuorum(size - parity, parity), readQuorum(size - parity), deleteQuorum(size)]).toEqual([
      write,
      read,
      remove,
    ]);
  });
});
