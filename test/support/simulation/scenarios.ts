/**
 * Situations in which requests must succeed or a change must take effect, which random faults cannot require. Each runs
 * on a healthy cluster. What went wrong is returned, or recorded by the clients.
 */
import { putUser, setPolicies } from '../../../src/server/iam/index.js';
import type { Store } from '../../../src/engine/store/index.js';
import type { BucketUnderTest, Clients, Reply } from './clients.js';
import { LIFECYCLE_DAY_MS, type NodeProcess } from './node.js';

export interface Stage {
  readonly clients: Clients;
  readonly keys: readonly string[];
}

/** How soon a node that was paused or cut off must apply what it missed. */
const CONVERGENCE_MS = 5000;
const RESTART_LIMIT_MS = 30_000;
const EXPIRY_LIMIT_MS = 90_000;

/** Reads and listings succeed while their key is created, overwritten and deleted through other nodes. */
export async function readDuringChanges({ clients, keys }: Stage): Promise<void> {
  const { serving, world } = clients.cluster;
  const { chance } = world;
  const bucket = bucketOf(clients, chance.is(0.3));
  const key = chance.pick(keys);
  let isWriting = true;
  const write = async (): Promise<void> => {
    for (const change of ['put', 'put', 'remove', 'upload', 'put'] as const)
      await clients[change](chance.pick(serving), bucket, key);
    isWriting = false;
  };
  const read = async (): Promise<void> => {
    while (isWriting) {
      if (chance.is(0.2)) await clients.list(chance.pick(serving), bucket, keys);
      else await clients.get(chance.pick(serving), bucket, key);
    }
  };
  await clients.withoutFailures('without a fault', () => Promise.all([write(), read(), read()]));
}

/** Full drives still start, read and delete. */
export async function restartWhileFull({ clients, keys }: Stage): Promise<string[]> {
  const { cluster } = clients;
  const { chance } = cluster.world;
  const bucket = bucketOf(clients, false);
  const key = chance.pick(keys);
  await clients.withoutFailures('before the drives fill up', () => clients.put(cluster.serving[0]!, bucket, key));
  await clients.sleep(500);
  for (const disk of cluster.disks) disk.fill();
  for (const name of cluster.names) cluster.kill(name);
  for (const name of cluster.names) cluster.start(name);
  if (!(await until(clients, RESTART_LIMIT_MS, () => cluster.serving.length === cluster.names.length)))
    return [`a node does not start on full drives: ${cluster.startFailure}`];
  await clients.sleep(2500);
  await clients.withoutFailures('on full drives', async () => {
    await clients.get(chance.pick(cluster.serving), bucket, key);
    await clients.list(chance.pick(cluster.serving), bucket, keys);
    await clients.remove(chance.pick(cluster.serving), bucket, key);
    await clients.get(chance.pick(cluster.serving), bucket, key);
  });
  return [];
}

/** A node that was paused or cut off while a policy was detached and a bucket was changed applies both. */
export async function revokeDuringPause({ clients }: Stage): Promise<string[]> {
  const { cluster } = clients;
  const { world, network } = cluster;
  const { chance } = world;
  const absent = chance.pick(cluster.serving);
  const other = chance.pick(cluster.serving.filter((process) => process !== absent));
  const { name: bucket } = bucketOf(clients, false);
  const tags = Buffer.from('<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>');
  const change = (policies: string) => (): Promise<void> =>
    other.identities!.changes.make((draft) => setPolicies(draft, { user: 'alice' }, policies));
  const stateOn = (process: NodeProcess): Promise<string> =>
    required(
      clients.ask(process, async (store) => {
        const policies = await process.identities!.policiesOf('alice');
        const isTagged = ((await store.bucketSettings(bucket)).documents.get('TaggingConfigXML')?.length ?? 0) > 0;
        return `policies [${policies.join()}], ${isTagged ? 'tagged' : 'untagged'}`;
      }),
    );
  const user = { secretKey: 'password123', isEnabled: true };
  await required(clients.ask(other, () => other.identities!.changes.make((draft) => putUser(draft, 'alice', user))));
  await required(clients.ask(other, change('readwrite')));
  const before = await stateOn(absent);
  if (before !== 'policies [readwrite], untagged')
    return [`before its pause, ${absent.incarnation.name} has ${before}`];

  const isPaused = chance.is(0.6);
  if (isPaused) world.pause(absent.incarnation);
  else network.isolate(absent.name, cluster.names);
  await clients.sleep(chance.between(0, 12_000));
  // The absent node may hold a lock, until its lease expires.
  for (const work of [change(''), (store: Store) => store.updateBucket(bucket, new Map([['TaggingConfigXML', tags]]))])
    if (!(await until(clients, 120_000, async () => isValue(await clients.ask(other, work)))))
      return [`no change succeeds without ${absent.incarnation.name}`];
  await clients.sleep(chance.between(0, 3000));
  if (isPaused) world.resume(absent.incarnation);
  else network.heal();
  await clients.sleep(CONVERGENCE_MS);
  const after = await stateOn(absent).catch(String);
  return after === 'policies [], tagged'
    ? []
    : [`${CONVERGENCE_MS} ms after it was ${isPaused ? 'paused' : 'cut off'}, ${absent.incarnation.name} has ${after}`];
}

