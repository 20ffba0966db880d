/**
 * history: this node's own entries, in memory and on its own drives. It needs no quorum, lock or other node. The
 * `admin` module finds the problems, and merges the entries of all nodes.
 */
export { ClusterTime } from './cluster-time.js';
export { History } from './history.js';
export { BatchingRecorder, type Batch } from './recorder.js';
