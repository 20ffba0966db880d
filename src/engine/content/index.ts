/**
 * content: server-side encryption and compression, in bounded memory. `read/` turns stored bytes into object content
 * and `write/` does the reverse; callers supply the bytes and the keys. Only `kms/` does I/O, to a KES server.
 */
export { openBucketDocument, sealBucketDocument } from './bucket-document.js';
export { isCompressible, type CompressionRules } from './compression-rules.js';
export { clientSize, isCompressed, isTransformed, transformations } from './content-info.js';
export { NO_COUNTS, plainKeyName, requireKms, type Kms, type KmsContext, type KmsCounts } from './kms/kms.js';
export { parseKmsKeys } from './kms/own-keys.js';
export { kmsSettings, openKms, type KmsSettings } from './kms/settings.js';
export {
  encryptionKind,
  kmsContextText,
  kmsKeyName,
  parseKmsContext,
  storedKmsContext,
  type ContentKeys,
} from './object-key.js';
export { openDocument, sealDocument, sealOf, type DocumentKeys } from './system-document.js';
export { Content } from './read/content.js';
export { clientEtag, etagOpener } from './read/etag.js';
export { decodeFrames } from './read/s2/frames.js';
export { loadSnappy } from './snappy.js';
export { NewContent, type ContentEncoding } from './write/new-content.js';
export type { Encryption } from './write/object-key.js';
export { rotatedKey } from './rotate-key.js';
