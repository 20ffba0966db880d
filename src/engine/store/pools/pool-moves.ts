/** Starts, stops and reports decommissions and rebalances. */
import { formatSize, pause } from '../../../shared/base/index.js';
import {
  NO_DECOMMISSION,
  ZERO_TIME_NS,
  decommissionRecord,
  encodeDecommission,
  isDecommissioning,
  msToNs,
  rebalancingPools,
  type PoolState,
} from '../../../shared/format/index.js';
import { JobError, type JobRequest, type JobStatus } from '../../jobs/index.js';
import { checkDecommission, isRunning, withProgress, type DecommissionParams } from './decommission-job.js';
import { COUNTING_MS, capacityOf, planDecommission, planRebalance, usable } from './move-plan.js';
import { readNewestPoolList, readRebalance, updatePoolList } from './pool-list.js';
import {
  checkRebalance,
  rebalanceJobId,
  recordRebalanceEnd,
  remainingBytes,
  type RebalanceParams,
} from './rebalance-job.js';
import { planResize, startResize } from './resize.js';
import type { MoveContext } from './set-drain.js';
import { PoolError, type MovePlan, type PoolMoves, type PoolStatus } from './types.js';
import { startParityUpgrade } from './upgrade-parity-job.js';

/**
 * The time limit for counting a pool's objects if its drives' used space already shows that they fit into the other
 * pools. The count then only serves to estimate the remaining time.
 */
const QUICK_COUNTING_MS = 300;

export function poolMoves(context: MoveContext): PoolMoves {
  return {
    status: () => poolStatuses(context),
    async planDecommission(pools, signal) {
      await checkDecommission(context, namesOf(context, pools));
      return planDecommission(context, pools, { countingMs: () => COUNTING_MS, signal });
    },
    startDecommission: (pools, startedBy) => startDecommission(context, pools, startedBy),
    cancelDecommission: (pool) => cancelDecommission(context, pool),
    planResize: (request) => planResize(context, request),
    startResize: (request, startedBy) =>
      startResize(context, request, {
        cancel: (pool) => cancelDecommission(context, pool).then(() => awaitEndedJob(context)),
        start: (pools, total) => startJob(context, pools, total, startedBy),
      }),
    async planRebalance() {
      requireSeveralPools(context);
      await checkRebalance(context);
      return (await planRebalance(context)).plan;
    },
    startRebalance: (startedBy) => startRebalance(context, startedBy),
    async rebalanceStatus() {
      const rebalance = await readRebalance(context);
      if (rebalance === undefined) throw new PoolError('rebalance-not-started', 'No rebalance has been started');
      const capacities = await Promise.all(context.deployment.pools.map(capacityOf));
      const job = (await context.jobs.list({ kind: 'rebalance' })).find(
        ({ id }) => id === rebalanceJobId(rebalance.id),
      );
      return { rebalance, capacities, job };
    },
    async stopRebalance() {
      const job = (await context.jobs.list({ kind: 'rebalance' })).find(isActive);
      if (job !== undefined) return void (await context.jobs.cancel(job.id).catch(ifConflict));
      const rebalance = await readRebalance(context);
      if (rebalance !== undefined) await recordRebalanceEnd(context, rebalance.id, 'canceled');
    },
    upgradeParity: (scope, startedBy) => startParityUpgrade(context, scope, startedBy),
    adopt: ({ retriesFailed }) => adopt(context, retriesFailed).catch(ifConflict),
  };
}

const isActive = ({ state }: JobStatus): boolean => state === 'running' || state === 'canceling';

/**
 * Ignores a refusal to start or cancel a job, which means that another node was first or that the job has just ended.
 */
function ifConflict(error: unknown): undefined {
  if (error instanceof PoolError || (error instanceof JobError && error.code === 'job-conflict')) return undefined;
  throw error;
}

function requireSeveralPools({ deployment }: MoveContext): void {
  if (deployment.pools.length === 1)
    throw new PoolError('single-pool', 'The deployment has only one pool; add another pool first');
}

function namesOf(context: MoveContext, indexes: readonly number[]): string[] {
  requireSeveralPools(context);
  return context.deployment.pools.filter(({ index }) => indexes.includes(index)).map(({ commandLine }) => commandLine);
}

