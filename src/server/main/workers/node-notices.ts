/** Only a node's main process heals, so its request workers report damaged objects to it. */
import type { ErasureSet, OpenedDeployment } from '../../../engine/cluster/index.js';
import type { Peer, PeerService } from '../../../shared/net/index.js';
import type { HealNotices } from '../../../engine/store/index.js';

type Notice = readonly [poolIndex: number, setIndex: number, volume: string, path: string, heal: Heal];
/**
 * `normal` and `deep` queue a heal with that scan mode, and `now` heals at once. `replaced` asks to remove a null
 * version that a write to another pool has replaced; `path` is then the object's key.
 */
type Heal = 'normal' | 'deep' | 'now' | 'replaced';

const CALL = 'object.damaged';

export function nodeNotices(node: Peer): HealNotices {
  const report = async (
    { poolIndex, setIndex }: ErasureSet,
    volume: string,
    path: string,
    heal: Heal,
  ): Promise<void> => {
    const notice: Notice = [poolIndex, setIndex, volume, path, heal];
    await node.call(CALL, notice, { connectionKind: 'control' }).catch(() => undefined);
  };
  return {
    damaged: (...object) => void report(...object),
    healNow: (set, volume, path) => report(set, volume, path, 'now'),
    replaced: (set, bucket, key) => void report(set, bucket, key, 'replaced'),
  };
}

export function serveNotices(service: PeerService, opened: OpenedDeployment, notices: HealNotices): void {
  service.handle(CALL, async ({ payload }) => {
    const [poolIndex, setIndex, volume, path, heal] = payload as Notice;
    const set = opened.deployment.pools[poolIndex]?.sets[setIndex];
    if (set === undefined) return;
    if (heal === 'now') await notices.healNow(set, volume, path);
    else if (heal === 'replaced') notices.replaced?.(set, volume, path);
    else notices.damaged(set, volume, path, heal);
  });
}
