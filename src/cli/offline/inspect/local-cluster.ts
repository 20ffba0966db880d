/** `cluster status --local`: the cluster state from its drive directories, without a server. */
import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { defaultParity } from '../../../engine/cluster/index.js';
import { loadCluster, type ClusterState, type DriveState, type DriveView } from '../../operations/index.js';
import { withMissingObjects } from './missing-objects.js';
import type { DriveCondition, FormatReport } from '../format/findings.js';
import { inspectFormats } from '../format/report.js';
import { bytesOfFileSystem } from '../../../shared/platform/index.js';

/**
 * Inspects the directories (`/data{1...4}` is expanded); the deployment's other drives count as offline. Assumes
 * default parity, because the configured one is not on the drives. Throws a UsageError only for a malformed range.
 */
export async function localCluster(paths: readonly string[]): Promise<ClusterState> {
  const { setView, summarize } = await loadCluster();
  const report = await inspectFormats(paths);
  const drives = await Promise.all(report.drives.map(viewOf));
  const [first] = report.pools;
  const parity = defaultParity(first?.drivesPerSet ?? 1);
  const locations = report.pools.flatMap(({ setCount, drivesPerSet }, pool) =>
    Array.from({ length: setCount }, (_, set) => ({ pool, set, drivesPerSet })),
  );
  const sets = await Promise.all(
    locations.map(async ({ pool, set, drivesPerSet }) =>
      setView({
        pool,
        set,
        size: drivesPerSet,
        parity: Math.min(parity, Math.floor(drivesPerSet / 2)),
        drives: await withMissingObjects(drives.filter((drive) => drive.pool === pool && drive.set === set)),
      }),
    ),
  );
  const strays = drives.filter((drive) => !sets.some(({ pool, set }) => pool === drive.pool && set === drive.set));
  return summarize({
    deploymentId: report.deploymentId,
    nodes: [],
    sets,
    strays,
    parity,
    buckets: undefined,
    objects: undefined,
    usedByObjectsBytes: undefined,
  });
}

const STATES: Readonly<Record<DriveCondition, DriveState>> = {
  ok: 'online',
  different: 'foreign',
  foreign: 'foreign',
  doubled: 'doubled',
  nameless: 'unknown',
  unformatted: 'unformatted',
  missing: 'offline',
  unreadable: 'corrupt',
  offline: 'offline',
};

/** A drive counts as full at 99% usage, because the server keeps the last 1% free, as MinIO does. */
const FULL_FRACTION = 0.99;

async function viewOf(drive: FormatReport['drives'][number]): Promise<DriveView> {
  const space = await statfs(drive.path).then(
    (usage) => {
      const { usedBytes, freeBytes } = bytesOfFileSystem(usage);
      return { totalBytes: usedBytes + freeBytes, usedBytes, freeBytes };
    },
    () => undefined,
  );
  const isWritable = await access(drive.path, constants.W_OK).then(
    () => true,
    () => false,
  );
  const isFull =
    space !== undefined && space.usedBytes / Math.max(1, space.usedBytes + space.freeBytes) >= FULL_FRACTION;
  const known = STATES[drive.condition];
  const state =
    known !== 'online' ? known : drive.isHealing ? 'healing' : !isWritable ? 'read-only' : isFull ? 'full' : 'online';
  return {
    endpoint: drive.path,
    node: '',
    path: drive.path,
    pool: drive.pool ?? -1,
    set: drive.set ?? -1,
    slot: drive.slot ?? -1,
    state,
    isWritable: state === 'online' || state === 'healing',
    ...((state === 'full' || state === 'read-only') && { refusesWrites: state }),
    isReadable: state === 'online' || state === 'full' || state === 'read-only',
    remark: drive.remark,
    isHindered: false,
    missedChanges: 0,
    totalBytes: space?.totalBytes,
    usedBytes: space?.usedBytes,
    freeBytes: space?.freeBytes,
    latencyMs: undefined,
    healing: undefined,
  };
}
