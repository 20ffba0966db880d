import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const sources = ['src', 'commands']
  .flatMap((root) => readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => `${root}/${path}`))
  .filter((path) => /\.tsx?$/.test(path))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));

it.each([
  ['src/base/error-text.ts', /instanceof Error \? [\w.]+ : (new Error\()?String\(/],
  ['src/base/duration.ts', /\bms\|s\|m\|h\b/],
  ['src/wire/jwt.ts', /typ: 'JWT'|createHmac\('sha512'/],
  ['src/base/signing-key.ts', /`AWS4\$\{/],
  [
    'src/base/parallel.ts',
    /function\*? (forEachParallel|mapParallel|mapInOrder)\b|Promise\.all\(\w+\.slice\(\w+, \w+ \+/,
  ],
  ['src/base/pause.ts', /new Promise<never>\(\(_, reject\) => \{\s+timer = setTimeout/],
])('%s is the only implementation of its job', (owner, pattern) => {
  expect(sources.filter(({ text }) => pattern.test(text)).map(({ path }) => path)).toEqual([owner]);
});
