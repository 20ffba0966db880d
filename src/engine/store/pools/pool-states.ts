/**
 * This process's cached state of the pools: which ones objects are being moved out of. Reads and writes depend on that
 * state. After changing it, a job therefore moves nothing until every process has confirmed the change or its cache has
 * expired.
 *
 * A resize moves all objects from one layout of drives to another, by decommissioning the pools of the first. It can be
 * reversed, which puts decommissioned pools back in use ("reopens" them).
 */
import { orUndefined } from '../../../shared/base/index.js';
import { isResizing, type Deployment } from '../../cluster/index.js';
import { isDecommissioning, rebalancingPools } from '../../../shared/format/index.js';
import { movingPools, type LeavingPools, type LeavingState, type StoreContext } from '../context.js';
import { readNewestPoolList, readRebalance } from './pool-list.js';

/**
 * The cached state expires at this age, and requests then wait for a reload. From half this age on, it is reloaded in
 * the background.
 */
export const STATE_AGE_MAX_MS = 10_000;

const NONE: LeavingPools = new Map();

export class PoolStates {
  #known: LeavingPools = NONE;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #loading: Promise<LeavingPools> | undefined;
  #generation = 0;
  readonly #reads = new Set<Promise<unknown>>();

  constructor(private readonly context: () => StoreContext) {}

  /** The result is the same object for as long as the state does not change. */
  current(): Promise<LeavingPools> {
    const { deployment, clock } = this.context();
    if (deployment.pools.length === 1) return Promise.resolve(NONE);
    const ageMs = clock.monotonicMs() - this.#readAtMs;
    if (ageMs < STATE_AGE_MAX_MS / 2) return Promise.resolve(this.#known);
    this.#loading ??= this.#load();
    if (ageMs >= STATE_AGE_MAX_MS) return this.#loading;
    this.#loading.catch(() => undefined);
    return Promise.resolve(this.#known);
  }

  /**
   * The deployment without its decommissioned pools, according to the cached state. Even an outdated state omits no
   * pool that has objects: before a reopened pool takes any, the resize makes every process read from that pool again.
   */
  inUse(): Deployment {
    const { deployment } = this.context();
    if (this.#known.size === 0) return deployment;
    return { ...deployment, pools: deployment.pools.filter(({ index }) => this.#known.get(index) !== 'emptied') };
  }

  /** Runs a listing, and gives it the pools that objects are moving out of, which it must read before the others. */
  async listing<T>(list: (readFirst: readonly number[]) => Promise<T>): Promise<T> {
    if (this.context().deployment.pools.length === 1) return list([]);
    return this.track(this.current().then((leaving) => list(movingPools(leaving))));
  }

  track<T>(read: Promise<T>): Promise<T> {
    this.#reads.add(read);
    return read.finally(() => this.#reads.delete(read));
  }

  /** Reloads the state. Resolves when no listing or lookup that began earlier is running. */
  async refresh(): Promise<void> {
    this.#generation++;
    this.#readAtMs = Number.NEGATIVE_INFINITY;
    this.#loading = undefined;
    await Promise.allSettled([this.current(), ...this.#reads]);
  }

  async #load(): Promise<LeavingPools> {
    const context = this.context();
    const generation = this.#generation;
    const startedMs = context.clock.monotonicMs();
    let loaded: LeavingPools | undefined;
    try {
      loaded = await readStates(context, this.#known);
    } finally {
      if (generation === this.#generation) this.#loading = undefined;
    }
    if (generation !== this.#generation) return this.current();
    // If no copy of pool.bin was readable, the next request tries again. During a resize, treat every pool as being
    // decommissioned until then, because either layout may be about to be dropped.
    if (loaded === undefined && isResizing(context.deployment))
      return new Map(context.deployment.pools.map(({ index }) => [index, 'emptying']));
    if (loaded === undefined) return this.#known;
    if (JSON.stringify([...loaded]) !== JSON.stringify([...this.#known])) this.#known = loaded;
    this.#readAtMs = startedMs;
    return this.#known;
  }
}

async function readStates(context: StoreContext, before: LeavingPools): Promise<LeavingPools | undefined> {
  const [list, rebalancing = [...before.keys()].filter((index) => before.get(index) === 'rebalancing')] =
    await Promise.all([
      orUndefined(readNewestPoolList(context)),
      orUndefined(readRebalance(context).then(rebalancingPools)),
    ]);
  if (list === undefined) return undefined;
  const states = new Map<number, LeavingState>();
  for (const { commandLine, index } of context.deployment.pools) {
    const listed = list.find((pool) => pool.commandLine === commandLine);
    if (listed !== undefined && isDecommissioning(listed))
      states.set(index, listed.decommission?.isComplete === true ? 'emptied' : 'emptying');
    else if (rebalancing.includes(index)) states.set(index, 'rebalancing');
  }
  return states;
}
