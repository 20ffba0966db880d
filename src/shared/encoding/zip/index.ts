/**
 * zip: reads and writes zip archives, including ZIP64, for admin API bodies, `x-minio-extract` and console downloads.
 * It opens no file or socket. No third-party library is used, because those for Node 20 compute CRC-32 in JavaScript,
 * which is fourteen times slower than zlib and blocks the event loop that all requests share.
 */
export { readZip, writeZip, type ZipEntry } from './in-memory.js';
export { extractFile, listZipFiles, rangeOf, ZipError, type ReadAt, type ZipFile } from './reader.js';
export { ZipStream } from './writer.js';
