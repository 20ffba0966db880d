/** The operations on remote tiers that the admin API uses: configuration changes and transition statistics. */
import type { Peer, PeerService } from '../../shared/net/index.js';
import type { Store, TransitionCount } from '../../engine/store/index.js';
import type { RemoteTiers } from './remote-tiers.js';
import { TierAdmin } from './tier-admin.js';

const METHOD = 'tiers.recent-transitions';
const DEADLINE_MS = 5000;

export interface ClusterTiers {
  readonly admin: TierAdmin;
  /** The counts of lifecycle transitions in the last 24 hours, from all nodes that respond. */
  recentTransitions(): Promise<readonly TransitionCount[]>;
}

interface Options {
  readonly tiers: RemoteTiers;
  readonly store: Pick<Store, 'tiering'>;
  readonly cluster?: { readonly peers: readonly Peer[]; readonly service: PeerService } | undefined;
}

/** Also registers the handler that reports this node's transition counts to the other nodes. */
export function clusterTiers({ tiers, store, cluster }: Options): ClusterTiers {
  cluster?.service.handle(METHOD, () => store.tiering.recentTransitions());
  return {
    admin: new TierAdmin(tiers),
    async recentTransitions() {
      const answers = await Promise.all(
        (cluster?.peers ?? []).map((peer) => peer.call(METHOD, undefined, { deadlineMs: DEADLINE_MS }).catch(() => [])),
      );
      return [...store.tiering.recentTransitions(), ...(answers as TransitionCount[][]).flat()];
    },
  };
}
