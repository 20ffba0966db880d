/**
 * The admin calls of `mts cluster resize`, which moves all data to a new layout of drives. They combine the store's
 * plan for the move with a check of the new drives on every node, and with the server's command-line arguments for each
 * step: `from` (the old drives), `both` (old and new drives, during the move) and `to` (the new drives).
 */
import { plural, UsageError } from '../../../shared/base/index.js';
import {
  allSets,
  isResizing,
  resizeArguments,
  storageClasses,
  vanishedMount,
  type FormatResponse,
  type ResizeArguments,
} from '../../../engine/cluster/index.js';
import { Settings } from '../../../shared/config/index.js';
import type { ResizePlan, ResizeStatus } from '../../../shared/health/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import { DROPPED_PREFIX, type PlannedSet } from '../../../engine/store/index.js';
import type { AdminContext, AdminRequest } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readPlain, textsIn } from '../sealed.js';
import type { NewDrive } from './new-drives.js';

export async function resize(
  context: AdminContext,
  request: AdminRequest,
  action: 'plan' | 'start',
): Promise<ResizeStatus> {
  try {
    return await takeStep(context, request, action);
  } catch (error) {
    throw error instanceof UsageError ? invalidArgument([error.message, error.hint].filter(Boolean).join('; ')) : error;
  }
}

async function takeStep(context: AdminContext, request: AdminRequest, action: 'plan' | 'start'): Promise<ResizeStatus> {
  const wanted = textsIn(await readPlain(request), 'drives');
  const moves = await context.pools.moves();
  const { args } = context.layout;
  const { self } = context.health;
  const steps = await resizeArguments(args, wanted, { ...context.layout, hosts: systemHosts, self });
  if (steps === undefined) {
    const oldDrives = await context.layout.oldDrives();
    return { stage: 'done', ...(oldDrives.length > 0 && { oldDrives }) };
  }
  const { layout, isReversed, from, both, to } = steps;
  const parity = await targetParity(context, steps);
  const examined = isResizing(context.deployment) ? undefined : await examine(context, steps);
  const nodes = new Map(layout.pools.flatMap(({ drives }) => drives.map(({ name, node }) => [name, node] as const)));
  const query = {
    target: examined === undefined ? (isReversed ? 'original' : 'added') : plannedSets(steps, parity, examined.drives),
    nodeOf: (endpoint: string): string => {
      const node = nodes.get(endpoint);
      return node?.isThisNode === false ? node.name : '';
    },
    allowsLowerTolerance: request.query.get('allow-lower-tolerance') === 'true',
    signal: request.signal,
  } as const;
  const plan = await (action === 'start' ? moves.startResize(query, request.who.accessKey) : moves.planResize(query));
  const problems = [...(examined?.problems ?? []), ...plan.problems];
  if (action === 'start' && plan.stage === 'planned' && problems.length === 0)
    problems.push(...(await examine(context, steps, both.args.join(' '))).problems);
  const warnings = [...plan.warnings, ...argumentWarnings(context, steps, plan), ...(await leftBehind(context, steps))];
  return { ...plan, problems, warnings, from, both, to };
}

const targetPools = ({ layout, isReversed }: ResizeArguments): typeof layout.pools =>
  layout.pools.filter(({ isAdded = false }) => isAdded !== isReversed);

/**
 * The standard parity of the new layout. Throws a UsageError if the configured storage classes do not fit its erasure
 * set sizes.
 */
async function targetParity({ environment, settings }: AdminContext, steps: ResizeArguments): Promise<number> {
  const current = new Settings(environment, await settings.read());
  return storageClasses({
    setSizes: targetPools(steps).map(({ setSize }) => setSize),
    standard: current.chosen('storage_class.standard'),
    reduced: current.chosen('storage_class.rrs'),
  }).standard;
}

/**
 * Has each node check its new drives. If `mark` is given, the nodes also reserve the drives by writing that text to a
 * marker file on each.
 */
