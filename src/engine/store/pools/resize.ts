/**
 * Plans and starts a resize: the move of all objects from one layout of drives to another. Both layouts are served as
 * pools of one deployment, and the pools of one are decommissioned. The only stored state is the pool list, `pool.bin`.
 */
import { formatSize, groupBy, orUndefined, plural, sum } from '../../../shared/base/index.js';
import { markDrives, setChooser, type ErasureSet, type Pool, type SetChooser } from '../../cluster/index.js';
import {
  NO_DECOMMISSION,
  SYSTEM_VOLUME,
  encodeDecommission,
  isDecommissioning,
  type PoolState,
} from '../../../shared/format/index.js';
import { exhausted, type LayoutSummary, type ResizePlan } from '../../../shared/health/index.js';
import type { JobStatus } from '../../jobs/index.js';
import { inUse, withLock } from '../context.js';
import { alignBuckets } from './align-buckets.js';
import { isRunning } from './decommission-job.js';
import { COUNTING_MS, countSet, driveInfos, noContents } from './move-plan.js';
import { isListedByMinio, readNewestPoolList, updatePoolList } from './pool-list.js';
import { onlineDrives } from './queue-files.js';
import { estimateByUsage, shortages, summarizeLayout, type SourceSet } from './resize-fit.js';
import { obstaclesIn, reserveSpace } from './resize-obstacles.js';
import { prepareBuckets, propagateState, type MoveContext } from './set-drain.js';
import { PoolError, type MovePlan, type PlannedSet, type ResizeRequest } from './types.js';

interface Decommissions {
  readonly cancel: (pool: number) => Promise<void>;
  readonly start: (pools: readonly number[], total: Pick<MovePlan, 'counted' | 'bytes'>) => Promise<void>;
}

const CONFIRM = 'to accept that, add --allow-lower-tolerance';

const isEmptied = ({ decommission }: PoolState): boolean => decommission?.isComplete === true;
const setsIn = (pools: readonly Pool[]): ErasureSet[] => pools.flatMap(({ sets }) => sets);

function layoutsOf({ deployment: { pools } }: MoveContext, { target }: ResizeRequest): Record<'from' | 'to', Pool[]> {
  const to = pools.filter(({ isAdded }) => target === (isAdded === true ? 'added' : 'original'));
  return { to, from: pools.filter((pool) => !to.includes(pool)) };
}

async function statesOf(context: MoveContext, pools: readonly Pool[]): Promise<PoolState[]> {
  return (await readNewestPoolList(context)).filter((state) => pools.some(({ index }) => index === state.index));
}

function stageOf(sources: readonly PoolState[], job: JobStatus | undefined): ResizePlan['stage'] {
  const left = sources.filter((pool) => !isEmptied(pool));
  if (!left.every(isDecommissioning)) return 'ready';
  // Report `moving` until the job has ended, because until then some copies of the pool list can lack its outcome.
  if (job?.state === 'running' || left.some(isRunning)) return 'moving';
  return left.length === 0 ? 'moved' : 'failed';
}

async function measure(set: ErasureSet): Promise<PlannedSet> {
  const online = set.drives.filter((drive) => drive?.state === 'online').length;
  const drives = (await driveInfos(set, online)).map((disk, slot) => {
    const endpoint = set.drives[slot]?.endpoint ?? `${set.poolIndex + 1}/${set.setIndex + 1}/${slot + 1}`;
    return { endpoint, disk };
  });
  return { pool: set.poolIndex, parity: set.defaultParity, drives };
}

