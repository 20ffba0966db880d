/** Exported names, file names and test titles use standard terms instead of the project's former private ones. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const PRIVATE_TERMS =
  /\b(places?|lanes?|judg\w+|verdicts?|tell(s|ing)?|told|sightings?|pictures?|owe[ds]?|life|doors?|mend(s|ed)?|litter|wish(es)?|anew|rotted|somebody|nobody|everybody|whoever)\b/;

/** Phrases in which a forbidden word has its standard meaning: an in-place update, and SIMD lanes. */
const STANDARD_SENSES = /\b(in place|(md5|simd) lanes?)\b/g;

const EXPORTED_NAME =
  /^export (?:default |abstract |async )*(?:function\*?|class|interface|type|const|let) (?<text>\w+)/gm;

/** The string argument of `it(`, `it.skipIf(...)(` or `it.each([...])(` that a function or options follow. */
const TEST_TITLE =
  /(?:\b(?:describe|it|test)(?:\.\w+)*|\))\(\s*(['"`])(?<text>(?:\\.|(?!\1).)*)\1,\s*(?:async |\(|\{|\w+\))/g;

const root = join(import.meta.dirname, '../..');
const sources = ['src', 'commands', 'test', 'bench']
  .flatMap((top) => readdirSync(join(root, top), { recursive: true, encoding: 'utf8' }).map((name) => join(top, name)))
  .filter((path) => /\.tsx?$/.test(path))
  .map((path) => ({ path, code: readFileSync(join(root, path), 'utf8') }));

function hasPrivateTerm(text: string): boolean {
  const words = text
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replace(/[_-]/g, ' ')
    .toLowerCase();
  return PRIVATE_TERMS.test(words.replace(STANDARD_SENSES, ''));
}

it('file names use standard terms', () => {
  expect(sources.map(({ path }) => path).filter(hasPrivateTerm)).toEqual([]);
});

it.each([
  ['exported names', EXPORTED_NAME, ''],
  ['test titles', TEST_TITLE, 'test'],
])("%s contain none of the project's former private terms", (_, pattern, directory) => {
  const found = sources
    .filter(({ path }) => path.startsWith(directory))
    .flatMap(({ path, code }) => [...code.matchAll(pattern)].map(({ groups }) => ({ path, text: groups!['text']! })));
  expect(found.length).toBeGreaterThan(1000);
  expect(found.filter(({ text }) => hasPrivateTerm(text))).toEqual([]);
});
