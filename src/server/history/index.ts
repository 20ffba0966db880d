/**
 * history: the record of what happened on this node, such as admin changes, deletions, problems and restarts. It is
 * kept in memory and on the node's own drives, so it needs no quorum, lock or other node. Detecting problems, and
 * merging the entries of all nodes, is left to the `admin` module.
 */
export { ClusterTime } from './cluster-time.js';
export { History } from './history.js';
export { BatchingRecorder, type Batch } from './recorder.js';
