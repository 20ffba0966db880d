/** Planning, running and argument parsing for uploads, downloads and copies. */
export { parseChecksum } from './checksum.js';
export { planCopies, type CopyItem } from './copy-plan.js';
export { parseAttributes, parseTags } from './attributes.js';
export { ownStream } from './local-target.js';
export { NameFilter } from './name-filter.js';
export { parseSize } from './parts.js';
export { pipeToFile, pipeToObject } from './pipe.js';
export { baseName, isFolder, childLocation, locationName, sourceName } from './location.js';
export { parseRateLimit } from './rate-limit.js';
export { emptyBucket, removeLocation, type RemovalOptions, type RemovalResult } from './removal.js';
export {
  emptyTotals,
  runTransfers,
  transferContext,
  type RunOptions,
  type TransferListener,
  type TransferTotals,
} from './run.js';
export type { TransferContext } from './send.js';
export { ServerUnreachable, untilUnreachable } from './unreachable.js';
