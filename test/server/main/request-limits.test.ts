import { expect, it } from 'vitest';

import { sizeThreadPool, threadPoolSize } from '../../../bin/thread-pool.js';
import { fileLimits, requestLimits } from '../../../src/server/main/endpoints/request-limits.js';
import { RequestQueue } from '../../../src/server/s3/index.js';
import { Settings } from '../../../src/shared/config/index.js';

const MACHINE = { budgetBytes: 1024 ** 3, filesMax: 1_048_576, nodeCount: 1, ownDriveCount: 4, setSize: 4 };
const limitsOf = (machine: Partial<typeof MACHINE>, environment = {}) =>
  requestLimits(new Settings(environment, {}), { ...MACHINE, ...machine });

it.each([
  ['1600', 400],
  ['2', 1],
])(
  'each of four nodes gets a quarter of requests_max, and at least one request: %s',
  (MINIO_API_REQUESTS_MAX, runningMax) => {
    const limits = limitsOf({ nodeCount: 4 }, { MINIO_API_REQUESTS_MAX, MINIO_API_REQUESTS_DEADLINE: '2m' });
    expect(limits).toMatchObject({ runningMax, waitMs: 120_000 });
  },
);

it.each([256, 1024, 20_000])(
  'the limits for connections, part files and drives together stay below an open file limit of %i',
  (filesMax) => {
    for (const setSize of [1, 4, 16]) {
      const limits = fileLimits({ ...MACHINE, filesMax, setSize, ownDriveCount: setSize });
      expect(limits.openMax + limits.partFiles + setSize * limits.filesPerDrive).toBeLessThan(filesMax - 40);
      expect(limits.openMax).toBeGreaterThan(limits.busyMax);
      expect(limits.partFiles / setSize).toBeGreaterThan(filesMax === 20_000 ? 350 : 1);
    }
  },
);

it('the server has room for thousands of connections and uploads with the usual limits', () => {
  const { busyMax, partFiles } = fileLimits({ ...MACHINE, filesMax: 65_536, setSize: 16, ownDriveCount: 16 });
  expect(busyMax).toBeGreaterThan(25_000);
  expect(partFiles / 16).toBeGreaterThan(1200);
});

it('the request queue starts waiting requests in order, and refuses those beyond the queue at once', async () => {
  const queue = new RequestQueue();
  queue.setLimits({ runningMax: 1, waitingMax: 2, waitMs: 600_000 });
  const [running, first, second, beyond] = [queue.enter(), queue.enter(), queue.enter(), queue.enter()];
  expect(await beyond.refusal).toBe('requests_max');
  for (const ticket of [beyond, running, running, second]) ticket.leave();
  expect([await first.refusal, await second.refusal]).toEqual([undefined, 'requests_max']);
  first.leave();
  expect(queue.enter().refusal).toBeUndefined();
});

it('a request that waits for another request does not count against the concurrency limit', async () => {
  const queue = new RequestQueue();
  queue.setLimits({ runningMax: 1, waitingMax: 2, waitMs: 600_000 });
  const [write, replica] = [queue.enter(), queue.enter()];
  await queue.withoutPlace(replica.refusal!.then(replica.leave));
  const next = queue.enter();
  expect(next.refusal).toBeDefined();
  write.leave();
  expect(await next.refusal).toBeUndefined();
});

it.each([
  [32, '/data', Infinity],
  [72, '--address :9000 /mnt/d{1...4}', Infinity],
  [72, 'http://node{1...16}:9000/d{01...04}', Infinity],
  [40, 'http://a/d1 http://a/d2 http://b/d1 http://b/d2', Infinity],
  [368, '/shelf{a...c}/d{1...30}', Infinity],
  [1024, '/d{1...1000}', Infinity],
  [50, '/d{1...16}', 200],
])(
  "the size of the thread pool grows with the node's own drives, within the task limit: %i threads for %s",
  (size, line, tasksMax) => {
    expect(threadPoolSize(line.split(' '), {}, tasksMax)).toBe(size);
    expect(threadPoolSize([], { MINIO_VOLUMES: line }, tasksMax)).toBe(size);
  },
);

it.each([
  ['mirror s3/photos photos', 4096, 32],
  ['--json convert /old{1...4} /new{1...4}', 4096, 32],
  ['rescue cp /disk1 /disk2 photos out', 4096, 32],
  ['cp -qr s3/photos photos', 4096, 32],
  ['mv --recursive s3/photos photos', 4096, 32],
  ['mirror s3/photos photos', 40, 10],
  ['cp --preserve s3/photos/one.jpg .', 4096, undefined],
  ['ls -r s3/photos', 4096, undefined],
])(
  'only commands that sync many files get a larger thread pool: %s, with a limit of %i tasks',
  (line, tasksMax, size) => {
    const environment: Record<string, unknown> = {};
    sizeThreadPool(line.split(' '), environment, tasksMax);
    expect(environment['UV_THREADPOOL_SIZE']).toBe(size);
  },
);