export async function planResize(context: MoveContext, request: ResizeRequest): Promise<ResizePlan> {
  const { target, nodeOf } = request;
  const { from, to } = layoutsOf(context, request);
  const [states, jobs, sources, targets] = await Promise.all([
    statesOf(context, from),
    context.jobs.list(),
    Promise.all(setsIn(from).map(measure)),
    typeof target === 'string' ? Promise.all(setsIn(to).map(measure)) : target,
  ]);
  const job = jobs.find(({ kind }) => kind === 'decommission');
  const stage = to.length === 0 ? 'planned' : stageOf(states, job);
  const [before, after] = [summarizeLayout(sources, nodeOf), summarizeLayout(targets, nodeOf)];
  const hasJob = job?.state === (stage === 'moving' ? 'running' : stage);
  const unmeasured = targets.flatMap(({ drives }) => drives.flatMap(({ endpoint, disk }) => (disk ? [] : endpoint)));
  const offline = stage === 'planned' ? [] : unmeasured.map((endpoint) => `Drive ${endpoint} is offline`);
  const common = { stage, before, after, ...(hasJob && { jobId: job.id }) };
  if (stage === 'moving' || stage === 'moved')
    return { ...common, problems: [], warnings: driveWarnings(stage === 'moved' ? targets : [...sources, ...targets]) };

  const { sets, ...total } = await countSources(context, request, sources, targets);
  const [worst, ...others] = shortages(sets, targets, nodeOf);
  const problems: string[] = [];
  const warnings: string[] = [];
  const isMidway = (await statesOf(context, to)).some((pool) => !isEmptied(pool));
  // If a move has begun and the sizes are only estimates, a shortage is a warning and does not stop the move. The
  // estimate can be wrong, because the usage of a disk that both layouts share does not show how much each holds.
  if (worst !== undefined)
    (isMidway && total.counted === undefined ? warnings : problems).push(
      `The disk of ${worst.endpoint} needs ${formatSize(worst.missingBytes)} more free space` +
        `${others.length > 0 ? `, and ${plural(others.length, 'other disk')} up to as much` : ''}; ` +
        'delete data, or use more or larger disks',
    );
  const inSources = from.filter(({ index }) => states.some((state) => state.index === index && !isEmptied(state)));
  const obstacles = await obstaclesIn(context, inSources, choosersOf(context, request));
  // A move that has begun continues with whatever it can move.
  (isMidway ? warnings : problems).push(...obstacles.stops);
  warnings.push(...obstacles.warnings);
  for (const pool of target === 'added' && !isMidway ? to : [])
    if (await orUndefined(isListedByMinio(context, pool), 'read-quorum', 'metadata-corrupt'))
      problems.push(
        `MinIO has served "${pool.commandLine}", and its settings would replace the current ones; restart with only the ` +
          'current drives, copy any objects from that MinIO with `mts mirror`, and resize to empty drives',
      );
  const risks = [...lowerTolerance(before, after), ...offline];
  if (request.allowsLowerTolerance || stage === 'failed') warnings.push(...risks);
  else problems.push(...risks.map((risk) => `${risk}; ${CONFIRM}`));
  // A running job visits only the sets that existed when it began, so it would miss the keys that move.
  for (const { id, kind, state } of jobs)
    if (state === 'running' && (kind !== 'decommission' || stage === 'planned'))
      problems.push(`Job ${id} is running; wait for it, or cancel it with \`mts admin jobs cancel\``);
  if (job?.state === 'running' && stage === 'ready') warnings.push('Objects are moving in the opposite direction');
  const isDecided = worst !== undefined || unmeasured.length === 0;
  return { ...common, move: { ...total, ...(isDecided && { fits: worst === undefined }) }, problems, warnings };
}

function choosersOf(context: MoveContext, request: ResizeRequest): SetChooser[] {
  const { target } = request;
  if (typeof target === 'string') return layoutsOf(context, request).to.map(({ setIndexOf }) => setIndexOf);
  // New pools are formatted with this algorithm.
  const pools = [...groupBy(target, ({ pool }) => String(pool)).values()];
  return pools.map((sets) => setChooser('SIPMOD+PARITY', context.deployment.id, sets.length));
}

/** Warns about offline and full drives. A job that waits for them may be unable to store that reason itself. */
function driveWarnings(sets: readonly PlannedSet[]): string[] {
  return sets
    .flatMap(({ drives }) => drives)
    .flatMap(({ endpoint, disk }) => {
      if (disk === undefined) return `Drive ${endpoint} is offline; \`mts cluster status\` shows what it needs`;
      const isFull = exhausted({ ...disk, usedInodes: 0, freeInodes: 0 }, true) !== undefined;
      return isFull ? `The disk of ${endpoint} is full; free some space if the move does not advance` : [];
    });
}

