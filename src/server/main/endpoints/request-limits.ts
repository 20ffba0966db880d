/** The limits of admission control: `api requests_max`, or else what the memory and the file descriptors allow. */
import { memoryBudget } from '../../../shared/base/index.js';
import type { Settings } from '../../../shared/config/index.js';
import type { ClusterLayout } from '../../../engine/cluster/index.js';
import { RequestQueue, type RequestLimits } from '../../s3/index.js';
import { ownFolders } from '../node/layout.js';
import type { ServedSettings } from '../node/served-settings.js';
import { openFilesMax } from '../process/resources.js';

/** A paused transfer takes about 0.2 MB outside the budget, so all of them take about 1.5 times the budget. */
const BUDGET_BYTES_PER_REQUEST = 128 * 1024;
/** A slow upload also holds a block, even if the budget is exhausted. */
const UPLOAD_WEIGHT = 3;
/** Descriptors for threads, peers, background work, probes and admin calls. */
const RESERVED_FILES = 48;
const RESERVED_FILES_PER_DRIVE_OR_NODE = 8;
/** The part of the descriptors that is left to the connections of waiting requests. */
const WAITING_SHARE = 1 / 4;
const RUNNING_MIN = 4;
/** A worker's waiting requests are calls to its main process, which must leave room for its commits. */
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

/** The queue of this process, which follows the settings. */
export function openRequestQueue(served: ServedSettings, layout: ClusterLayout): RequestQueue {
  const capacity: Capacity = {
    budgetBytes: memoryBudget(),
    filesMax: openFilesMax(),
    nodeCount: Math.max(1, layout.nodes.length),
    ownDriveCount: ownFolders(layout).length,
    setSize: Math.max(...layout.pools.map(({ setSize }) => setSize)),
  };
  const queue = new RequestQueue();
  served.follow((latest) => queue.setLimits(requestLimits(latest, capacity)));
  return queue;
}

export function requestLimits(settings: Settings, capacity: Capacity): RequestLimits {
  const { budgetBytes, filesMax, nodeCount, ownDriveCount, setSize } = capacity;
  const byMemory = Math.floor(budgetBytes / BUDGET_BYTES_PER_REQUEST);
  const reservedFiles = RESERVED_FILES + RESERVED_FILES_PER_DRIVE_OR_NODE * (ownDriveCount + nodeCount);
  // A request has a socket and a file on each drive. In a cluster, the other nodes' requests open as many files here as
  // this node's open there.
  const byFiles = Math.max(RUNNING_MIN, Math.floor((filesMax * (1 - WAITING_SHARE) - reservedFiles) / (1 + setSize)));
  const deadlineMs = settings.milliseconds('api.requests_deadline');
  const waiting = {
    waitingMax: Math.min(byMemory, Math.floor(filesMax * WAITING_SHARE), WAITING_MAX),
    waitMs: deadlineMs > 0 ? Math.min(deadlineMs, WAIT_MS_MAX) : DEFAULT_WAIT_MS,
  };
  const configured = Number(settings.text('api.requests_max'));
  if (configured > 0)
    return { ...waiting, runningMax: Math.max(1, Math.floor(configured / nodeCount)), resource: 'requests_max' };
  const runningMax = Math.min(byMemory, byFiles);
  // Quarters add up without rounding errors.
  const uploadWeight = Math.max(1, Math.ceil((4 * UPLOAD_WEIGHT * runningMax) / byMemory) / 4);
  return { ...waiting, runningMax, uploadWeight, resource: byFiles < byMemory ? 'files' : 'memory' };
}
