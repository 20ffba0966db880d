// @module-tag long
/** More concurrent uploads than there are buffers (slabs). The stored data is compared with the data that was sent. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import type { StoreContext } from '../../../../src/engine/store/context.js';
import { putObject } from '../../../../src/engine/store/write/put.js';
import { setMemoryBudget } from '../../../../src/shared/base/index.js';
import { scribbleOnFreeMemory } from '../../../support/doubles/scribbler.js';
import { watchSlabs } from '../../../support/doubles/slab-watch.js';
import { scaled } from '../../../support/soak.js';
import { BUCKET, content, finalizeWithMd5, md5, TestSet } from '../../../support/drives/test-set.js';

const MIB = 1024 * 1024;
const CHUNK_BYTES = 100_000;
/**
 * The memory budget holds 32 large slabs, of which the uploads to one erasure set get 22. Smaller bodies use medium
 * slabs.
 */
const SLABS_MAX = 40;
setMemoryBudget(128 * MIB);
const source = content(8 * MIB);

/** Uploads bytes that depend on `id`, awaiting `before` for each chunk. */
async function upload(
  context: StoreContext,
  { id, size, isDeclared = true }: { id: number; size: number; isDeclared?: boolean },
  before: (chunk: number) => Promise<unknown> = () => nextTurn(),
): Promise<Buffer> {
  const bytes = source.subarray(id, id + size);
  let hasEnded = false;
  async function* stream(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < size; at += CHUNK_BYTES) {
      await before(at / CHUNK_BYTES);
      yield bytes.subarray(at, at + CHUNK_BYTES);
    }
    hasEnded = true;
  }
  const body = { size: isDeclared ? size : undefined, stream: stream(), digests: ['md5' as const] };
  const options = { versioning: 'unversioned', metaUser: new Map(), finalize: finalizeWithMd5 } as const;
  expect((await putObject(context, BUCKET, `key-${id}`, body, options)).metaUser.get('etag')).toBe(md5(bytes));
  expect(hasEnded, 'the body was read to its trailers').toBe(true);
  return bytes;
}

const client = fc.record({
  size: fc.constantFrom(400_000, MIB, MIB + 1, 2 * MIB, 3 * MIB + 77),
  isDeclared: fc.boolean(),
  pausesAt: fc.array(fc.nat(31), { maxLength: 6 }),
  pauseMs: fc.constantFrom(3, 40, 600),
  breaksOffAt: fc.nat(99),
});

it('uploads that pause or break off share a limited number of buffers (slabs), and release them', async () => {
  await using testSet = await TestSet.begin(4);
  using _scribbler = scribbleOnFreeMemory();
  await fc.assert(
    fc.asyncProperty(fc.array(client, { minLength: 60, maxLength: 80 }), async (clients) => {
      using slabs = watchSlabs();
      const stored = await Promise.all(
        clients.map(({ pausesAt, pauseMs, breaksOffAt, ...plan }, id) => {
          const uploaded = upload(testSet.context, { id, ...plan }, async (chunk) => {
            await (pausesAt.includes(chunk) ? sleep(pauseMs) : nextTurn());
            if (chunk === breaksOffAt) throw new Error('broken off');
          });
          return breaksOffAt * CHUNK_BYTES < plan.size ? expect(uploaded).rejects.toThrow('broken off') : uploaded;
        }),
      );
      expect(slabs.peak).toBeLessThanOrEqual(SLABS_MAX);
      await expect.poll(() => slabs.held).toBe(0);
      for (const [id, bytes] of stored.entries())
        if (Buffer.isBuffer(bytes)) expect(await testSet.get(`key-${id}`)).toEqual(bytes);
    }),
    { numRuns: scaled(1, 20), endOnFailure: true, unbiased: true },
  );
});

it('an upload completes while a hundred others have stalled within a block', async () => {
  await using testSet = await TestSet.begin(4);
  using slabs = watchSlabs();
  const resumers: (() => void)[] = [];
  const stalled = Array.from({ length: 100 }, (_, id) =>
    upload(testSet.context, { id, size: 600_000 }, (chunk) =>
      chunk === 2 ? new Promise<void>((resume) => resumers.push(resume)) : nextTurn(),
    ),
  );
  await expect.poll(() => resumers.length).toBe(100);
  await upload(testSet.context, { id: 100, size: 3 * MIB });
  for (const resume of resumers) resume();
  await Promise.all(stalled);
  expect(slabs.peak).toBeLessThanOrEqual(SLABS_MAX);
});

it('uploads to an erasure set whose drives hang hold a limited number of buffers, and do not block uploads to another set', async () => {
  await using hung = await TestSet.begin(4);
  await using healthy = await TestSet.begin(4);
  using slabs = watchSlabs();
  for (const drive of hung.faulty) drive.misbehave('writePart', { hang: true });
  const started = vi.fn(() => Promise.resolve());
  const waiting = Array.from({ length: 60 }, (_, id) =>
    upload(hung.context, { id, size: MIB }, (chunk) => (chunk === 0 ? started() : Promise.resolve())),
  );
  await expect.poll(() => started.mock.calls.length).toBeGreaterThanOrEqual(20);
  Object.assign(healthy.context.deployment.pools[0]!.sets[0]!, { setIndex: 1 });
  await upload(healthy.context, { id: 0, size: 3 * MIB });
  expect(started.mock.calls.length).toBeLessThanOrEqual(SLABS_MAX);
  for (const drive of hung.faulty) drive.behave();
  await Promise.all(waiting);
  expect(slabs.peak).toBeLessThanOrEqual(SLABS_MAX);
});

it('an upload releases its buffers (slabs) if the drives fail while its client pauses', async () => {
  await using testSet = await TestSet.begin(4);
  using slabs = watchSlabs();
  for (const drive of testSet.faulty) drive.misbehave('writePart', { fail: 'drive-faulty' });
  const uploaded = upload(testSet.context, { id: 0, size: 8 * MIB }, (chunk) =>
    chunk === 68 ? sleep(700) : Promise.resolve(),
  );
  await expect(uploaded).rejects.toMatchObject({ code: 'write-quorum' });
  await expect.poll(() => slabs.held).toBe(0);
});

it('an interrupted upload makes the hashing thread discard its unfinished hash', async () => {
  await using testSet = await TestSet.begin(4);
  using post = vi.spyOn(Worker.prototype, 'postMessage');
  const uploaded = upload(testSet.context, { id: 0, size: 3 * MIB }, (chunk) =>
    chunk === 15 ? Promise.reject(new Error('broken off')) : nextTurn(),
  );
  await expect(uploaded).rejects.toThrow('broken off');
  const requests = (): unknown[] => post.mock.calls.flatMap(([message]): unknown => message);
  await expect.poll(requests).toContainEqual(expect.objectContaining({ kind: 'close' }));
});