function lowerTolerance({ tolerance: before }: LayoutSummary, { tolerance: after }: LayoutSummary): string[] {
  const losses = (['drives', 'nodes'] as const).flatMap((unit) =>
    (['reads', 'writes'] as const)
      .filter((kind) => after[unit][kind] < before[unit][kind])
      .map((kind) => `${unit} for ${kind} (${after[unit][kind]} instead of ${before[unit][kind]})`),
  );
  return losses.length === 0 ? [] : [`The new layout tolerates fewer failed ${losses.join(', ')}`];
}

async function countSources(
  context: MoveContext,
  request: ResizeRequest,
  sources: readonly PlannedSet[],
  targets: readonly PlannedSet[],
): Promise<Pick<MovePlan, 'counted' | 'bytes'> & { readonly sets: readonly SourceSet[] }> {
  const deadlineMs = context.clock.monotonicMs() + COUNTING_MS;
  const isOver = (): boolean => context.clock.monotonicMs() > deadlineMs || request.signal?.aborted === true;
  const buckets = (await context.listBuckets()).map(({ name }) => name);
  const isUsed = ({ pool }: PlannedSet): boolean => inUse(context).pools.some(({ index }) => index === pool);
  const walked = setsIn(layoutsOf(context, request).from);
  let sets: SourceSet[] = [];
  let isCounted = true;
  for (const [position, set] of walked.entries()) {
    const [source, counts] = [sources[position], noContents()];
    if (source === undefined || !isUsed(source)) continue;
    isCounted &&= await countSet(context, set, { buckets, counts, isOver });
    sets.push({ ...source, contents: counts });
  }
  if (!isCounted) sets = estimateByUsage(sets, [...sources, ...targets].filter(isUsed), request.nodeOf);
  const total = (field: keyof SourceSet['contents']): number => sum(sets.map(({ contents }) => contents[field]));
  const counted = { objects: total('objects'), versions: total('versions'), uploads: total('uploads') };
  return { sets, bytes: total('bytes'), ...(isCounted && { counted }) };
}

/**
 * Starts, resumes or reverses the move, unless the plan has problems. It may be interrupted after any step: all objects
 * are still served, and a move in either direction can be started.
 */
export function startResize(context: MoveContext, request: ResizeRequest, moves: Decommissions): Promise<ResizePlan> {
  return withLock(context, `${SYSTEM_VOLUME}/mts/resize.lock`, async (lock) => {
    const plan = await planResize(context, request);
    if (plan.move === undefined || plan.problems.length > 0) return plan;
    request.signal?.throwIfAborted();
    const { from, to } = layoutsOf(context, request);
    if (plan.stage === 'planned') return reserveSpace(context, from).then(() => plan);
    const opposite = (await statesOf(context, to)).find(isRunning);
    if (opposite !== undefined) await moves.cancel(opposite.index);
    await lock.check();
    await openPools(context, to);
    const sources = (await statesOf(context, from)).flatMap((pool) => (isEmptied(pool) ? [] : pool.index));
    await moves.start(sources, plan.move);
    return planResize(context, request);
  });
}

/**
 * Lets decommissioned pools take new objects. Before that, every copy of the pool list must require these pools and
 * every process must read from them. So they are first recorded as a failed decommission, which has both effects but
 * still keeps writes out, and then as a canceled one.
 */
async function openPools(context: MoveContext, pools: readonly Pool[]): Promise<void> {
  const states = await statesOf(context, pools);
  if (!states.some(isDecommissioning)) return;
  const record = async (outcome: { isFailed: true } | { isCanceled: true }): Promise<void> => {
    const decommission = encodeDecommission({ ...NO_DECOMMISSION, ...outcome });
    await updatePoolList(context, 'every', (all) => {
      if (all.some(isRunning))
        throw new PoolError('not-allowed', 'A decommission is still running; retry when it has stopped');
      const isClosed = (state: PoolState): boolean =>
        isDecommissioning(state) && pools.some(({ index }) => index === state.index);
      return all.map((state) => (isClosed(state) ? { ...state, decommission } : state));
    });
    await propagateState(context);
  };
  await alignBuckets(
    context,
    pools.filter(({ index }) => states.some((state) => state.index === index && isEmptied(state))),
  );
  await record({ isFailed: true });
  await prepareBuckets(context);
  await Promise.allSettled(markDrives(onlineDrives(context.deployment.pools), context.deployment.pools));
  await record({ isCanceled: true });
}
