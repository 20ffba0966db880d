import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InFlightMap } from '../../../src/shared/base/index.js';

describe('InFlightMap', () => {
  it('has the entries of a Map, in the same order, after any changes', () => {
    const change = fc.tuple(fc.constantFrom('set', 'set', 'delete', 'clear'), fc.nat(8));
    fc.assert(
      fc.property(fc.array(change, { maxLength: 60 }), (changes) => {
        const expected = new Map<number, object>();
        const map = new InFlightMap<number, object>();
        for (const [step, [kind, key]] of changes.entries()) {
          for (const target of [expected, map]) target[kind](key, { step });
          expect([map.size, map.has(key), map.get(key)]).toEqual([expected.size, expected.has(key), expected.get(key)]);
        }
        expect([...map]).toEqual([...expected]);
        expect([...map.keys()]).toEqual([...expected.keys()]);
        expect([...map.values()]).toEqual([...expected.values()]);
      }),
      { seed: 1 },
    );
  });

  it('skips entries that are deleted during an iteration', () => {
    const map = new InFlightMap<number, object>();
    for (const key of [1, 2, 3]) map.set(key, {});
    const seen: number[] = [];
    for (const [key] of map) {
      seen.push(key);
      map.delete(key);
      map.delete(2);
    }
    expect(seen).toEqual([1, 3]);
  });
});
