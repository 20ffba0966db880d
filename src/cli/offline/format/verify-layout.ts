/**
 * Checks whether a server would start with the given drive arguments, and reports its error if not. Changes nothing.
 */
import { resolve } from 'node:path';
import { UsageError } from '../../../shared/base/index.js';
import {
  DrivesMissingError,
  requestFormat,
  formatResponseOf,
  isEmptyDrive,
  parseDriveArguments,
  planPool,
  sameFormat,
  type FormatResponse,
  type PlanOptions,
  type PoolLayout,
  type PoolPlan,
} from '../../../engine/cluster/index.js';
import { LocalDrive } from '../../../engine/drive/index.js';
import { parseListenAddress, systemHosts } from '../../../shared/net/index.js';
import { findFsDrive, type FsDrive } from '../../../engine/store/index.js';
import { inspectFormats } from './report.js';
import { expandLocations, locationKey, type FormatObservation } from './observation.js';
import { ownSetup } from './server-setup.js';

export interface VerifyOptions {
  readonly args: readonly string[];
  /** The value of `--address`, as for `mts server`. */
  readonly address: string | undefined;
  /** Observations of the drives on other nodes. */
  readonly seen: readonly FormatObservation[];
  readonly environment: NodeJS.ProcessEnv;
}

export interface VerifiedPool {
  readonly commandLine: string;
  readonly setCount: number;
  readonly drivesPerSet: number;
  /** True for new drives, which the server would format at startup. */
  readonly isNew: boolean;
  readonly deploymentId: string;
  readonly drives: readonly { readonly path: string; readonly condition: string; readonly remark: string }[];
}

export interface VerifyReport {
  readonly wouldStart: boolean;
  /** True if the arguments name valid drives, but only part of their pool, such as the drives of one node. */
  readonly isPartial: boolean;
  readonly pools: readonly VerifiedPool[];
  /** Why the server would not start; empty if it would. */
  readonly reason: string;
  readonly hint: string;
}

/** A startup error is returned in the report, not thrown. */
export async function verifyLayout(options: VerifyOptions): Promise<VerifyReport> {
  const pools: VerifiedPool[] = [];
  try {
    const { setDriveCount, address, guards } = await ownSetup(options.environment);
    const layout = await parseDriveArguments(options.args, {
      setDriveCount,
      listen: parseListenAddress(options.address ?? address),
      hosts: systemHosts,
    });
    const fsDrive = await findFsDrive(layout);
    if (fsDrive !== undefined)
      return { wouldStart: true, isPartial: false, pools: [fsPool(fsDrive)], reason: '', hint: '' };
    for (const pool of layout.pools) pools.push(await verifyPool(pool, options, guards));
    refuseMixture(pools);
    return { wouldStart: true, isPartial: false, pools, reason: '', hint: '' };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return {
      wouldStart: false,
      isPartial: await isPartOfPool(options.args),
      pools,
      reason: error.message,
      hint: error.hint ?? '',
    };
  }
}

/**
 * If `args` are only this node's directories of a cluster, returns the drive arguments of the whole cluster from this
 * machine's server setup. Otherwise returns `args`.
 */
export async function completeArguments(
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  if (!(await isPartOfPool(args))) return args;
  const { drives: volumes } = await ownSetup(environment);
  const paths = expandLocations(volumes).flatMap((name) =>
    URL.canParse(name) ? [resolve(decodeURIComponent(new URL(name).pathname))] : [],
  );
  return expandLocations(args).every((path) => paths.includes(resolve(path))) ? volumes : args;
}

async function isPartOfPool(args: readonly string[]): Promise<boolean> {
  // Ignore a malformed range here. `verifyLayout` reports it, with the message that the server would give.
  const report = await inspectFormats(args).catch(() => undefined);
  return (
    report !== undefined && report.missing.length > 0 && report.drives.every(({ condition }) => condition === 'ok')
  );
}

