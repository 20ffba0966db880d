import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { watchFiles } from '../../../../src/cli/operations/events/folder-events.js';
import { temporaryFolder } from '../../../support/folders.js';

it('watching a directory reports the files of a new directory, and a deleted file', async () => {
  using folder = temporaryFolder('folder-events');
  const root = String(folder);
  writeFileSync(join(root, 'old'), '');
  const names = await watchFiles(root, new AbortController().signal, (reason) => expect.unreachable(reason.message));
  mkdirSync(join(root, 'new/deep'), { recursive: true });
  writeFileSync(join(root, 'new/deep/file'), '');
  rmSync(join(root, 'old'));
  const seen = new Set<string>();
  for await (const name of names) if (seen.add(name).size === 2) break;
  expect([...seen].sort()).toEqual(['new/deep/file', 'old']);
});

it('watching a directory refuses a directory that does not exist', async () => {
  using folder = temporaryFolder('folder-events');
  const watching = watchFiles(join(String(folder), 'missing'), new AbortController().signal, () => undefined);
  await expect(watching).rejects.toMatchObject({ code: 'ENOENT' });
});
