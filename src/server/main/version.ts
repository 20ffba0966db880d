/** The server's name and version. */
import { createRequire } from 'node:module';

/** The version in package.json, the same from sources and from dist/. */
export const VERSION = (createRequire(import.meta.url)('mts/package.json') as { readonly version: string }).version;

export const SERVER_NAME = `mts/${VERSION}`;
