import { join } from 'node:path';
import { expect, it } from 'vitest';
import { maySelect } from './tag-scan.js';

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
