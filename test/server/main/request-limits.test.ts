import { expect, it } from 'vitest';

import { threadPoolSize } from '../../../bin/thread-pool.js';
import { requestLimits } from '../../../src/server/main/endpoints/request-limits.js';
import { RequestQueue } from '../../../src/server/s3/index.js';
import { Settings } from '../../../src/shared/config/index.js';

const MACHINE = { budgetBytes: 1024 ** 3, filesMax: 1_048_576, nodeCount: 1, ownDriveCount: 4, setSize: 4 };
const limitsOf = (machine: Partial<typeof MACHINE>, environment = {}) =>
  requestLimits(new Settings(environment, {}), { ...MACHINE, ...machine });

it.each([
  ['1600', 400],
  ['2', 1],
])('divides a requests_max of %s among four nodes', (MINIO_API_REQUESTS_MAX, runningMax) => {
  const limits = limitsOf({ nodeCount: 4 }, { MINIO_API_REQUESTS_MAX, MINIO_API_REQUESTS_DEADLINE: '2m' });
  expect(limits).toMatchObject({ runningMax, waitMs: 120_000, resource: 'requests_max' });
});

it.each([256, 1024, 20_000])('keeps running and waiting requests within %i open files', (filesMax) => {
  for (const setSize of [1, 4, 16]) {
    const { runningMax, waitingMax, resource } = limitsOf({ filesMax, setSize, ownDriveCount: setSize });
    expect(resource).toBe('files');
    expect(runningMax * (setSize + 1) + waitingMax).toBeLessThan(filesMax - 40);
    expect(runningMax).toBeGreaterThan(filesMax === 20_000 ? 800 : 1);
  }
});

it.each([4096, 1_048_576])('admits 200 large uploads in a 512 MB container with %i files, but not 250', (filesMax) => {
  const queue = new RequestQueue();
  queue.setLimits(limitsOf({ budgetBytes: 512e6 / 6, filesMax }));
  for (let round = 0; round < 2; round++) {
    const tickets = Array.from({ length: 250 }, () => queue.enter(true));
    expect(tickets.findIndex(({ refusal }) => refusal !== undefined)).toBeGreaterThanOrEqual(200);
    for (const { leave } of tickets) leave();
  }
});

it('starts waiting requests in order, and refuses those beyond the queue at once', async () => {
  const queue = new RequestQueue();
  queue.setLimits({ runningMax: 1, waitingMax: 2, waitMs: 600_000, resource: 'memory' });
  const [running, first, second, beyond] = [queue.enter(), queue.enter(), queue.enter(), queue.enter()];
  expect(await beyond.refusal).toBe('memory');
  for (const ticket of [beyond, running, running, second]) ticket.leave();
  expect([await first.refusal, await second.refusal]).toEqual([undefined, 'memory']);
  first.leave();
  expect(queue.enter().refusal).toBeUndefined();
});

it.each([
  [32, '/data', Infinity],
  [72, '--address :9000 /mnt/d{1...4}', Infinity],
  [72, 'http://node{1...16}:9000/d{01...04}', Infinity],
  [40, 'http://a/d1 http://a/d2 http://b/d1 http://b/d2', Infinity],
  [368, '/shelf{a...c}/d{1...30}', Infinity],
  [1024, '/d{1...1000}', Infinity],
  [50, '/d{1...16}', 200],
])('starts %i pool threads for %s with a task limit of %d', (size, line, tasksMax) => {
  expect(threadPoolSize(line.split(' '), {}, tasksMax)).toBe(size);
  expect(threadPoolSize([], { MINIO_VOLUMES: line }, tasksMax)).toBe(size);
});
