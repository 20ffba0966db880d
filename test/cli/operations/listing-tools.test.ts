import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sumFolders } from '../../../src/cli/operations/objects/disk-usage.js';
import { expandFormat, makeFilter, splitCommand } from '../../../src/cli/operations/objects/find.js';
import { FirstLines } from '../../../src/cli/operations/objects/first-lines.js';
import type { Listed } from '../../../src/cli/operations/objects/list.js';
import { matchesWildcard } from '../../../src/shared/base/index.js';

const file = (name: string, sizeBytes = 1, modifiedAt = new Date(0)): Listed => ({
  type: 'file',
  name,
  key: name,
  bucket: 'b',
  sizeBytes,
  modifiedAt,
  etag: '',
  storageClass: '',
  versionOrdinal: 1,
});
// eslint-disable-next-line @typescript-eslint/require-await
async function* from(...entries: Listed[]): AsyncGenerator<Listed> {
  yield* entries;
}
async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const gathered: T[] = [];
  for await (const item of items) gathered.push(item);
  return gathered;
}

test('sizes are summed per prefix, children before parents', async () => {
  const usage = await all(sumFolders(from(file('a', 1), file('d/a', 2), file('d/x/b', 4), file('e/c', 8)), Infinity));
  expect(usage.map(({ path, sizeBytes, count }) => [path, sizeBytes, count])).toEqual([
    ['d/x', 4, 1],
    ['d', 6, 2],
    ['e', 8, 1],
    ['', 15, 4],
  ]);
});

test('a depth limit hides prefixes but includes their sizes', async () => {
  const usage = await all(sumFolders(from(file('d/x/b', 4), file('e/c', 8)), 2));
  expect(usage.map(({ path, sizeBytes }) => [path, sizeBytes])).toEqual([
    ['d', 4],
    ['e', 8],
    ['', 12],
  ]);
  expect(await all(sumFolders(from(file('d/x/b', 4)), 1))).toEqual([{ path: '', sizeBytes: 4, count: 1 }]);
});

test('the total of a listing is the sum of its sizes, for any prefixes', async () => {
  const names = fc.uniqueArray(fc.stringMatching(/^[ab](\/[ab]){0,3}$/), { maxLength: 20 });
  await fc.assert(
    fc.asyncProperty(names, fc.integer({ min: 1, max: 4 }), async (keys, depth) => {
      const usage = await all(sumFolders(from(...keys.sort().map((key, index) => file(key, index))), depth));
      expect(usage.at(-1)).toEqual({
        path: '',
        sizeBytes: keys.reduce((sum, _key, index) => sum + index, 0),
        count: keys.length,
      });
    }),
    { numRuns: 200 },
  );
});

test.each([
  ['*.txt', 'a/b.txt', true],
  ['?.txt', 'ab.txt', false],
  ['*a*b*', 'xxaxxbxx', true],
  ['', '', true],
  ['*', '', true],
  ['a*b', 'acd', false],
])(
  'in a wildcard pattern, * matches any text, including slashes, and ? matches one character: %j against %j',
  (pattern, text, fits) => {
    expect(matchesWildcard(pattern, text)).toBe(fits);
  },
);

test('patterns match the same names as their equivalent regular expressions', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^[ab*?]{0,8}$/), fc.stringMatching(/^[ab]{0,10}$/), (pattern, text) => {
      const regex = new RegExp(`^${pattern.replaceAll('*', '.*').replaceAll('?', '.')}$`);
      expect(matchesWildcard(pattern, text)).toBe(regex.test(text));
    }),
    { numRuns: 2000 },
  );
});

test('a pattern of many stars does not hang', () => {
  expect(matchesWildcard('*a'.repeat(30) + 'b', 'a'.repeat(5000))).toBe(false);
});

test('find filters by base name, whole name, size and age', () => {
  const entry = file('d/a.txt', 100, new Date(1000));
  const root = { prefix: 'loc/b/', anchor: 'loc/b/', hasLeadingSlash: false };
  const fits = (filter: Parameters<typeof makeFilter>[0]): boolean => makeFilter(filter, root)('loc/b/d/a.txt', entry);
  expect(fits({ name: 'a.*' })).toBe(true);
  expect(fits({ name: 'd*' })).toBe(false);
  expect(fits({ path: 'loc/b/d/*' })).toBe(true);
  expect(fits({ ignore: '*.txt' })).toBe(false);
  expect(fits({ regex: 'd/a' })).toBe(true);
  expect(fits({ largerThan: 100 })).toBe(false);
  expect(fits({ smallerThan: 101 })).toBe(true);
  expect(fits({ before: new Date(1000) })).toBe(false);
  expect(fits({ after: new Date(999) })).toBe(true);
  expect(() => fits({ regex: '(' })).toThrow('not a valid regular expression');
});

test('the command of find --exec is split into words as a shell would, and an unterminated quote is refused', () => {
  expect(splitCommand(`cp {} '/tmp/a b/' "q\\"x" a\\ b x''y`)).toEqual(['cp', '{}', '/tmp/a b/', 'q"x', 'a b', 'xy']);
  expect(() => splitCommand("echo 'open")).toThrow('unterminated quote');
});

test('an output format of find leaves unknown placeholders unchanged', () => {
  expect(expandFormat('{} {"base"} {nope} {', { '': 'loc/b/k', base: 'k' })).toBe('loc/b/k "k" {nope} {');
});

test('head returns exactly the first N lines, however the input is split into chunks', () => {
  fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 1, maxLength: 30 }),
      fc.integer({ min: 1, max: 5 }),
      (cuts, count) => {
        const text = cuts.map((n) => 'x'.repeat(n)).join('\n') + '\n';
        const lines = new FirstLines(count);
        let out = '';
        for (let at = 0; at < text.length && !lines.isDone; at += 3)
          out += Buffer.from(lines.take(Buffer.from(text.slice(at, at + 3)))).toString();
        expect(out).toBe(text.split('\n').slice(0, Math.min(count, cuts.length)).join('\n') + '\n');
      },
    ),
  );
});
