/** The users and policies of a simulated node, cached and synchronized by the server's own code. */
import type { Clock, Log, Random } from '../../../src/shared/base/index.js';
import type { Locker, Held } from '../../../src/engine/cluster/index.js';
import { Identities, type Changes, type IamDocuments } from '../../../src/server/iam/index.js';
import type { PeerService } from '../../../src/shared/net/index.js';
import { CacheSync } from '../../../src/server/main/node/cache-sync.js';
import { IDENTITIES, IDENTITIES_LOCK } from '../../../src/server/main/node/identities.js';
import type { Peers } from '../../../src/server/main/node/peers.js';
import { RecentWrites } from '../../../src/server/main/node/recent-writes.js';
import { shareIdentities } from '../../../src/server/main/node/shared-identities.js';
import { Documents, type Store } from '../../../src/engine/store/index.js';

interface Tools {
  readonly store: Store;
  readonly service: PeerService;
  readonly isAlone: boolean;
  readonly announce: (what: string, payload: unknown) => Promise<void>;
  readonly locker: Locker;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export interface NodeIdentities {
  readonly changes: Changes;
  /** The policies that a request of this user is evaluated with. */
  readonly policiesOf: (user: string) => Promise<readonly string[]>;
  readonly close: () => Promise<void>;
}

export async function openIdentities({ store, service, isAlone, announce, ...tools }: Tools): Promise<NodeIdentities> {
  const all = new Documents(store, {});
  const documents: IamDocuments = {
    async *list(prefix) {
      for await (const { path, tag } of all.list(IDENTITIES + prefix))
        yield { path: path.slice(IDENTITIES.length), tag };
    },
    read: (path) => all.read(IDENTITIES + path),
    write: (path, bytes, lock) => all.write(IDENTITIES + path, bytes, lock),
    remove: (path, lock) => all.remove(IDENTITIES + path, lock),
  };
  const caches = await CacheSync.open({ ...tools, documents: all, role: isAlone ? 'alone' : 'peer' });
  const identities = new Identities(documents, tools.log);
  // A peer that reconnects triggers no reload here, as it does in a server: polling alone must be enough.
  const cluster: Pick<Peers, 'broadcast' | 'followIdentities' | 'shareIdentityWrites'> = {
    shareIdentityWrites: () => [{ loaded: undefined, since: () => Promise.resolve(undefined) }],
    broadcast: announce,
    followIdentities: (learn) =>
      service.handle('identities.changed', ({ payload }) => learn(payload as readonly string[])),
  };
  const open = {
    identities,
    documents,
    exclusively: <T>(work: (lock: Held) => Promise<T>) => all.locked(IDENTITIES_LOCK, work, 10_000),
  };
  const node = { root: 'root', peers: cluster, workers: undefined, writes: new RecentWrites() };
  const { changes } = shareIdentities({ ...tools, ...node, open, caches });
  caches.start();
  return {
    changes,
    async policiesOf(user) {
      await caches.overdue();
      return (await identities.whole()).attachedTo(user, []);
    },
    close: () => {
      identities.close();
      return caches.close();
    },
  };
}
