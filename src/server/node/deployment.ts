/** Opens the drives of a layout as a deployment, once enough of the other nodes have theirs. */
import type { Clock, Log, Random } from '../../base/index.js';
import {
  NewDirectories,
  openDeployment,
  recreateDirectory,
  type ClusterLayout,
  type DriveEndpoint,
  type NodeAddress,
  type OpenedDeployment,
} from '../../cluster/index.js';
import { DriveClaims } from '../../drive/index.js';
import { readPoolList } from '../../store/index.js';
import type { NodeDrives } from './drives.js';
import { isFirst } from './layout.js';
import type { Peers } from './peers.js';
import { pauseUnless } from './stopping.js';

export interface DeploymentSettings {
  /** MINIO_STORAGE_CLASS_STANDARD, MINIO_STORAGE_CLASS_RRS. */
  readonly standardClass?: string | undefined;
  readonly reducedClass?: string | undefined;
  /** MINIO_CI_CD: drives may lie on the root device whatever the others do. */
  readonly allowRootDrive: boolean;
  /** Not a byte of any drive is changed: drives are opened as they are, and every change is refused. */
  readonly isReadOnly?: boolean | undefined;
  /** Pools that are gone for good, as they were given last. */
  readonly withoutPools?: readonly string[] | undefined;
  /** Resolves when the server is to stop, though it still waits for other nodes. */
  readonly stopped?: Promise<unknown> | undefined;
}

interface Room {
  readonly layout: ClusterLayout;
  readonly drives: NodeDrives;
  /** undefined where this node is alone. */
  readonly peers: Peers | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** How drives are looked at that nobody uses. */
export const DRIVE_MONITOR = { intervalMs: 2000, schedule: scheduleOnce };

/** Throws a UsageError, with nothing written, where the drives do not fit together, and a StoppedError. */
export function openNodeDeployment(
  { standardClass, reducedClass, allowRootDrive, isReadOnly = false, withoutPools, stopped }: DeploymentSettings,
  { layout, drives, peers, ...tools }: Room,
): Promise<OpenedDeployment> {
  const folders = new NewDirectories();
  return openDeployment({
    ...tools,
    standardClass,
    reducedClass,
    allowRootDrive,
    withoutPools,
    isReadOnly,
    layouts: layout.pools,
    openDrive: (endpoint, options) => drives.open(endpoint, options),
    ...(peers && {
      isReachable: (node: NodeAddress) => peers.isReachable(node),
      waiting: {
        isFirst: isFirst(layout),
        missingNodes: () => peers.missing(),
        pause: (waitedMs: number) => pauseUnless(stopped, waitedMs < 5000 ? 200 : 1000),
      },
    }),
    makeFolder: (endpoint) => folders.make(endpoint),
    removeFolder: (endpoint) => folders.remove(endpoint),
    ...(!isReadOnly && {
      claims: new DriveClaims(tools.log),
      remakeFolder: ({ path }: DriveEndpoint, deviceId: number | undefined) =>
        recreateDirectory(path, deviceId, allowRootDrive),
    }),
    onFormatted: () => void peers?.tell('drives.changed', undefined),
    readPoolList: (pool) => readPoolList(pool, tools),
    monitor: DRIVE_MONITOR,
  });
}

function scheduleOnce(callback: () => void, delayMs: number): () => void {
  const timer = setTimeout(callback, delayMs);
  timer.unref();
  return () => clearTimeout(timer);
}
