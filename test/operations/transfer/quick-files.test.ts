import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  lstatIfPresent,
  mkdirAll,
  readStart,
  rename,
  stat,
  writeSynced,
} from '../../../src/operations/transfer/quick-files.js';
import { temporaryFolder } from '../../e2e/server-process.js';

it.each([
  ['quick', 0],
  ['slow', 1],
])('gives the same results on a %s file system', async (_, callMs) => {
  using root = temporaryFolder('quick-files');
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += callMs));
  onTestFinished(() => clock.mockRestore());
  for (let index = 0; index < 10; index++) {
    const folder = join(String(root), 'a', String(index));
    const [before, after] = [join(folder, 'before'), join(folder, 'after')];
    await mkdirAll(folder);
    await writeSynced(before, Buffer.from('content'));
    await rename(before, after);
    expect([await lstatIfPresent(before), (await stat(after)).size]).toEqual([undefined, 7n]);
    expect([String(await readStart(after, 4)), String(await readStart(after, 100))]).toEqual(['cont', 'content']);
    await expect(readStart(before, 1)).rejects.toMatchObject({ code: 'ENOENT', path: before });
  }
});
