import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FolderWatch } from '../../../src/operations/mirror/watch-local.js';

it('a directory is still watched, with one warning, if the system has no watches left', async () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'mts-test-watch-'));
  const spy = vi.spyOn(fs, 'watch').mockImplementation(() => {
    throw Object.assign(new Error('no space left on device, watch'), { code: 'ENOSPC' });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
    fs.rmSync(root, { recursive: true });
  });
  const said: string[] = [];
  const listener = { onChange: () => {}, onShortage: (reason: Error) => said.push(reason.message) };
  (await FolderWatch.open(root, { skipsDirectory: () => false }, listener)).close();
  expect(said).toEqual(['no space left on device, watch']);
});
