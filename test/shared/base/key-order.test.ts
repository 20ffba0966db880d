import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareKeys, keyAfter, keyAfterPrefix, mergeByKey } from '../../../src/shared/base/key-order.js';

const key = fc.string({ unit: 'binary', maxLength: 12 });

describe('order of keys', () => {
  it('is the order of their UTF-8 bytes', () => {
    fc.assert(
      fc.property(key, key, (a, b) => {
        expect(Math.sign(compareKeys(a, b))).toBe(Math.sign(Buffer.compare(Buffer.from(a), Buffer.from(b))));
      }),
      { numRuns: 2000 },
    );
  });

  it('puts an emoji after the last character of the basic plane', () => {
    expect(compareKeys('\u{1F600}', '\uFFFD')).toBeGreaterThan(0);
  });

  it('has no key between a key and its computed successor', () => {
    expect(compareKeys('a', keyAfter('a'))).toBeLessThan(0);
    expect(compareKeys(keyAfter('a'), 'a\0\0')).toBeLessThan(0);
  });

  it('sorts every key with a prefix below the computed upper bound of that prefix', () => {
    fc.assert(
      fc.property(key, key, (prefix, rest) => {
        fc.pre(!rest.startsWith('\u{10FFFF}'));
        expect(compareKeys(prefix + rest, keyAfterPrefix(prefix))).toBeLessThan(0);
      }),
    );
  });
});

describe('merge of two listings', () => {
  async function merged(...[left = [], right = []]: string[][]): Promise<unknown[]> {
    const entries = (keys: string[]) => keys.map((one) => ({ key: one }));
    const rows: unknown[] = [];
    for await (const [name, a, b] of mergeByKey(['Left', entries(left)], ['Right', entries(right)], (one) => one.key))
      rows.push([name, a?.key, b?.key]);
    return rows;
  }

  it('yields each key once, with the sides that have it', () => {
    const listing = fc.uniqueArray(fc.string({ unit: fc.constantFrom('a', '/', '\uFFFD', '😀'), maxLength: 2 }));
    return fc.assert(
      fc.asyncProperty(listing, listing, async (left, right) => {
        const all = [...new Set([...left, ...right])].sort(compareKeys);
        expect(await merged(left.toSorted(compareKeys), right.toSorted(compareKeys))).toEqual(
          all.map((one) => [one, ...[left, right].map((side) => side.find((other) => other === one))]),
        );
      }),
    );
  });

  it('rejects a key that is out of order or repeated', async () => {
    await expect(merged(['b', 'a'], [])).rejects.toThrow('Left is not sorted by key (`a` came after `b`)');
    await expect(merged(['a'], ['a', 'a'])).rejects.toThrow('Right is not sorted');
  });
});
