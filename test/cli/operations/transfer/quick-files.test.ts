import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { monotonicMs } from '../../../../src/shared/base/index.js';
import {
  close,
  datasync,
  fstat,
  lstatIfPresent,
  lstatOf,
  mkdirAll,
  open,
  readAt,
  rename,
  stat,
  write,
} from '../../../../src/cli/operations/transfer/quick-files.js';
import { temporaryFolder } from '../../../support/folders.js';

it.each([
  ['quick', 0],
  ['slow', 1],
])(
  'file system calls that switch between synchronous and thread pool execution give the same results on a %s file system',
  async (_, callMs) => {
    using root = temporaryFolder('quick-files');
    let nowMs = 0;
    const clock = vi.spyOn(process, 'hrtime').mockImplementation(() => [0, (nowMs += callMs) * 1e6]);
    onTestFinished(() => clock.mockRestore());
    for (let index = 0; index < 10; index++) {
      const folder = join(String(root), 'a', String(index));
      const [before, after] = [join(folder, 'before'), join(folder, 'after')];
      await mkdirAll(folder);
      const fd = await open(before, 'wx+');
      await write(fd, Buffer.from('content'));
      await datasync(fd);
      await rename(before, after);
      expect([await lstatIfPresent(before), (await lstatIfPresent(after))?.size]).toEqual([undefined, 7n]);
      expect((await stat(after)).size).toBe(7n);
      expect([String(await readAt(fd, 0, 4)), String(await readAt(fd, 3, 100))]).toEqual(['cont', 'tent']);
      expect((await fstat(fd)).size).toBe(7n);
      await close(fd);
      await expect(open(before, 'r')).rejects.toMatchObject({ code: 'ENOENT', path: before });
    }
  },
);

it('the fast path for file calls runs file calls in the thread pool for a second after four slow synchronous calls, and every 500th call in any case', async () => {
  let [nowMs, callMs] = [Math.ceil(monotonicMs()) + 2000, 0];
  const clock = vi.spyOn(process, 'hrtime').mockImplementation(() => [0, (nowMs += callMs) * 1e6]);
  onTestFinished(() => clock.mockRestore());
  /** `d` for each direct call and `p` for each one in the pool, which cannot end before the event loop turns. */
  async function calls(count: number, durationMs: number): Promise<string> {
    let places = '';
    for (callMs = durationMs; places.length < count;) {
      const call = lstatOf('/');
      places += (await Promise.race([call, Promise.resolve('p')])) === 'p' ? 'p' : 'd';
      await call;
    }
    return places;
  }
  // Other tests of this process have made calls too.
  while ((await calls(1, 0)) !== 'p');
  expect(await calls(501, 0.25)).toBe(`${'d'.repeat(499)}pd`);
  expect([await calls(3, 1), await calls(2, 0), await calls(4, 1)]).toEqual(['ddd', 'dd', 'ddpp']);
  nowMs += 1000;
  expect([await calls(1, 0), await calls(3, 1)]).toEqual(['d', 'ddp']);
});