async function poolStatuses(context: MoveContext): Promise<PoolStatus[]> {
  const { jobs, deployment } = context;
  // Read the jobs before pool.bin. A job adds its counters to pool.bin just before it ends, so the other order could
  // pair an ended job with a record that lacks its counters.
  const listed = await jobs.list({ kind: 'decommission' });
  const [states, capacities] = await Promise.all([
    readNewestPoolList(context),
    Promise.all(deployment.pools.map(capacityOf)),
  ]);
  return states.map((pool): PoolStatus => {
    const { index, commandLine, lastUpdateNs, decommission } = pool;
    const job = decommission && listed.find(({ description }) => description.split(', ').includes(commandLine));
    const stored = decommission === undefined ? NO_DECOMMISSION : decommissionRecord(decommission);
    const record = job !== undefined && isActive(job) && isRunning(pool) ? withProgress(stored, job, index) : stored;
    const capacity = capacities[index];
    return { index, commandLine, lastUpdateNs, decommission: { ...record, ...(capacity && usable(capacity)) }, job };
  });
}

function decommissionRequest(
  { deployment }: MoveContext,
  indexes: readonly number[],
  plan: Pick<MovePlan, 'counted' | 'bytes'>,
): JobRequest<DecommissionParams> {
  const pools = deployment.pools.filter(({ index }) => indexes.includes(index));
  const names = pools.map(({ commandLine }) => commandLine);
  return {
    kind: 'decommission',
    params: { pools: names, ...(plan.counted === undefined && { needsCount: true }) },
    description: names.join(', '),
    sets: pools.flatMap(({ sets }) => sets),
    exclusive: 'pools',
    // Set no total unless the objects were counted: the drives' usage includes other data on their file systems.
    total: plan.counted && { objects: plan.counted.versions, bytes: plan.bytes },
  };
}

async function startDecommission(context: MoveContext, pools: readonly number[], startedBy: string): Promise<void> {
  await checkDecommission(context, namesOf(context, pools));
  const countingMs = (fitsByUsage: boolean): number => (fitsByUsage ? QUICK_COUNTING_MS : COUNTING_MS);
  const plan = await planDecommission(context, pools, { countingMs });
  if (!plan.fits)
    throw new PoolError(
      'not-allowed',
      `The decommission needs ${formatSize(plan.requiredBytes)}, but the other pools have only ` +
        `${formatSize(plan.availableBytes)} available; free some space or add a pool`,
    );
  await startJob(context, pools, plan, startedBy);
}

async function startJob(
  context: MoveContext,
  pools: readonly number[],
  plan: Pick<MovePlan, 'counted' | 'bytes'>,
  startedBy: string,
): Promise<void> {
  await awaitEndedJob(context);
  await context.jobs.start({ ...decommissionRequest(context, pools, plan), startedBy });
}

/**
 * Waits up to five seconds until no decommission or rebalance job is active. A job records its end in `pool.bin` or
 * `rebalance.bin` just before it is listed as ended. A client that saw the end in a status from those files would
 * otherwise have its next start refused.
 */
async function awaitEndedJob({ jobs }: MoveContext): Promise<void> {
  for (let polls = 0; polls < 50; polls++) {
    const active = (await jobs.list()).filter(isActive);
    if (!active.some(({ kind }) => kind === 'decommission' || kind === 'rebalance')) return;
    await pause(100, undefined);
  }
}

