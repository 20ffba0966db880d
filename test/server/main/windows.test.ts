import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { silentLog } from '../../../src/shared/base/index.js';
import { openTarget } from '../../../src/cli/offline/convert/open-drives.js';
import { writeIdentity, type NewIdentity } from '../../../src/cli/offline/rebuild/write-identity.js';
import { startServer } from '../../../src/server/main/index.js';

const { platform } = process;
beforeEach(() => void Object.defineProperty(process, 'platform', { value: 'win32' }));
afterEach(() => void Object.defineProperty(process, 'platform', { value: platform }));

const path = join(tmpdir(), `mts-windows-${process.pid}`);

it.each<[string, () => Promise<unknown>]>([
  ['a cluster', () => startServer({ drives: [`http://127.0.0.1:{1...4}${path}`] })],
  ['mts convert', () => openTarget([path], silentLog)],
  ['writing format.json', () => writeIdentity({ path } as NewIdentity, 0)],
])('%s refuses to run on Windows, with the reason', async (_, work) => {
  await expect(work()).rejects.toThrow(/on Windows, .* development and tests/);
  expect(existsSync(path)).toBe(false);
});
