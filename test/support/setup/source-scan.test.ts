import { join } from 'node:path';
import { expect, it } from 'vitest';
import { maySelect, runsProgram } from './source-scan.js';

const TAG = 'long';

it.each([
  { file: 'support/ports.test.ts', withTag: false, withoutTag: true },
  { file: 'e2e/cluster/recovery.test.ts', withTag: true, withoutTag: false },
  // Its tag comes from test/support/servers/api-fixture.ts.
  { file: 'server/s3/handlers/buckets.test.ts', withTag: true, withoutTag: true },
])('finds the filters that can select a test of $file', ({ file, withTag, withoutTag }) => {
  const path = join(import.meta.dirname, '../..', file);
  expect(maySelect(path, [TAG], (tags) => tags.includes(TAG))).toBe(withTag);
  expect(maySelect(path, [TAG], (tags) => !tags.includes(TAG))).toBe(withoutTag);
});

it.each([
  ['commands/cp.test.ts', true],
  ['docs/pages.test.ts', true],
  ['engine/store/contract.test.ts', false],
])('finds whether %s needs the bundles', (file, expected) => {
  expect(runsProgram(join(import.meta.dirname, '../..', file))).toBe(expected);
});