function fsPool({ path, format: { deploymentId } }: FsDrive): VerifiedPool {
  return {
    commandLine: path,
    setCount: 1,
    drivesPerSet: 1,
    isNew: false,
    deploymentId,
    drives: [{ path, condition: 'ok', remark: 'no erasure coding (FS mode): would be served read-only' }],
  };
}

async function verifyPool(pool: PoolLayout, { seen }: VerifyOptions, guards: PlanOptions): Promise<VerifiedPool> {
  const unchecked = new Set<string>();
  const answers = await Promise.all(
    pool.drives.map(async ({ name, path, node }): Promise<FormatResponse> => {
      if (node === undefined || node.isThisNode) return localAnswer(path);
      const observation = seen.find((one) => locationKey(one.path) === locationKey(name));
      if (observation !== undefined) return answerOf(observation);
      unchecked.add(name);
      return { kind: 'offline', reason: `the drive is on ${node.name}, which was not queried` };
    }),
  );
  const named = { ...pool, drives: pool.drives.map(({ name }) => name) };
  const shape = {
    commandLine: pool.commandLine,
    drivesPerSet: pool.setSize,
    setCount: pool.drives.length / pool.setSize,
  };
  try {
    const plan = planPool(named, answers, guards);
    const deploymentId = plan.kind === 'start' ? plan.format.deploymentId : '';
    return { ...shape, isNew: plan.kind === 'format-new', deploymentId, drives: drivesOf(plan, named.drives) };
  } catch (error) {
    // Drives on nodes that were not queried count as offline, so `planPool` may find no quorum. Do not report that if
    // every drive that could be checked is valid.
    const formats = answers.flatMap((answer) => (answer.kind === 'formatted' ? [answer] : []));
    const [first] = formats;
    const areValid =
      first !== undefined &&
      formats.length + unchecked.size === answers.length &&
      formats.every(({ format }) => sameFormat(format, first.format)) &&
      new Set(formats.map(({ driveId }) => driveId)).size === formats.length;
    if (!(error instanceof DrivesMissingError) || !areValid) throw error;
    const drives = named.drives.map((path) => ({
      path,
      condition: unchecked.has(path) ? 'unchecked' : 'ok',
      remark: '',
    }));
    return { ...shape, isNew: false, deploymentId: first.format.deploymentId, drives };
  }
}

function drivesOf(plan: PoolPlan, names: readonly string[]): VerifiedPool['drives'] {
  if (plan.kind === 'format-new')
    return names.map((path) => ({ path, condition: 'new', remark: 'would be formatted' }));
  return plan.drives.map(({ path, condition, remark }) => ({ path, condition, remark }));
}

/** Queries a local drive as the server does. */
export async function localAnswer(path: string): Promise<FormatResponse> {
  const drive = new LocalDrive(path, { isReadOnly: true });
  try {
    const answer = await requestFormat(drive);
    return answer.kind === 'formatted' ? { ...answer, isEmpty: await isEmptyDrive(drive) } : answer;
  } finally {
    await drive.close();
  }
}

function answerOf({ bytes, failure }: FormatObservation): FormatResponse {
  if (bytes !== undefined) return formatResponseOf(bytes, false);
  switch (failure?.condition) {
    case 'unformatted':
      return { kind: 'unformatted', isRootDevice: false };
    case 'missing':
      return { kind: 'missing' };
    default:
      return { kind: 'offline', reason: failure?.remark ?? 'the drive was not inspected' };
  }
}

function refuseMixture(pools: readonly VerifiedPool[]): void {
  const known = pools.filter(({ isNew }) => !isNew);
  const [first] = known;
  const other = known.find(({ deploymentId }) => deploymentId !== first?.deploymentId);
  if (first === undefined || other === undefined) return;
  throw new UsageError(
    `"${first.commandLine}" belongs to deployment ${first.deploymentId}, but "${other.commandLine}" belongs to ` +
      `deployment ${other.deploymentId}; all pools of a server must belong to one deployment`,
    'specify the pools of one deployment only, and start a separate server for the other',
  );
}
