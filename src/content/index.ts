/**
 * content: between what clients send and get and what is stored: objects are kept encrypted, and some compressed. It touches no drive: `read/` is
 * handed stored bytes and gives what they stand for, `write/` the other way round, both with bounded memory. What it does not find out from
 * metadata it is given: keys. Only `kms/` does I/O: it asks a KES server.
 */
export { isCompressible, type CompressionRules } from './compression-rules.js';
export { clientSize, isCompressed, isTransformed, transformations } from './facts.js';
export { NO_COUNTS, plainKeyName, requireKms, type Kms, type KmsContext, type KmsCounts } from './kms/kms.js';
export { parseKmsKeys } from './kms/own-keys.js';
export { kmsSettings, openKms, type KmsSettings } from './kms/settings.js';
export { encryptionKind, kmsContextText, kmsKeyName, type ContentKeys } from './object-key.js';
export { openDocument, sealDocument, sealOf, type DocumentKeys } from './system-document.js';
export { Content } from './read/content.js';
export { clientEtag, etagOpener } from './read/etag.js';
export { decodeFrames } from './read/s2/frames.js';
export { ByteFeed } from './byte-feed.js';
export { loadSnappy } from './snappy.js';
export { NewContent, type Keeping } from './write/new-content.js';
export type { Encryption } from './write/object-key.js';
