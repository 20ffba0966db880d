/** The content type for a file name, from the table of the `mime` package. */
import { createRequire } from 'node:module';
import { extname } from 'node:path';
import type * as Types from 'mime/types/standard.js';

/** For these common extensions, mc uses a different type than the `mime` package. mc's type takes precedence. */
const AS_IN_MC: Readonly<Record<string, string>> = {
  aac: 'audio/x-aac',
  deb: 'application/x-debian-package',
  ico: 'image/x-icon',
  iso: 'application/x-iso9660-image',
  js: 'application/javascript',
  m4a: 'audio/x-m4a',
  md: 'text/x-markdown',
  mjs: 'application/javascript',
  py: 'text/x-script.python',
  rar: 'application/x-rar-compressed',
  tgz: 'application/gzip',
  toml: 'text/x-toml',
  wav: 'audio/x-wav',
  woff: 'application/font-woff',
};

let table: readonly (readonly [type: string, extensions: readonly string[]])[] | undefined;

/**
 * Searches the raw tables of `mime`. Its usual API first builds an index, which would slow down the upload of a single
 * file.
 */
function listedType(extension: string): string | undefined {
  table ??= [
    createRequire(import.meta.url)('mime/types/standard.js') as typeof Types,
    createRequire(import.meta.url)('mime/types/other.js') as typeof Types,
  ].flatMap((types) => Object.entries(types.default));
  return table.find((entry) => entry[1].includes(extension))?.[0];
}

/** `application/octet-stream` when the extension is unknown. */
export function contentTypeOf(name: string): string {
  const extension = extname(name).slice(1).toLowerCase();
  const type = Object.hasOwn(AS_IN_MC, extension) ? AS_IN_MC[extension] : extension && listedType(extension);
  return type || 'application/octet-stream';
}