async function cancelDecommission(context: MoveContext, index: number): Promise<void> {
  requireSeveralPools(context);
  const isCancelable = (pool: PoolState): boolean =>
    pool.index === index && isDecommissioning(pool) && pool.decommission?.isComplete !== true;
  const before = await readNewestPoolList(context);
  const pool = before.find(isCancelable);
  if (pool === undefined) {
    const reason = before[index]?.decommission?.isComplete === true ? 'is already' : 'is not being';
    throw new PoolError('not-allowed', `Pool ${before[index]?.commandLine ?? index} ${reason} decommissioned`);
  }
  const job = (await context.jobs.list({ kind: 'decommission' })).find(isActive);
  if (job !== undefined && isRunning(pool)) {
    const canceled = await context.jobs.cancel(job.id).catch(ifConflict);
    return canceled === undefined ? cancelDecommission(context, index) : undefined;
  }
  // A pool whose decommission is canceled takes objects again. That changes the order in which requests read the pools,
  // which the running decommission of another pool depends on.
  if (before.some((other) => other.index !== index && isRunning(other)) && job !== undefined)
    throw new PoolError('not-allowed', `Job ${job.id} is running; cancel its decommission first`);
  const lastUpdateNs = msToNs(context.clock.now());
  const cancel = (state: PoolState): PoolState => {
    if (!isCancelable(state) || state.decommission === undefined) return state;
    const record = { ...decommissionRecord(state.decommission), isFailed: false, isCanceled: true };
    return { ...state, lastUpdateNs, decommission: encodeDecommission({ ...record, startedNs: ZERO_TIME_NS }) };
  };
  await updatePoolList(context, 'any', (pools) => pools.map(cancel));
  await context.announce();
}

function rebalanceRequest({ deployment }: MoveContext, params: RebalanceParams): JobRequest<RebalanceParams> {
  const pools = deployment.pools.filter(({ index }) => (params.remainingBytes[index] ?? -1) >= 0);
  const usableBytes = pools.map(({ index, sets: [set] }) => {
    const dataShare = set === undefined ? 1 : (set.size - set.defaultParity) / set.size;
    return Math.round((params.remainingBytes[index] ?? 0) * dataShare);
  });
  return {
    kind: 'rebalance',
    id: rebalanceJobId(params.id),
    params,
    description: pools.map(({ commandLine }) => commandLine).join(', ') || 'the pools are already balanced',
    sets: pools.flatMap(({ sets }) => sets),
    exclusive: 'pools',
    total: { bytes: usableBytes.reduce((sum, bytes) => sum + bytes, 0) },
  };
}

async function startRebalance(context: MoveContext, startedBy: string): Promise<string> {
  requireSeveralPools(context);
  await checkRebalance(context);
  const { freeGoal, capacities, excessBytes } = await planRebalance(context);
  const unknown = capacities.findIndex(({ isKnown }) => !isKnown);
  if (unknown >= 0)
    throw new PoolError(
      'not-allowed',
      `The free space of pool ${unknown + 1} is unknown because its drives are offline`,
    );
  const id = context.random.uuid();
  const params = { id, remainingBytes: excessBytes.map((bytes) => bytes ?? -1), goal: { freeGoal, capacities } };
  await awaitEndedJob(context);
  await context.jobs.start({ ...rebalanceRequest(context, params), startedBy });
  return id;
}

async function adopt(context: MoveContext, retriesFailed: boolean): Promise<void> {
  const { jobs, random } = context;
  if ((await jobs.list()).some((job) => isActive(job) && ['decommission', 'rebalance'].includes(job.kind))) return;
  const continueAs = async <Params>(id: string, request: JobRequest<Params>): Promise<void> => {
    context.adopting.add(id);
    await jobs.start({ ...request, id }).finally(() => context.adopting.delete(id));
  };
  const pools = await readNewestPoolList(context);
  const running = pools.filter(isRunning).map(({ index }) => index);
  if (running.length > 0) {
    const plan = await planDecommission(context, running, { countingMs: () => QUICK_COUNTING_MS });
    return continueAs(`decommission-${random.uuid().slice(0, 8)}`, decommissionRequest(context, running, plan));
  }
  const rebalance = await readRebalance(context);
  const giving = rebalancingPools(rebalance);
  if (rebalance !== undefined && giving.length > 0) {
    const remaining = rebalance.pools.map((pool, index) =>
      giving.includes(index) ? remainingBytes(rebalance, pool) : -1,
    );
    const { id } = rebalance;
    return continueAs(rebalanceJobId(id), rebalanceRequest(context, { id, remainingBytes: remaining }));
  }
  const failed = pools.filter((pool) => isDecommissioning(pool) && pool.decommission?.isFailed === true);
  if (retriesFailed && failed.length > 0)
    await startDecommission(
      context,
      failed.map(({ index }) => index),
      '',
    );
}
