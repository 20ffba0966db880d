/**
 * console: the web console. It serves the pages built from app/ and a small API for sessions, presigned URLs and zip
 * downloads. Everything else goes through the S3 and admin handlers as the logged-in user. The console never accesses
 * the object store directly.
 */
export type { PublicUrls } from './addresses.js';
export { ConsoleHandler, type ConsoleOptions } from './handler.js';
export { isForConsole } from './paths.js';
