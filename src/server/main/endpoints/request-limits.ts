/** Divides the memory and the file descriptors of a process among requests, connections, uploads and drives. */
import { charges, memoryBudget } from '../../../shared/base/index.js';
import type { Settings } from '../../../shared/config/index.js';
import { connections, type ConnectionLimits } from '../../../shared/net/index.js';
import type { ClusterLayout } from '../../../engine/cluster/index.js';
import { REQUEST_BYTES, RequestQueue, type RequestLimits } from '../../s3/index.js';
import { ownFolders } from '../node/layout.js';
import type { ServedSettings } from '../node/served-settings.js';
import { openFilesMax } from '../process/resources.js';

/**
 * The memory that requests may reserve in total, and for each use, in multiples of the memory budget (by default a
 * sixth of the machine).
 */
const MEMORY_SHARES = { all: 2.25, requests: 1.5, buffers: 1.75 };
/** The memory of one connection. Idle connections together may take about as much as the memory budget. */
const CONNECTION_BYTES = 16 * 1024;
/** The descriptors of threads, and of the connections to other nodes. */
const RESERVED_FILES = 48;
const RESERVED_FILES_PER_DRIVE = 4;
const RESERVED_FILES_PER_NODE = 8;
/** How the remaining descriptors are shared. The rest is for healing and for outgoing requests. */
const FILE_SHARES = { busyConnections: 0.44, idleConnections: 0.07, partFiles: 0.31, driveThreads: 0.14 };
/** The fewest concurrent uploads: extracting an archive needs its own part files and those of the extracted file. */
const UPLOADS_MIN = 2;
const CONNECTIONS_MIN = 16;
/**
 * The most requests that wait for admission. In a worker process, each of them can be an open call to the main process.
 * Open calls are limited too, and the worker must still be able to make the calls that commit writes.
 */
const WAITING_MAX = 4096;
const DEFAULT_WAIT_MS = 10_000;
const WAIT_MS_MAX = 600_000;

interface Capacity {
  readonly budgetBytes: number;
  readonly filesMax: number;
  readonly nodeCount: number;
  readonly ownDriveCount: number;
  /** The drives of the largest erasure set. */
  readonly setSize: number;
}

interface FileLimits extends ConnectionLimits {
  readonly partFiles: number;
  /** The files that the thread of one drive keeps open, apart from the part files of uploads. */
  readonly filesPerDrive: number;
}

const capacityOf = (layout: ClusterLayout): Capacity => ({
  budgetBytes: memoryBudget(),
  filesMax: openFilesMax(),
  nodeCount: Math.max(1, layout.nodes.length),
  ownDriveCount: ownFolders(layout).length,
  setSize: Math.max(...layout.pools.map(({ setSize }) => setSize)),
});

export const filesPerDrive = (layout: ClusterLayout): number => fileLimits(capacityOf(layout)).filesPerDrive;

/** Sets the limits of this process. Returns its queue, which follows the settings. */
export function openRequestQueue(served: ServedSettings, layout: ClusterLayout): RequestQueue {
  const capacity = capacityOf(layout);
  const files = fileLimits(capacity);
  connections.limits = files;
  charges.partFiles.max = files.partFiles;
  charges.memory.max = MEMORY_SHARES.all * capacity.budgetBytes;
  charges.requests.max = MEMORY_SHARES.requests * capacity.budgetBytes;
  charges.buffers.max = MEMORY_SHARES.buffers * capacity.budgetBytes;
  const queue = new RequestQueue();
  served.follow((latest) => {
    queue.setLimits(requestLimits(latest, capacity));
    charges.waitMs = queue.limits.waitMs;
  });
  return queue;
}

/**
 * The limits on connections and open files. The node that receives an upload counts all of its part files, including
 * those on other nodes' drives. Every node applies the same limit, which also bounds what their uploads open here.
 */
export function fileLimits({ budgetBytes, filesMax, nodeCount, ownDriveCount, setSize }: Capacity): FileLimits {
  const reserved = RESERVED_FILES + RESERVED_FILES_PER_DRIVE * ownDriveCount + RESERVED_FILES_PER_NODE * nodeCount;
  const part = (share: number): number => Math.floor((filesMax - reserved) * share);
  const byMemory = Math.floor(budgetBytes / CONNECTION_BYTES);
  const busyMax = Math.max(CONNECTIONS_MIN, Math.min(part(FILE_SHARES.busyConnections), byMemory));
  return {
    busyMax,
    openMax: busyMax + Math.max(CONNECTIONS_MIN, Math.min(part(FILE_SHARES.idleConnections), byMemory)),
    partFiles: Math.max(UPLOADS_MIN * setSize, part(FILE_SHARES.partFiles)),
    filesPerDrive: part(FILE_SHARES.driveThreads / Math.max(1, ownDriveCount)),
  };
}

export function requestLimits(settings: Settings, { budgetBytes, nodeCount }: Capacity): RequestLimits {
  const deadlineMs = settings.milliseconds('api.requests_deadline');
  const configured = Number(settings.text('api.requests_max'));
  return {
    runningMax: configured > 0 ? Math.max(1, Math.floor(configured / nodeCount)) : undefined,
    waitingMax: Math.min(Math.floor((MEMORY_SHARES.requests * budgetBytes) / REQUEST_BYTES), WAITING_MAX),
    waitMs: deadlineMs > 0 ? Math.min(deadlineMs, WAIT_MS_MAX) : DEFAULT_WAIT_MS,
  };
}
