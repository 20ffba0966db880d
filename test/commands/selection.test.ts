/** `--include`, `--exclude` and `--no-overwrite` of cp, mv and rm, and a copy to a server that is down. */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ConnectionError } from '../../src/shared/client/index.js';
import { TransferTotals } from '../../src/cli/operations/index.js';
import {
  planCopies,
  runTransfers,
  transferContext,
  untilUnreachable,
} from '../../src/cli/operations/transfer/index.js';
import type { RemoteLocation } from '../../src/cli/operations/transfer/location.js';
import { Harness } from '../support/clients/cp-harness.js';

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
});
afterAll(() => h[Symbol.asyncDispose]());

async function run(line: string): Promise<void> {
  expect(await h.run(...line.split(' '))).toMatchObject({ code: 0, stderr: '' });
}

test('--include and --exclude patterns of cp, mv and rm are relative to the directory or prefix that is given', async () => {
  for (const name of ['a.jpg', 'b.txt', 'keep/c.jpg', 'tmp/d.jpg']) h.file(`tree/${name}`, name);
  await run('cp -r --exclude tmp/* tree loc/bkt/');
  await run('mv -r --no-overwrite --include *.jpg --exclude keep/* loc/bkt/tree loc/bkt/moved/');
  await run('rm -r --force --exclude keep/* loc/bkt/tree tree');
  expect(await h.keys()).toEqual(['moved/tree/a.jpg', 'tree/keep/c.jpg']);
  expect(['a.jpg', 'keep/c.jpg'].map((name) => existsSync(h.path(`tree/${name}`)))).toEqual([false, true]);
});

test('mv --no-overwrite keeps an existing target and its source', async () => {
  for (const name of ['old', 'new']) h.file(`in/${name}`, 'local');
  await h.put('in/old', 'stored');
  await run('mv -r --no-overwrite in loc/bkt/');
  expect([String(await h.bytes('in/old')), String(await h.bytes('in/new'))]).toEqual(['stored', 'local']);
  expect(['old', 'new'].map((name) => existsSync(h.path(`in/${name}`)))).toEqual([true, false]);
});

/** Uploads a directory in this process, one file at a time. */
function upload(name: string, keepsExisting: boolean, totals = new TransferTotals()): ReturnType<typeof runTransfers> {
  const { signal } = new AbortController();
  const target: RemoteLocation = { kind: 'remote', text: 'loc/bkt', alias: 'loc', s3: h.s3, bucket: 'bkt', key: '' };
  const plan = planCopies([{ kind: 'local', text: h.path(name) }], target, { isRecursive: true, signal });
  const options = { metadata: {}, isPreserving: false, isMove: false, itemParallel: 1, keepsExisting };
  const listener = untilUnreachable({ onStart: () => {}, onFailed: () => {} });
  const context = {
    ...transferContext(h.configDir, signal, { partSizeBytes: 5 * 2 ** 20 }),
    retry: { attempts: 1, firstMs: 1, maxMs: 1 },
  };
  return runTransfers(plan, options, context, listener, totals);
}

test.each([1, 3 * 2 ** 20, 6 * 2 ** 20])(
  '--no-overwrite keeps an object that is created during an upload of %d bytes',
  async (size) => {
    h.file(`race${size}/x`, size);
    const head = h.s3.head.bind(h.s3);
    vi.spyOn(h.s3, 'head').mockImplementationOnce((...args) => head(...args).finally(() => h.put(args[1], 'first')));
    expect(await upload(`race${size}`, true)).toMatchObject({ doneCount: 0, failedCount: 0 });
    expect(String(await h.bytes(`race${size}/x`))).toBe('first');
  },
);

test('a copy stops when the server is unreachable', async () => {
  for (let index = 0; index < 10; index += 1) h.file(`many/${index}`, 'x');
  const put = vi.spyOn(h.s3, 'put').mockRejectedValue(new ConnectionError('refused', 'ECONNREFUSED', undefined));
  const totals = new TransferTotals();
  await expect(upload('many', false, totals)).rejects.toThrow('unreachable');
  expect(totals.failedCount).toBe(3);
  put.mockRestore();
});
