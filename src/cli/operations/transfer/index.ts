/** Planning, running and argument parsing for uploads, downloads and copies. */
export { parseChecksum } from './checksum.js';
export { planCopies, type CopyItem } from './copy-plan.js';
export { CopyRun } from './copy-run.js';
export { DryRun } from './dry-run.js';
export { permitEmptyInput } from './empty-input.js';
export { parseAttributes, parseTags } from '../input/attributes.js';
export { transferContext, type TransferContext } from './context.js';
export { changedHeaders } from './metadata.js';
export { ownStream } from './sink/local-target.js';
export { writerOf } from './sink/stream-sink.js';
export { PART_SIZE_DEFAULT, PART_SIZE_MIN } from './parts.js';
export { copyFromInput, copyToStream, type ReadChoice } from './streams.js';
export { baseName, isFolder, childLocation, locationName, sourceName } from './location.js';
export { parseRateLimit, throttled } from './rate-limit.js';
export { addressOf, refuseDirectoryLink } from './real-path.js';
export { removeLocation, type RemovalOptions, type RemovalResult } from './removal.js';
export { runTransfers, type RunOptions, type TransferListener } from './run.js';
export { ServerUnreachable, untilUnreachable } from './unreachable.js';
