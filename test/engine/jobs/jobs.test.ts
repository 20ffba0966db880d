import { expect, it, onTestFinished } from 'vitest';

import { StorageError, silentLog } from '../../../src/shared/base/index.js';
import type { Held, Locker } from '../../../src/engine/cluster/index.js';
import type { JobKind, JobStatus } from '../../../src/engine/jobs/index.js';
import type { StoreContext } from '../../../src/engine/store/context.js';
import { createStore, walkSet, type Store } from '../../../src/engine/store/index.js';
import { FaultyDrive } from '../../support/doubles/faulty-drive.js';
import { poolOf } from '../../support/drives/deployment.js';
import { fastPause } from '../../support/drives/healing-setup.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';
import { until } from '../../support/wait.js';
import { heldLock } from '../../support/doubles/held-lock.js';

const KEYS = Array.from({ length: 12 }, (_, i) => `key-${String(i).padStart(2, '0')}`);
const REQUEST = { kind: 'test', params: { bucket: BUCKET }, description: 'all keys' };

/** A bucket with KEYS, and a kind of job that visits them one by one. */
async function setUp() {
  const scope = await TestSet.begin(4);
  await Promise.all(KEYS.map((key) => scope.put(key, content(10))));
  await scope.idle();
  const stores: Store[] = [];
  onTestFinished(async () => {
    for (const store of stores) await store.jobs.close();
    for (const store of stores) await store.idle();
    await scope[Symbol.asyncDispose]();
  });
  const seen = {
    visited: [] as string[],
    finished: [] as string[],
    blockAt: '',
    failAt: '',
    error: undefined as unknown,
  };
  const kind: JobKind<{ readonly bucket: string }> = {
    run: (task, { params }) =>
      walkSet(task, {
        ranges: [params],
        concurrency: 1,
        visit: async ({ bucket, key }) => {
          seen.visited.push(key);
          if (key === seen.blockAt) await until(() => task.signal.aborted);
          else if (key !== seen.failAt) task.done({ objects: 1, bytes: 10 });
          else if (seen.error instanceof Error) throw seen.error;
          else task.fail({ bucket, key, reason: 'unreadable' });
        },
      }),
    finish: (_job, { state }) => Promise.resolve(void seen.finished.push(state)),
  };
  const node = (own: Partial<Pick<StoreContext, 'deployment' | 'locker'>> = {}): Store => {
    const { deployment, locker, clock, random } = { ...scope.context, ...own };
    const store = createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause });
    store.jobs.register('test', () => Promise.resolve(kind));
    store.jobs.open();
    stores.push(store);
    return store;
  };
  return { scope, seen, node };
}

async function ended({ jobs }: Store, id: string): Promise<JobStatus> {
  await until(async () => (await jobs.status(id)).endedMs !== undefined);
  return jobs.status(id);
}

it('the job runner does not count the checkpoints of a task that hangs as progress', async () => {
  const { seen, node } = await setUp();
  seen.blockAt = 'key-03';
  const { jobs } = node();
  const { id } = await jobs.start(REQUEST);
  const idleMs = async (): Promise<number> => {
    const { done, updatedMs, progressedMs = updatedMs } = await jobs.status(id);
    return done.objects === 3 ? updatedMs - progressedMs : 0;
  };
  await expect.poll(idleMs, { timeout: 60_000 }).toBeGreaterThan(0);
});

it('the job runner runs each task on one node, and reports the job on every node', async () => {
  const { seen, node } = await setUp();
  const [first, second] = [node(), node()];
  const { id } = await first.jobs.start(REQUEST);
  expect(await ended(second, id)).toMatchObject({ state: 'completed', done: { objects: 12, bytes: 120 } });
  expect(seen).toMatchObject({ visited: KEYS, finished: ['completed'] });
  expect(await second.jobs.params(id)).toEqual(REQUEST.params);
  await expect(first.jobs.resume(id)).rejects.toMatchObject({ code: 'job-conflict' });
  await expect(first.jobs.cancel('other')).rejects.toMatchObject({ code: 'job-not-found' });
});

