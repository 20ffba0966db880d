import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FolderWatch } from '../../../../src/cli/operations/events/watch-local.js';
import { temporaryPath } from '../../../../src/cli/operations/transfer/sink/temporary-files.js';
import { Scene } from '../transfer/scene.js';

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

it('watching a directory reports nothing in excluded directories or in one that was moved away, and no temporary file', async () => {
  const scene = new Scene('s/skip/ s/gone/deep/ s/gone2/');
  const names: string[] = [];
  const listener = { onChange: (name: string) => names.push(name), onShortage: () => names.push('shortage') };
  const watching = await FolderWatch.open(scene.path('s'), { skipsDirectory: (name) => name === 'skip/' }, listener);
  onTestFinished(() => watching.close());
  await rename(scene.path('s/gone'), scene.path('away'));
  await expect.poll(() => names).toContain('gone');
  await writeFile(temporaryPath(scene.path('s/f')), '');
  scene.add('s/skip/a away/b away/deep/c s/gone2/last');
  await expect.poll(() => names).toContain('gone2/last');
  expect(names.filter((name) => !/^gone(\/gone|2\/last)?$/.test(name))).toEqual([]);
});
