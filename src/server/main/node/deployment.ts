/**
 * Opens the drives that the command line lists (the layout) as one deployment. In a cluster, this waits until enough
 * other nodes have opened their drives.
 */
import { scheduleAligned, type Clock, type Log, type Random } from '../../../shared/base/index.js';
import {
  NewDirectories,
  openDeployment,
  recreateDirectory,
  type ClusterLayout,
  type DriveEndpoint,
  type NodeAddress,
  type OpenedDeployment,
  type WaitingState,
} from '../../../engine/cluster/index.js';
import { DriveClaims } from '../../../engine/drive/index.js';
import { readPoolList } from '../../../engine/store/index.js';
import type { NodeDrives } from './drives.js';
import { isFirst } from './layout.js';
import type { Peers } from './peers.js';
import { pauseUnless } from './stopping.js';

export interface DeploymentSettings {
  /** MINIO_STORAGE_CLASS_STANDARD, MINIO_STORAGE_CLASS_RRS. */
  readonly standardClass?: string | undefined;
  readonly reducedClass?: string | undefined;
  /** MINIO_CI_CD: allows a drive on the root file system, even if the other drives are on separate disks. */
  readonly allowRootDrive: boolean;
  /** MINIO_ROOTDRIVE_THRESHOLD_SIZE. */
  readonly rootThresholdBytes?: number | undefined;
  /** Opens the drives without modifying them and rejects every write. */
  readonly isReadOnly?: boolean | undefined;
  /** Pools that the operator has declared permanently lost, each given by its former drive arguments. */
  readonly withoutPools?: readonly string[] | undefined;
  /** Resolves when the server must stop, even if it is still waiting for other nodes. */
  readonly stopped?: Promise<unknown> | undefined;
}

interface DeploymentTools {
  readonly layout: ClusterLayout;
  readonly drives: NodeDrives;
  /** undefined for a single-node server. */
  readonly peers: Peers | undefined;
  /** Asks the other nodes which drives an operator has taken offline. This node may have been down at the time. */
  readonly askPeers: () => Promise<unknown>;
  readonly onWaiting?: ((state: WaitingState | undefined) => void) | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** The schedule of the periodic drive checks, which also cover idle drives. */
export const DRIVE_MONITOR = { intervalMs: 2000, schedule: scheduleAligned };

/**
 * Throws a StoppedError if the server is stopped while it waits. Throws a UsageError, without having written anything,
 * if the drives do not belong together.
 */
export function openNodeDeployment(
  {
    standardClass,
    reducedClass,
    allowRootDrive,
    rootThresholdBytes,
    isReadOnly = false,
    withoutPools,
    stopped,
  }: DeploymentSettings,
  { layout, drives, peers, askPeers, onWaiting, ...tools }: DeploymentTools,
): Promise<OpenedDeployment> {
  const folders = new NewDirectories();
  return openDeployment({
    ...tools,
    standardClass,
    reducedClass,
    allowRootDrive,
    // As in MinIO, a server with a single drive may have it on the root file system, so no threshold applies.
    rootThresholdBytes: layout.pools.flatMap((pool) => pool.drives).length > 1 ? rootThresholdBytes : undefined,
    withoutPools,
    isReadOnly,
    layouts: layout.pools,
    openDrive: (endpoint, options) => drives.open(endpoint, options),
    offlineReason: (endpoint) => drives.offlineReason(endpoint),
    ...(peers && {
      isReachable: (node: NodeAddress) => peers.isReachable(node),
      waiting: {
        isFirst: isFirst(layout),
        onState: (state: WaitingState | undefined) => onWaiting?.(state),
        beforeAttempt: askPeers,
        missingNodes: () => peers.missing(),
        pause: (waitedMs: number) => pauseUnless(stopped, waitedMs < 5000 ? 200 : 1000),
      },
    }),
    makeFolder: (endpoint) => folders.make(endpoint),
    nestedDrives: (endpoint) => drives.nestedIn(endpoint),
    removeFolder: (endpoint) => folders.remove(endpoint),
    ...(!isReadOnly && {
      claims: new DriveClaims(tools.log),
      remakeFolder: ({ path }: DriveEndpoint, deviceId: number | undefined) =>
        recreateDirectory(path, deviceId, allowRootDrive),
    }),
    onFormatted: () => void peers?.broadcast('drives.changed', undefined),
    readPoolList: (pool) => readPoolList(pool, tools),
    monitor: DRIVE_MONITOR,
  });
}
