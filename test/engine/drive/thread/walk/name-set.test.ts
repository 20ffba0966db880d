import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { compareKeys } from '../../../../../src/shared/base/index.js';
import { NameSet } from '../../../../../src/engine/drive/thread/walk/name-set.js';

const LETTERS = ['a', 'b', '-', 'é', '\uffee', '\u{1F600}'];

/** Returns the names in the set that sort at or after `from`, and the end of the range of names that the set covers. */
function namesFrom(set: NameSet, from: string): { names: string[]; end: string | undefined } {
  const names: string[] = [];
  let position: string | undefined = from;
  for (let page = set.pageAt(from); page !== undefined && position !== undefined; page = set.pageAt(position ?? '')) {
    const start: string = position;
    names.push(...page.keyParts.filter((name) => compareKeys(name, start) >= 0));
    position = page.next;
  }
  return { names, end: position };
}

describe('a packed set of names', () => {
  it.each([1, 2, 3])('equals a sorted list after random additions and deletions (seed %i)', (seed) => {
    const dice = fc.sample(fc.noBias(fc.nat(999)), { seed, numRuns: 60_000 });
    const letter = (): string => LETTERS[dice.pop()! % LETTERS.length]!;
    const set = new NameSet(Infinity, '');
    const model = new Set<string>();
    for (const addedShare of [0.9, 0.5, 0.01]) {
      for (let step = 0; step < 4000; step++) {
        const name = Array.from({ length: 4 }, letter).join('') + 'x'.repeat(200);
        expect(set.mayHave(name)).toBe(model.has(name));
        const change = dice.pop()! / 1000 < addedShare ? 'add' : 'delete';
        set[change](name);
        model[change](name);
      }
      expect(namesFrom(set, '')).toEqual({ names: [...model].sort(compareKeys), end: undefined });
    }
    for (const name of model) set.delete(name);
    expect(set.bytes).toBeLessThan(5000);
  });

  it('takes little more memory than the names', () => {
    const set = new NameSet(Infinity, '');
    for (let i = 0; i < 50_000; i++) set.add(`object-${String((i * 7919) % 50_000).padStart(12, '0')}`);
    expect(set.bytes).toBeLessThan(50_000 * 20 * 1.3);
  });

  it('keeps only a range from its start name if the names exceed its memory limit, and successive ranges cover all names', () => {
    const all = Array.from({ length: 5000 }, (_, i) => String(i).padStart(60, '0'));
    const found: string[] = [];
    let ranges = 0;
    for (let anchor: string | undefined = ''; anchor !== undefined; ranges++) {
      const set = new NameSet(64 * 1024, anchor);
      for (let i = 0; i < all.length; i++) set.add(all[(i * 7919) % all.length]!);
      expect(set.bytes).toBeLessThanOrEqual(64 * 1024);
      const { names, end } = namesFrom(set, anchor);
      found.push(...names);
      anchor = end;
    }
    expect(found).toEqual(all);
    expect(ranges).toBeGreaterThan(4);
  });
});

it('a name with a lone surrogate does not match a stored name that has the complete surrogate pair', () => {
  const names = new NameSet(1_000_000, '');
  names.add('a😀');
  expect([names.mayHave('a\ud83d'), names.mayHave('a😀')]).toEqual([false, true]);
});