async function examine(
  { layout, deployment, health, nodes }: AdminContext,
  steps: ResizeArguments,
  mark?: string,
): Promise<{ readonly drives: readonly NewDrive[]; readonly problems: readonly string[] }> {
  const wanted = targetPools(steps).flatMap(({ drives }) =>
    drives.map(({ name, node, path }) => {
      return {
        endpoint: name,
        node: node?.isThisNode === false ? node.name : health.self,
        path,
        poolSize: drives.length,
      };
    }),
  );
  const setIds = allSets(deployment).map(({ id }) => id);
  const { results, failures } = await layout.examine({
    drives: wanted,
    deploymentId: deployment.id,
    setIds,
    ...(mark && { mark }),
  });
  const drives = results.flatMap(({ value }) => value);
  const asNew = ({ isRootDevice, usedBytes, freeBytes }: NonNullable<NewDrive['disk']>): FormatResponse => {
    return { kind: 'unformatted', isRootDevice, totalBytes: usedBytes + freeBytes };
  };
  const current = (await nodes.reports()).flatMap((report) => report.drives.flatMap(({ space }) => space ?? []));
  const all = [...current, ...drives.flatMap(({ disk }) => disk ?? [])].map(asNew);
  const problems = drives.flatMap(({ endpoint, disk, problem }) => {
    if (problem !== undefined)
      return `Drive ${endpoint} cannot be used: ${problem}; specify an empty, writable directory`;
    const mount = disk && vanishedMount(endpoint, asNew(disk), all, layout);
    return mount === undefined ? [] : `The ${mount.problem}; mount it, or ${mount.override}`;
  });
  for (const { node, reason } of failures)
    if (wanted.some((drive) => drive.node === node))
      problems.push(`Node ${node} did not examine its new drives (${reason}); start it with this release of mts`);
  return { drives, problems };
}

function plannedSets(steps: ResizeArguments, parity: number, examined: readonly NewDrive[]): PlannedSet[] {
  const disks = new Map(examined.map(({ endpoint, disk }) => [endpoint, disk]));
  return targetPools(steps).flatMap((pool) => {
    const { setSize } = pool;
    const drives = pool.drives.map(({ name }) => ({ endpoint: name, disk: disks.get(name) }));
    return Array.from({ length: drives.length / setSize }, (_, set) => ({
      pool: steps.layout.pools.indexOf(pool),
      parity,
      drives: drives.slice(set * setSize, (set + 1) * setSize),
    }));
  });
}

function argumentWarnings({ layout }: AdminContext, steps: ResizeArguments, { stage, after }: ResizePlan): string[] {
  const warnings: string[] = [];
  const setSize = Number(layout.setDriveCount ?? 0);
  if (setSize > 0 && targetPools(steps).some((pool) => pool.setSize !== setSize))
    warnings.push(
      'MINIO_ERASURE_SET_DRIVE_COUNT does not suit the new layout; unset it for the last restart, not earlier',
    );
  if (stage !== 'planned') return warnings;
  if (after.pools.length > 1)
    warnings.push('Each argument with a range is a pool of its own; for one pool, list all drives without ranges');
  if (!layout.args.includes(steps.both.args[0] ?? '') && !steps.to.nodes.includes(steps.from.nodes[0] ?? ''))
    warnings.push(`If the new nodes cannot reach this server as ${steps.from.nodes.join()}, change that address below`);
  return warnings;
}

/**
 * Warnings about data that the resize may leave behind: undelivered events on nodes that leave, versions that were set
 * aside in an old drive's quarantine directory instead of being deleted, and the remains of lost versions.
 */
async function leftBehind({ healing, nodes }: AdminContext, steps: ResizeArguments): Promise<string[]> {
  const [reports, quarantine, losses] = await Promise.all([
    nodes.reports(),
    healing.quarantine.list(),
    healing.losses.summary(),
  ]);
  const staying = targetPools(steps).map((pool) => steps.layout.pools.indexOf(pool));
  const quarantined = quarantine.filter(({ poolIndex }) => !staying.includes(poolIndex));
  const intact = quarantined.filter(({ id }) => id.startsWith(DROPPED_PREFIX)).length;
  const warnings = reports.flatMap(({ endpoint, eventTargets, recordTargets }) => {
    const queues = Object.values({ ...eventTargets, ...recordTargets });
    const isLeaving = nodes.isDistributed && !steps.to.nodes.includes(endpoint);
    return isLeaving && queues.some(({ waiting }) => waiting > 0)
      ? `Node ${endpoint} has undelivered events; those that it queues after the move must be delivered before it is stopped`
      : [];
  });
  if (intact > 0)
    warnings.push(
      `The quarantine has ${plural(intact, 'version')} from site replication that will not move; restore any that ` +
        'you need before the last restart',
    );
  if (quarantined.length > intact)
    warnings.push(
      `The quarantine has the remains of ${plural(quarantined.length - intact, 'unreadable version')}, which cannot ` +
        'move, in or out of the quarantine; to keep them, copy .minio.sys/mts/quarantine from each old drive',
    );
  if (losses.count > 0)
    warnings.push(
      `\`mts cluster losses\` lists ${plural(losses.count, 'lost version')}. Their remains do not move, and can stop ` +
        'the move at its end; restore the versions from a backup, or acknowledge their loss',
    );
  return warnings;
}
