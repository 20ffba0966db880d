import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { MirrorEntry } from '../../../../src/cli/operations/mirror/listing.js';
import { compilePattern, matchesAny } from '../../../../src/cli/operations/filter/name-filter.js';
import { sideBySide } from '../../../../src/cli/operations/mirror/side-by-side.js';

const object = (name: string): MirrorEntry => ({
  name,
  sizeBytes: 1,
  modifiedMs: 0,
  etag: 'e',
  storageClass: '',
  state: 'e',
});
const unreadable = (name: string): MirrorEntry => ({ ...object(name), etag: '', obstacle: new Error('EACCES') });

// eslint-disable-next-line @typescript-eslint/require-await
async function* listing(entries: readonly MirrorEntry[]): AsyncGenerator<MirrorEntry> {
  yield* entries;
}

async function pairs(source: readonly MirrorEntry[], target: readonly MirrorEntry[]) {
  const all: (readonly [string | undefined, string | undefined])[] = [];
  for await (const pair of sideBySide(listing(source), listing(target)))
    all.push([pair.source?.name, pair.target?.name]);
  return all;
}

const sorted = (names: readonly string[]): MirrorEntry[] =>
  [...names].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b))).map(object);

describe('two listings side by side', () => {
  it('pair exactly the names that both have', async () => {
    const names = fc.uniqueArray(
      fc.string({ minLength: 1, maxLength: 4, unit: fc.constantFrom('a', 'b', '/', '-', 'é', '😀') }),
    );
    await fc.assert(
      fc.asyncProperty(names, names, async (left, right) => {
        const found = new Set((await pairs(sorted(left), sorted(right))).map(([a, b]) => `${a}|${b}`));
        const wanted = [...new Set([...left, ...right])].map(
          (name) => `${left.includes(name) ? name : undefined}|${right.includes(name) ? name : undefined}`,
        );
        expect(found).toEqual(new Set(wanted));
      }),
      { seed: 1 },
    );
  });

  it('never treat a name below an unreadable directory as missing', async () => {
    expect(await pairs([unreadable('d/'), object('e')], ['d/a', 'd/b', 'e'].map(object))).toEqual([
      ['d/', undefined],
      ['d/', 'd/a'],
      ['d/', 'd/b'],
      ['e', 'e'],
    ]);
  });

  it('are refused if one is out of order, because missing names cannot be determined', async () => {
    await expect(pairs(['b', 'a'].map(object), ['a', 'b'].map(object))).rejects.toThrow(/`a` came after `b`/);
  });
});

describe('patterns', () => {
  it('match the whole name with * and ?', () => {
    expect(matchesAny(['*.tmp', 'a?c'].map(compilePattern), 'dir/x.tmp')).toBe(true);
    expect(matchesAny([compilePattern('a?c')], 'abc')).toBe(true);
    expect(matchesAny([compilePattern('a.c')], 'abc')).toBe(false);
    expect(matchesAny([compilePattern('tmp')], 'x.tmp')).toBe(false);
  });
});