it('the job runner continues at the checkpoint after a cancellation and after a restart', async () => {
  const { seen, node } = await setUp();
  const first = node();
  seen.blockAt = 'key-03';
  const { id } = await first.jobs.start({ ...REQUEST, exclusive: 'pools' });
  await until(() => seen.visited.includes('key-03'));
  await expect(first.jobs.start({ ...REQUEST, exclusive: 'pools' })).rejects.toMatchObject({ code: 'job-conflict' });
  await first.jobs.cancel(id);
  expect(await ended(first, id)).toMatchObject({ state: 'canceled', done: { objects: 3 } });
  seen.blockAt = 'key-08';
  await first.jobs.resume(id);
  await until(() => seen.visited.includes('key-08'));
  await first.jobs.close();
  seen.blockAt = '';
  expect(await ended(node(), id)).toMatchObject({ state: 'completed', done: { objects: 12 } });
  expect(seen.visited).toEqual([...KEYS, 'key-03', 'key-08'].sort());
  expect(seen.finished).toEqual(['canceled', 'completed']);
});

/** Wraps a node's locker. After `die()`, the node loses the locks that it holds and cannot acquire new ones. */
function mortal(locker: Locker): Locker & { readonly die: () => void } {
  const dead = new AbortController();
  const held: Held[] = [];
  const check = (): void => {
    if (dead.signal.aborted) throw new StorageError('write-quorum', 'the node is down');
  };
  return {
    async acquire(...request) {
      check();
      const lock = await locker.acquire(...request);
      held.push(lock);
      return heldLock({ signal: dead.signal, check, release: () => lock.release() });
    },
    die() {
      dead.abort();
      for (const lock of held) lock.release();
    },
  };
}

it("the job runner continues the task of a dead node at its checkpoint, on a node that has none of the set's drives", async () => {
  const { scope, seen, node } = await setUp();
  const { id: deploymentId, pools } = scope.context.deployment;
  const remote = pools[0]!.sets[0]!.drives.map((drive) =>
    Object.defineProperty(new FaultyDrive(drive!), 'isLocal', { value: false }),
  );
  const locker = mortal(scope.context.locker);
  const first = node({ locker });
  seen.blockAt = 'key-06';
  const { id } = await first.jobs.start(REQUEST);
  await until(() => seen.visited.includes('key-06'));
  const second = node({ deployment: { id: deploymentId, pools: [poolOf([remote], deploymentId, 0)] } });
  await until(async () => (await second.jobs.status(id)).tasks[0]?.key === 'key-05');
  seen.blockAt = '';
  locker.die();
  expect(await ended(second, id)).toMatchObject({ state: 'completed', done: { objects: 12 } });
  expect(seen).toMatchObject({ visited: [...KEYS, 'key-06'].sort(), finished: ['completed'] });
});

it('the job runner fails a job that skipped an item, and retries the item when it is resumed', async () => {
  const { seen, node } = await setUp();
  const store = node();
  seen.failAt = 'key-05';
  const { id } = await store.jobs.start(REQUEST);
  expect(await ended(store, id)).toMatchObject({
    state: 'failed',
    done: { objects: 11 },
    failed: { objects: 1 },
    failures: [{ bucket: BUCKET, key: 'key-05', reason: 'unreadable' }],
  });
  seen.failAt = '';
  await store.jobs.resume(id);
  expect(await ended(store, id)).toMatchObject({ state: 'completed', failed: { objects: 0 }, failures: [] });
});

it('the job runner waits after a quorum error, and fails after any other error', async () => {
  const { seen, node } = await setUp();
  const store = node();
  seen.failAt = 'key-05';
  seen.error = new StorageError('write-quorum', 'too few drives');
  const { id } = await store.jobs.start(REQUEST);
  await until(() => seen.visited.filter((key) => key === 'key-05').length > 1);
  expect(await store.jobs.status(id)).toMatchObject({ state: 'running', done: { objects: 5 } });
  seen.error = new StorageError('storage-full', 'the pool is full');
  expect(await ended(store, id)).toMatchObject({ state: 'failed', error: 'the pool is full' });
  seen.failAt = '';
  await store.jobs.resume(id);
  expect(await ended(store, id)).toMatchObject({ state: 'completed', done: { objects: 12 }, error: '' });
});
