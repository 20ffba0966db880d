/** A job that is resumed after the pools have changed. */
import { expect, it, onTestFinished } from 'vitest';

import type { Deployment } from '../../../src/engine/cluster/index.js';
import { walkSet, type Store } from '../../../src/engine/store/index.js';
import { Resync, type ResyncOptions } from '../../../src/server/replication/resync.js';
import type { JobKind } from '../../../src/engine/jobs/index.js';
import { storeOver } from '../../support/drives/deployment.js';
import { content } from '../../support/drives/test-set.js';
import { until } from '../../support/wait.js';
import { BUCKET, put, TwoPools } from '../store/pools/two-pools.js';

const KEYS = ['a', 'b', 'c', 'd'];

/** Starts a job while only the first pool exists, and cancels it at the last key. */
async function canceled(pools: TwoPools, properties: Partial<JobKind>) {
  const visited = new Set<string>();
  let isBlocking = true;
  const kind: JobKind = {
    run: (task) =>
      walkSet(task, {
        ranges: [{ bucket: BUCKET }],
        concurrency: 1,
        visit: async ({ key }) => {
          visited.add(key);
          if (isBlocking && key === 'd') await until(() => task.signal.aborted);
        },
      }),
    ...properties,
  };
  const open = (deployment: Deployment): Store => {
    const store = storeOver({ deployment });
    store.jobs.register('test', () => Promise.resolve(kind));
    store.jobs.open();
    onTestFinished(() => store.jobs.close());
    return store;
  };
  await pools.store.jobs.close();
  await pools.store.makeBucket(BUCKET, {});
  const first = open({ ...pools.deployment, pools: pools.deployment.pools.slice(0, 1) });
  for (const key of KEYS) await put(first, key, content(10));
  const { id } = await first.jobs.start({ kind: 'test', params: {}, description: 'all keys' });
  await until(() => visited.has('d'));
  await first.jobs.cancel(id);
  await first.jobs.close();
  isBlocking = false;
  visited.clear();
  return { id, visited, open };
}

it('a replication resync that is resumed after a resize starts again, because keys may have moved behind its checkpoints', async () => {
  let load!: () => Promise<JobKind>;
  const store = { jobs: { register: (_: string, loader: typeof load) => void (load = loader) } };
  void new Resync({ store } as unknown as ResyncOptions);
  const { restartsOnResume = false } = await load();
  await using pools = new TwoPools([1, 1]);
  const { id, visited, open } = await canceled(pools, { restartsOnResume });
  await put(pools.only(1), 'moved', content(10));
  const { jobs } = open(pools.deployment);
  await jobs.resume(id);
  await until(async () => (await jobs.status(id)).state === 'completed');
  await jobs.close();
  expect([...visited].sort()).toEqual([...KEYS, 'moved']);
});

it('a job refuses to continue at checkpoints if a resize has changed the number of sets', async () => {
  await using pools = new TwoPools([1, 1]);
  const { id, open } = await canceled(pools, {});
  const [old, other] = pools.deployment.pools;
  const sets = [old!.sets[0]!, { ...other!.sets[0]!, poolIndex: 0, setIndex: 1 }];
  const { jobs } = open({ ...pools.deployment, pools: [{ ...old!, commandLine: '/new', sets }] });
  await expect(jobs.resume(id)).rejects.toThrow('The erasure sets have changed');
  await jobs.close();
});
