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
 * The memory that requests may reserve, in multiples of the process's memory budget. By default, the budgets of a
 * node's processes add up to a sixth of the machine's memory. `requests` limits their state and socket buffers,
 * `buffers` the data of uploads and Select queries, and `all` the sum of both.
 */
const MEMORY_SHARES = { all: 2.25, requests: 1.5, buffers: 1.75 };
/** The memory of one connection. Idle connections together may take about as much as the memory budget. */
const CONNECTION_BYTES = 16 * 1024;
/** File descriptors that are set aside for threads and for the connections to other nodes. */
const RESERVED_FILES = 48;
const RESERVED_FILES_PER_DRIVE = 4;
const RESERVED_FILES_PER_NODE = 8;
/**
 * How the unreserved descriptors are divided. The shares add up to 0.96, which leaves some for healing and for outgoing
 * requests.
 */
const FILE_SHARES = { busyConnections: 0.44, idleConnections: 0.07, partFiles: 0.31, driveThreads: 0.14 };
/**
 * The limit on part files allows at least this many concurrent uploads, because an uploaded archive that the server
 * extracts needs part files both for itself and for the file being extracted.
 */
const UPLOADS_MIN = 2;
const CONNECTIONS_MIN = 16;
/**
 * The most requests that wait for admission. In a worker process, each waiting request can hold a pending call to the
 * main process. The number of pending calls is limited too, so waiting requests must leave enough of them for the calls
 * that commit writes.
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

/** Sets the limits of this process. Returns its request queue, whose limits are updated when the settings change. */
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
 * The limits on connections and open files. All part files of an upload count against the limit of the node that
 * receives it, including those on other nodes' drives. In return, files that other nodes' uploads open on this node are
 * not counted here: the same limit on those nodes bounds them.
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
