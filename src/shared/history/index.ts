/**
 * history: what happened in a cluster. Each node stores its own entries, and a reader merges them into events. This
 * module has the types, the format of the files and the merge. It does no I/O.
 */
export * from './events.js';
