import { join } from 'node:path';
import { expect, it } from 'vitest';
import { maySelect, runsProgram } from './source-scan.js';

const TAG = 'long';

it.each([
  { file: 'support/ports.test.ts', withTag: false, withoutTag: true },
  { file: 'e2e/cluster/recovery.test.ts', withTag: true, withoutTag: false },
  // Its tag comes from test/support/servers/api-fixture.ts.
  { file: 'server/s3/handlers/buckets.test.ts', withTag: true, withoutTag: true },
])(
  'scanning the source of $file predicts whether a run that includes or excludes a tag can select any of its tests',
  ({ file, withTag, withoutTag }) => {
    const path = join(import.meta.dirname, '../..', file);
    expect(maySelect(path, [TAG], (tags) => tags.includes(TAG))).toBe(withTag);
    expect(maySelect(path, [TAG], (tags) => !tags.includes(TAG))).toBe(withoutTag);
  },
);

it.each([
  ['commands/cp.test.ts', true],
  ['docs/pages.test.ts', true],
  ['engine/store/contract.test.ts', false],
])('the source scan recognizes whether a test file runs the built program: %s', (file, expected) => {
  expect(runsProgram(join(import.meta.dirname, '../..', file))).toBe(expected);
});
