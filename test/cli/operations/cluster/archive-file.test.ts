/** Saving an archive with secrets to a path that is a symbolic link. */
import { closeSync, openSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { saveArchive } from '../../../../src/cli/operations/index.js';
import { temporaryFolder } from '../../../support/folders.js';

it.each([
  ['a missing file', []],
  ['an older archive, which is kept', ['old']],
])('an archive can be read only by its owner if it is saved through a link to %s', async (_, older) => {
  using folder = temporaryFolder('archive');
  const at = (name: string): string => join(String(folder), name);
  for (const text of older) writeFileSync(at('target'), text, { mode: 0o644 });
  symlinkSync('target', at('link'));
  await saveArchive(at('link'), Buffer.from('new'));
  expect([readFileSync(at('target'), 'utf8'), statSync(at('target')).mode & 0o777]).toEqual(['new', 0o600]);
  const kept = readdirSync(String(folder)).filter((name) => name.startsWith('target.'));
  expect(kept.map((name) => readFileSync(at(name), 'utf8'))).toEqual(older);
});

it('an archive that is saved to /dev/fd/N is written to that open file', async () => {
  using folder = temporaryFolder('archive');
  const descriptor = openSync(join(String(folder), 'open'), 'w+');
  onTestFinished(() => closeSync(descriptor));
  await saveArchive(`/dev/fd/${descriptor}`, Buffer.from('new'));
  expect([readFileSync(descriptor, 'utf8'), readdirSync(String(folder))]).toEqual(['new', ['open']]);
});
