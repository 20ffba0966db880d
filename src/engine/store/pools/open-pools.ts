/** Registers the jobs that move objects or change their parity. Their code is loaded when it is first needed. */
import type { HealingOptions } from '../heal/healing.js';
import type { Healing } from '../heal/types.js';
import type * as PoolJobs from './pool-jobs.js';
import type { PoolStates } from './pool-states.js';
import type { MoveContext } from './set-drain.js';
import type { Pools } from './types.js';

let loaded: Promise<typeof PoolJobs> | undefined;

export const loadPoolJobs = (): Promise<typeof PoolJobs> => (loaded ??= import('./pool-jobs.js'));

interface Announcer {
  readonly announcePools?: (() => Promise<boolean>) | undefined;
}

/**
 * Makes every server process reload which pools are being decommissioned or rebalanced (`PoolStates.refresh`). Returns
 * false if a process did not confirm the reload.
 */
export async function announcePools(states: PoolStates, others: Announcer): Promise<boolean> {
  return (await Promise.all([others.announcePools?.() ?? true, states.refresh()]))[0];
}

export function openPools(
  states: PoolStates,
  services: Omit<MoveContext, 'announce' | 'adopting' | 'rescan'> &
    Pick<HealingOptions, 'cluster'> &
    Announcer & { readonly healing: Healing },
): Pools {
  const context: MoveContext = {
    ...services,
    adopting: new Set(),
    async rescan() {
      services.healing.wakeScanner({ rescans: true });
      await services.cluster?.announce('usage');
    },
    announce: () => announcePools(states, services),
  };
  const { jobs } = context;
  jobs.register('decommission', async () => (await loadPoolJobs()).decommissionJob(context));
  jobs.register('rebalance', async () => (await loadPoolJobs()).rebalanceJob(context));
  jobs.register('upgrade-parity', async () => (await loadPoolJobs()).upgradeParityJob(context));
  return {
    leaving: () => states.current(),
    inUse: () => states.inUse(),
    refresh: () => states.refresh(),
    moves: async () => (await loadPoolJobs()).poolMoves(context),
  };
}