/** Noncurrent versions expire, whichever pools hold the versions of their key. */
export async function expireAcrossPools({ clients }: Stage): Promise<string[]> {
  const { cluster } = clients;
  const { chance } = cluster.world;
  const bucket = bucketOf(clients, true);
  const ask = <T>(work: (store: Store) => Promise<T>): Promise<T> =>
    required(clients.ask(chance.pick(cluster.serving), work));
  // Concurrent first writes of a key choose their pools independently.
  await clients.withoutFailures('with two pools', () =>
    Promise.all(['p', 'q', 'r', 'p', 'q', 'r'].map((key) => clients.upload(chance.pick(cluster.serving), bucket, key))),
  );
  const rule =
    '<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>' +
    '<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule>' +
    '</LifecycleConfiguration>';
  await clients.sleep(2 * LIFECYCLE_DAY_MS);
  await ask((store) => store.updateBucket(bucket.name, new Map([['LifecycleConfigXML', Buffer.from(rule)]])));
  let counts: number[] = [];
  const isExpired = await until(clients, EXPIRY_LIMIT_MS, async () => {
    counts = await ask((store) =>
      Promise.all(['p', 'q', 'r'].map(async (key) => (await store.keyVersions(bucket.name, key)).length)),
    );
    return counts.every((count) => count === 1);
  });
  return isExpired ? [] : [`after lifecycle expiration, keys in two pools have ${counts.join(', ')} versions, not 1`];
}

/** The drives of a decommissioned pool are no longer needed. */
export async function removeEmptiedPool({ clients, keys }: Stage, pool: number): Promise<string[]> {
  const { cluster } = clients;
  const { chance } = cluster.world;
  for (const path of cluster.poolPaths[pool]!) cluster.files.disks.get(path)!.fault = 'gone';
  await clients.sleep(5000);
  await clients.withoutFailures('without the decommissioned pool', async () => {
    for (const bucket of clients.buckets) {
      const key = chance.pick(keys);
      await clients.remove(chance.pick(cluster.serving), bucket, key);
      await clients.put(chance.pick(cluster.serving), bucket, key);
      await clients.get(chance.pick(cluster.serving), bucket, key);
      await clients.list(chance.pick(cluster.serving), bucket, keys);
    }
  });
  return [];
}

function bucketOf({ buckets }: Clients, isVersioned: boolean): BucketUnderTest {
  return buckets.find(({ keepsOlder }) => keepsOlder === isVersioned)!;
}

async function until(clients: Clients, limitMs: number, isMet: () => boolean | Promise<boolean>): Promise<boolean> {
  const { world } = clients.cluster;
  for (const endMs = world.nowMs + limitMs; world.nowMs < endMs; await clients.sleep(1000))
    if (await isMet()) return true;
  return false;
}

function isValue<T>(reply: Reply<T>): reply is { readonly value: T } {
  return reply !== 'lost' && 'value' in reply;
}

export async function required<T>(request: Promise<Reply<T>>): Promise<T> {
  const reply = await request;
  if (isValue(reply)) return reply.value;
  throw reply === 'lost' ? new Error('a request got no response') : reply.error;
}
