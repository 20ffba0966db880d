// @module-tag long
/** How long requests take during an outage, in virtual time. */
import { expect, it } from 'vitest';

import { Clients } from '../support/simulation/clients.js';
import { Cluster } from '../support/simulation/cluster.js';
import { installGlobals } from '../support/simulation/globals.js';
import { History } from '../support/simulation/history.js';
import { World } from '../support/simulation/world.js';

const RESPONSE_MS_MAX = 10_000;
const BUCKET = { name: 'plain', keepsOlder: false };

/** Requests go to the first node. */
const OUTAGES: readonly { name: string; keepsQuorum: boolean; begin: (cluster: Cluster) => void }[] = [
  { name: 'a node is killed', keepsQuorum: true, begin: (cluster) => cluster.kill(cluster.names[3]!) },
  { name: 'a node is paused', keepsQuorum: true, begin: ({ world, serving }) => world.pause(serving[3]!.incarnation) },
  { name: 'a node is cut off', keepsQuorum: true, begin: ({ network, names }) => network.isolate(names[3]!, names) },
  { name: 'a drive hangs', keepsQuorum: true, begin: ({ disks }) => void (disks[0]!.isHung = true) },
  {
    name: 'all other nodes are killed',
    keepsQuorum: false,
    begin: (cluster) => cluster.names.slice(1).forEach((name) => cluster.kill(name)),
  },
  { name: 'its node is cut off', keepsQuorum: false, begin: ({ network, names }) => network.isolate(names[0]!, names) },
  {
    name: 'the cluster is split in half',
    keepsQuorum: false,
    begin: ({ network, names }) => names.slice(2).forEach((name) => network.isolate(name, names.slice(0, 2))),
  },
];

it.each(OUTAGES)(
  'every request gets a response within 10 s during an outage of drives or nodes: $name',
  async ({ keepsQuorum, begin }) => {
    const world = new World(1);
    const cluster = new Cluster(world, { nodes: 4, drivesPerNode: 1 });
    const history = new History();
    const clients = new Clients(cluster, history, [BUCKET]);
    const durationsMs: Record<string, number> = {};
    const duringOutage = async (): Promise<void> => {
      const node = cluster.process(cluster.names[0]!)!;
      await clients.ask(node, (store) => store.makeBucket(BUCKET.name, {}));
      for (const key of ['read', 'deleted']) await clients.put(node, BUCKET, key);
      await clients.sleep(1000);
      begin(cluster);
      const startMs = world.nowMs;
      const send = (): Promise<unknown> =>
        Promise.all(
          Object.entries({
            put: clients.put(node, BUCKET, 'written'),
            get: clients.get(node, BUCKET, 'read'),
            remove: clients.remove(node, BUCKET, 'deleted'),
            list: clients.list(node, BUCKET, ['read', 'deleted', 'written']),
            listBuckets: clients.ask(node, (store) => store.listBuckets()),
          }).map(([name, request]) => request.then(() => (durationsMs[name] = world.nowMs - startMs))),
        );
      await (keepsQuorum ? clients.withoutFailures('with a quorum', send) : send());
    };
    const leave = installGlobals(world, cluster.files);
    try {
      for (const name of cluster.names) cluster.start(name);
      await world.run(() => cluster.serving.length === cluster.names.length, 120_000);
      let hasEnded = false;
      const requests = duringOutage().finally(() => (hasEnded = true));
      expect(await world.run(() => hasEnded, world.nowMs + 120_000)).toBe(true);
      await requests;
    } finally {
      leave();
    }
    expect([...clients.violations, ...history.contradictions()]).toEqual([]);
    expect(Object.entries(durationsMs).filter(([, ms]) => ms > RESPONSE_MS_MAX)).toEqual([]);
  },
);
