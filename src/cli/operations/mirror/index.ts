/** The parts of `mirror` and `diff` that are loaded on demand. */
export { checkBackupDir } from './backup.js';
export { mirrorBuckets } from './buckets.js';
export { compareFolders, DIFFERENCE } from './differences.js';
export { compareVersions } from './histories.js';
export type { MirrorOptions as MirrorRunOptions } from './options.js';
export type { MirrorListener } from './outcomes.js';
export { runMirror } from './run.js';
export { ListingError } from './side-by-side.js';
export { mirrorVersions } from './versions.js';
export { watchMirror } from './watch.js';
