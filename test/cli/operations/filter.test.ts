import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readNames, readRules } from '../../../src/cli/operations/filter/read.js';
import { temporaryFolder } from '../../support/folders.js';

async function fromFile<T>(content: string | Buffer, read: (files: string[]) => Promise<T>): Promise<T> {
  using root = temporaryFolder('filter');
  const path = join(String(root), 'list');
  writeFileSync(path, content);
  return await read([path]);
}

test.each([
  '*.tmp',
  '-*.tmp',
  '- ',
  '- ***',
  '- [a',
  '- a]',
  '- {a',
  '- a}',
  '- [z-a]',
  '- []',
  '- a\\b',
  '- {{a)|(b}}',
  '- {{(?i)a}}',
])('the invalid filter rule %j is refused', (rule) =>
  expect(readRules({ filter: [rule] })).rejects.toThrow(`Invalid --filter (\`${rule}\`)`),
);

test('in a filter pattern, [!b] does not match a slash, and ** matches line breaks', async () => {
  const rules = await readRules({ filter: ['- a[!b]c', '- x**y'] });
  expect(['abc', 'a/c', 'axc', 'x\ny'].filter((name) => rules.selects(name))).toEqual(['abc', 'a/c']);
});

test('matching a pattern with many stars does not hang', async () => {
  const rules = await readRules({ filter: [`- ${'*a'.repeat(30)}b`, `- ${'**a'.repeat(30)}b`] });
  expect([rules.selects('a'.repeat(1000)), rules.selects(`${'a'.repeat(1000)}b`)]).toEqual([true, false]);
});

test.each(['utf8', 'utf16le'] as const)(
  'a --files-from list with a byte-order mark and CRLF line ends is read: %s',
  async (encoding) => {
    const bytes = Buffer.from('\uFEFFé\r\n./d\r\n./d/b\r\nmissing', encoding);
    const names = await fromFile(bytes, (files) => readNames({ 'files-from': files }));
    expect(['é', 'd/b', 'd/c'].map((name) => names.selects(name))).toEqual([true, true, false]);
    expect(names.unmatched()).toEqual(['missing']);
  },
);

test('names in a NUL-separated list are taken literally', async () => {
  const names = await fromFile('a\0 b\r\n\0#c', (files) => readNames({ 'files-from0': files }));
  expect(['a', ' b\r\n', '#c', 'b'].map((name) => names.selects(name))).toEqual([true, true, true, false]);
});

test.each([
  ['a\0b', /NUL/],
  [Buffer.from('é', 'latin1'), /not UTF-8/],
  ['a\r\n\n- b', /line 3 .*it is a rule/],
  ['a\n'.repeat(10_001), /more than 10,000/],
])(
  'an --exclude-from file is refused if it has a NUL, invalid UTF-8, a filter rule or more than 10,000 lines (case %#)',
  (content, reason) =>
    expect(fromFile(content, (files) => readRules({ 'exclude-from': files }))).rejects.toThrow(reason),
);

test('the rules of --exclude-from take precedence over --filter, which takes precedence over --filter-from', async () => {
  const first = await fromFile('a', (files) => readRules({ filter: ['+ a'], 'exclude-from': files }));
  const last = await fromFile('- a', (files) => readRules({ 'filter-from': files, filter: ['+ a'] }));
  expect([first.selects('a'), last.selects('a')]).toEqual([false, true]);
});
