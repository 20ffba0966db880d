/** Pools, decommissions and rebalances as text. */
import { plural, sanitize } from '../../../shared/base/index.js';
import {
  loadAdmin,
  type JobDetails,
  type MovePlan,
  type PoolInfo,
  type RebalanceInfo,
} from '../../../shared/client/index.js';
import { formatRemaining } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { jobText } from './jobs.js';

const percent = (share: number): string => `${(share * 100).toFixed(1)}%`;

function usage(totalBytes: number, freeBytes: number): string {
  return `${percent(totalBytes === 0 ? 0 : 1 - freeBytes / totalBytes)} (total: ${formatSize(totalBytes)})`;
}

export async function poolsTable(pools: readonly PoolInfo[]): Promise<string> {
  const { poolPhase } = await loadAdmin();
  const rows = pools.map((pool) => {
    const { totalSize = 0, currentSize = 0 } = pool.decommissionInfo ?? {};
    return [String(pool.id + 1), sanitize(pool.cmdline), usage(totalSize, currentSize), poolPhase(pool)];
  });
  return renderTable(['ID', 'Pool', 'Drive usage', 'Status'], rows);
}

export async function poolText(pool: PoolInfo, job: JobDetails | undefined): Promise<string> {
  const { poolPhase } = await loadAdmin();
  const name = sanitize(pool.cmdline);
  const sentence = {
    Active: `Pool ${name} is not being decommissioned.`,
    Draining: `Pool ${name} is being decommissioned.`,
    Complete: `Decommission of pool ${name} is complete. Remove it from the drive arguments of all nodes.`,
    Failed: `Decommission of pool ${name} failed, and it still holds data. Fix the cause and start it again.`,
    Canceled: `Decommission of pool ${name} was canceled.`,
  }[poolPhase(pool)];
  const info = pool.decommissionInfo;
  if (info === undefined || poolPhase(pool) === 'Active') return sentence;
  const moved = `Moved: ${plural(info.objectsDecommissioned, 'version')}, ${formatSize(info.bytesDecommissioned)}`;
  const counts = `${moved}\nFailed: ${plural(info.objectsDecommissionedFailed, 'version')}`;
  return `${sentence}\n\n${job === undefined ? counts : await jobText(job)}`;
}

export async function rebalanceText({ pools }: RebalanceInfo, job: JobDetails | undefined): Promise<string> {
  const rows = pools.map(({ id, status, used, progress }) => {
    const { versions = 0, bytes = 0, elapsed = 0, eta = 0 } = progress ?? {};
    const time = (ns: number): string => (ns > 0 ? formatRemaining(ns / 1e6) : '');
    const moved = status === 'None' ? '' : `${plural(versions, 'version')}, ${formatSize(bytes)}`;
    return [String(id + 1), percent(used), sanitize(status), moved, time(elapsed), time(eta)];
  });
  const table = await renderTable(['Pool', 'Used', 'Status', 'Moved (with parity)', 'Elapsed', 'ETA'], rows);
  return job === undefined ? table : `${table}\n\n${await jobText(job)}`;
}

export async function planText(plan: MovePlan): Promise<string> {
  const { pools, counted, bytes, requiredBytes, availableBytes, fits } = plan;
  const rows = pools.map(({ id, cmdline, role, totalBytes, freeBytes, moveBytes }) => [
    String(id + 1),
    sanitize(cmdline),
    usage(totalBytes, freeBytes),
    role,
    role === 'source' ? formatSize(moveBytes) : '',
  ]);
  const table = await renderTable(['ID', 'Pool', 'Drive usage', 'Role', 'Would move'], rows);
  if (!pools.some(({ role }) => role === 'source')) return `${table}\nThe pools are balanced; nothing would move.`;
  const what =
    counted === undefined
      ? `about ${formatSize(bytes)}, estimated from the drives' usage`
      : `${formatSize(bytes)} in ${plural(counted.versions, 'version')} of ${plural(counted.objects, 'object')} and ` +
        plural(counted.uploads, 'open upload');
  const space = `${formatSize(requiredBytes)} required, ${formatSize(availableBytes)} available`;
  return `${table}\nWould move ${what}.\n${fits ? 'It fits' : 'It does not fit'}: ${space}.`;
}

export { doneText, progressText, resizeText, waitingText } from './resize.js';
