import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const sources = ['src', 'commands']
  .flatMap((root) => readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => `${root}/${path}`))
  .filter((path) => /\.tsx?$/.test(path))
  .map((path) => ({ path, text: readFileSync(path, 'utf8') }));

it.each([
  ['src/shared/base/error-text.ts', /instanceof Error \? [\w.]+ : (new Error\()?String\(/],
  ['src/shared/base/duration.ts', /\bms\|s\|m\|h\b/],
  ['src/shared/encoding/jwt.ts', /typ: 'JWT'|createHmac\('sha512'/],
  ['src/shared/base/signing-key.ts', /`AWS4\$\{/],
  [
    'src/shared/base/parallel.ts',
    /function\*? (forEachParallel|mapParallel|mapInOrder)\b|Promise\.all\(\w+\.slice\(\w+, \w+ \+/,
  ],
  ['src/shared/base/pause.ts', /new Promise<never>\(\(_, reject\) => \{\s+timer = setTimeout/],
])('the helper in %s is not implemented again in any other source file', (owner, pattern) => {
  expect(sources.filter(({ text }) => pattern.test(text)).map(({ path }) => path)).toEqual([owner]);
});
