import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import { ThreadClient, ThreadPool } from '../../../src/shared/base/index.js';
import { WAIT_MS } from '../../support/wait.js';

/** Responds with its thread ID, or throws. */
const SCRIPT = `
  const { parentPort, threadId } = require('node:worker_threads');
  parentPort.on('message', (request) => {
    if (request === 'throw') throw new Error('requested');
    parentPort.postMessage(threadId);
  });`;

function openPool(threadCountMax: number, idleMs = 3_600_000, firstIdleMs = idleMs) {
  const workers: Worker[] = [];
  const start = (): Worker => workers[workers.push(new Worker(SCRIPT, { eval: true })) - 1]!;
  const pool = new ThreadPool(
    { name: 'test', threadCountMax, idleMs, firstIdleMs, start },
    (thread) => new ThreadClient<string, number>(thread),
  );
  onTestFinished(() => pool.terminate());
  return { workers, request: (request = 'id') => pool.pick().request(request) };
}

it('a thread pool reuses an idle thread, and spreads concurrent jobs over at most the given number', async () => {
  const { workers, request } = openPool(2);
  expect(await request()).toBe(await request());
  const ids = await Promise.all([request(), request(), request(), request()]);
  expect(ids).toEqual([...workers, ...workers].map(({ threadId }) => threadId));
});

it('a thread pool fails the jobs of a thread that throws, and replaces the thread', async () => {
  const { workers, request } = openPool(1);
  const results = await Promise.allSettled([request('throw'), request('throw')]);
  expect(results).toMatchObject(Array(2).fill({ reason: { message: 'a test thread failed' } }));
  expect(await request()).toBe(workers[1]!.threadId);
});

it('a thread pool stops an idle thread, and starts another for the next job', async () => {
  const { workers, request } = openPool(1, 1);
  await request();
  await once(workers[0]!, 'exit');
  await request();
  expect(workers).toHaveLength(2);
});

it('a thread pool keeps the first thread after the others have stopped', async () => {
  const { workers, request } = openPool(3, 1, 3_600_000);
  const responses = [request(), request(), request()];
  await Promise.all([...responses, ...workers.slice(1).map((worker) => once(worker, 'exit'))]);
  const again = [request(), request()];
  await Promise.all([...again, once(workers.at(-1)!, 'exit')]);
  expect(await again[0]).toBe(await responses[0]);
  expect(workers).toHaveLength(4);
});

it('a thread pool stops its first thread after a separate idle timeout, and keeps using the other threads', async () => {
  const { workers, request } = openPool(2, 3_600_000, 1);
  const [, second] = await Promise.all([request(), request(), once(workers[0]!, 'exit')]);
  expect(await request()).toBe(second);
});

it('a thread that has never received a request does not keep the process alive', () => {
  const program = `
    import { Worker } from 'node:worker_threads';
    import { ThreadClient, ThreadPool } from '${new URL('../../../dist/src/shared/base/index.js', import.meta.url).href}';
    const start = () => new Worker(${JSON.stringify(SCRIPT)}, { eval: true, execArgv: [] });
    new ThreadPool({ name: 'test', threadCountMax: 1, start }, (thread) => new ThreadClient(thread)).pick();`;
  const options = { encoding: 'utf8', timeout: WAIT_MS } as const;
  expect(spawnSync(process.execPath, ['--input-type=module', '-e', program], options)).toMatchObject({ status: 0 });
});
