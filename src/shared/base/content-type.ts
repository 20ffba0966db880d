/** The content type for a file name, from the table of the `mime` package. */
import { createRequire } from 'node:module';
import { extname } from 'node:path';
import type * as Mime from 'mime';

/** For these common extensions, mc stores another type than the table has. */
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

let loaded: typeof Mime | undefined;

/** `application/octet-stream` when the extension is unknown. */
export function contentTypeOf(name: string): string {
  const extension = extname(name).slice(1).toLowerCase();
  const type = Object.hasOwn(AS_IN_MC, extension)
    ? AS_IN_MC[extension]
    : extension && (loaded ??= createRequire(import.meta.url)('mime') as typeof Mime).default.getType(extension);
  return type || 'application/octet-stream';
}
