/** Writes, transitions and batch jobs while pools are added or closed. */
import { buffer } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';
import type { ExpireDefinition } from '../../../../src/server/batch/definition/definition.js';
import { Run } from '../../../../src/server/batch/run.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { tierAloneOf } from '../../../../src/shared/format/index.js';
import { objectRef, setWithSpace, type LeavingState } from '../../../../src/engine/store/context.js';
import type { TierTarget } from '../../../../src/engine/store/index.js';
import { TierJournal } from '../../../../src/engine/store/tier/journal.js';
import { transition } from '../../../../src/engine/store/tier/transition.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, TwoPools, put } from './two-pools.js';
import { heldLock } from '../../../support/doubles/held-lock.js';

it('a transition to a tier keeps the object on the tier if an error occurs after its metadata was committed', async () => {
  await using pools = new TwoPools([1, 1]);
  // The new pool has no directory for the bucket yet, so the version cannot follow the decommission at once.
  const old = pools.only(0);
  await old.makeBucket(BUCKET, {});
  await put(old, 'key', content(100));
  const rule =
    '<Rule><ID>r</ID><Status>Enabled</Status><Filter/>' +
    '<Transition><Days>0</Days><StorageClass>COLD</StorageClass></Transition></Rule>';
  const lifecycle = Buffer.from(`<LifecycleConfiguration>${rule}</LifecycleConfiguration>`);
  await old.updateBucket(BUCKET, new Map([['LifecycleConfigXML', lifecycle]]));
  const remote = new Map<string, Buffer>();
  const target: TierTarget = {
    write: async ({ object, stream }) => buffer(stream).then((bytes) => remote.set(object, bytes) && ''),
    remove: ({ object }) => Promise.resolve(void remote.delete(object)),
    ping: () => Promise.resolve(),
    probe: () => Promise.resolve(),
    isConfigured: () => Promise.resolve(true),
  };
  const leaving = new Map<number, LeavingState>();
  const context = { ...contextOver(pools.undisturbed), leavingPools: () => Promise.resolve(leaving) };
  // The decommission begins just before the commit.
  const workLock = heldLock({ check: () => void leaving.set(0, 'emptying') });
  const tools = { context, journal: new TierJournal(context), settings: { read: () => old.bucketSettings(BUCKET) } };
  const ref = { ...objectRef(BUCKET, 'key'), versionId: 'null' };
  const { signal } = new AbortController();
  await transition(tools, { ref, tier: 'COLD', target, workLock, signal }).catch(() => undefined);
  expect(tierAloneOf(await old.stat(BUCKET, 'key', {}))).toBe('COLD');
  expect([...remote.values()]).toEqual([content(100)]);
});

it('a batch job that began with one pool visits each key once after another pool was added', async () => {
  await using pools = new TwoPools([2, 1]);
  const { store, deployment } = pools;
  await store.makeBucket(BUCKET, {});
  const keys = ['a', 'b', 'c', 'd', 'e/', 'f'];
  const stores = [pools.only(0), pools.only(1)];
  await Promise.all(keys.map((key, i) => put(stores[i % 2]!, key, content(1))));
  const visited: string[] = [];
  const definition = { bucket: BUCKET, prefixes: [''] };
  store.jobs.register('walk', () =>
    Promise.resolve({
      run(task) {
        const options = { tools: { store, deployment }, task, definition, isBySet: true };
        const run = new Run(options as unknown as Run<ExpireDefinition>['options']);
        return run.walkLocal(({ key }) => Promise.resolve(void visited.push(key)));
      },
    }),
  );
  await store.jobs.start({ kind: 'walk', params: {}, description: '', sets: deployment.pools[0]!.sets });
  expect(await pools.ended()).toMatchObject({ state: 'completed' });
  expect(visited.sort()).toEqual(keys);
});

it('a write fails with a quorum error, not as out of space, if the drives of the only writable pool do not respond', async () => {
  await using pools = new TwoPools([1, 1]);
  const leaving = new Map<number, LeavingState>([[0, 'emptying']]);
  const context = { ...contextOver(pools.undisturbed), leavingPools: () => Promise.resolve(leaving) };
  const spies = context.deployment.pools[1]!.sets[0]!.drives.map((drive) =>
    vi.spyOn(drive!, 'info').mockRejectedValue(new StorageError('drive-not-found', 'offline')),
  );
  const result = await setWithSpace(context, objectRef(BUCKET, 'key'), 1).catch((error: unknown) => error);
  for (const spy of spies) spy.mockRestore();
  expect(result).toMatchObject({ code: 'write-quorum' });
});
