/**
 * history: the stored log of a cluster's problems, node starts and stops, jobs, administrative changes and deletions.
 * Each node stores its own entries, and a reader merges those of all nodes into events. This module has the types, the
 * file format and the merge. It does no I/O.
 */
export * from './events.js';
export { decodeSegment, encodeEntry, HISTORY_DIRECTORY, parseSegmentName, segmentName } from './codec.js';
export { type Entry, type EntryKind, type Recorder, type Requested } from './entries.js';
export { addFolder, folderOf, FOLDERS_MAX, type FolderSum } from './folders.js';
export { cutoffOf, recentHistory, respond, selectEntries, startTimes } from './query.js';
export { addToSum, sumKey } from './sums.js';
