/** An operator who decommissions one of two pools while the other faults strike. */
import type { PoolMoves, Store } from '../../../src/engine/store/index.js';
import type { Clients } from './clients.js';
import type { Cluster } from './cluster.js';

const LIMIT_MS = 200_000;

export class Decommission {
  readonly pool: number;

  constructor(
    private readonly cluster: Cluster,
    private readonly clients: Clients,
  ) {
    this.pool = cluster.world.chance.integer(0, 1);
  }

  /**
   * Asks any node to start the decommission. The request is refused if one is running, and may fail because of other
   * faults.
   */
  async start(): Promise<void> {
    await this.#ask((moves) => moves.startDecommission([this.pool], 'operator'));
  }

  /**
   * Call this after the faults. Restarts the decommission if they made it fail, waits until it is complete, and returns
   * the problems found.
   */
  async finish(): Promise<string[]> {
    const { world } = this.cluster;
    for (const endMs = world.nowMs + LIMIT_MS; world.nowMs < endMs; await this.clients.sleep(1000)) {
      const status = (await this.#ask((moves) => moves.status()))?.[this.pool];
      if (status === undefined || status.job?.state === 'running') continue;
      if (status.decommission.isComplete) return [];
      // A node may have died after marking the pool as decommissioning but before recording the job. A server checks
      // for this periodically, so do the same.
      await this.#ask((moves) => moves.adopt({ retriesFailed: false }));
      await this.start();
    }
    const jobs = await this.#ask((_, store) => store.jobs.list());
    return [`the decommission does not complete: ${JSON.stringify(jobs?.[0])}`];
  }

  async #ask<T>(work: (moves: PoolMoves, store: Store) => Promise<T>): Promise<T | undefined> {
    const { serving, world } = this.cluster;
    if (serving.length === 0) return undefined;
    const reply = await this.clients.ask(world.chance.pick(serving), async (store) =>
      work(await store.pools.moves(), store),
    );
    return reply !== 'lost' && 'value' in reply ? reply.value : undefined;
  }
}
