import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { FolderWatch } from '../../../src/operations/mirror/watch-local.js';

describe('watching a directory', () => {
  it('reports new, changed, moved and removed names, also in new directories', async () => {
    const root = await mkdtemp(join(tmpdir(), 'transfers-watch-'));
    await mkdir(join(root, 'old'));
    await writeFile(join(root, 'old/file'), '1');
    const names = new Set<string>();
    const listener = { onChange: (name: string) => names.add(name), onShortage: () => {} };
    const watching = await FolderWatch.open(root, { skipsDirectory: () => false }, listener);
    const reported = (...expected: string[]): Promise<void> =>
      expect.poll(() => [...names], { timeout: 20_000 }).toEqual(expect.arrayContaining(expected));
    try {
      await writeFile(join(root, 'new'), 'x');
      await mkdir(join(root, 'deep/er'), { recursive: true });
      await rename(join(root, 'old'), join(root, 'moved'));
      await mkdir(join(root, 'old'));
      await writeFile(join(root, 'last'), 'x');
      await reported('new', 'deep', 'old', 'moved', 'last');
      for (const name of ['deep/er/file', 'moved/file', 'old/other']) await writeFile(join(root, name), 'x');
      await reported('deep/er/file', 'moved/file', 'old/other');
    } finally {
      watching.close();
      await rm(root, { recursive: true });
    }
  });
});
