/** The console's static files, read once and kept compressed. */
import { readFile, readdir } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { endResponse } from '../../shared/net/index.js';

const FOLDER = new URL('app/', import.meta.url);
const PAGE = 'index.html';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** No external resources, no inline scripts or styles, and no framing. */
const PAGE_HEADERS = {
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; media-src 'self'; connect-src 'self'; frame-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'X-Frame-Options': 'DENY',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Referrer-Policy': 'same-origin',
  'Permissions-Policy': 'camera=(), microphone=(), geolocation=(), payment=(), usb=()',
};

export class Files {
  #files: Promise<ReadonlyMap<string, Buffer>> | undefined;

  /** @param root the URL path under which browsers reach the console, such as `/minio/console/` */
  constructor(private readonly root: string) {}

  /**
   * Sends the requested file for a path below `assets/`, and `index.html` for any other path. Rejects if the console's
   * built files are missing.
   */
  async send(path: string, message: IncomingMessage, response: ServerResponse): Promise<void> {
    const files = await (this.#files ??= readFiles(this.root));
    const isAsset = path.startsWith('assets/');
    const name = isAsset ? path : PAGE;
    const packed = files.get(name);
    const head = { 'X-Content-Type-Options': 'nosniff', ...(!isAsset && PAGE_HEADERS) };
    if (packed === undefined) {
      response.writeHead(404, { ...head, 'Content-Length': '0' }).end();
      return;
    }
    const isPacked = /\bgzip\b/.test(String(message.headers['accept-encoding'] ?? ''));
    const body = isPacked ? packed : await promisify(gunzip)(packed);
    response.writeHead(200, {
      ...head,
      'Content-Type': TYPES[extname(name)] ?? 'application/octet-stream',
      'Content-Length': String(body.length),
      ...(isPacked && { 'Content-Encoding': 'gzip' }),
      Vary: 'Accept-Encoding',
      // An asset can be cached forever, because its file name changes whenever its content does.
      'Cache-Control': isAsset ? 'public, max-age=31536000, immutable' : 'no-cache',
    });
    endResponse(response, message.method === 'HEAD' ? undefined : body);
  }
}

async function readFiles(root: string): Promise<ReadonlyMap<string, Buffer>> {
  const names = [PAGE, ...(await readdir(new URL('assets/', FOLDER))).map((name) => `assets/${name}`)];
  const read = async (name: string): Promise<readonly [string, Buffer]> => {
    const bytes = await readFile(fileURLToPath(new URL(name, FOLDER)));
    // `index.html` is served at URLs of any depth, where relative links to assets would break. Make them absolute.
    const content = name === PAGE ? bytes.toString().replaceAll('"./assets/', `"${root}assets/`) : bytes;
    return [name, await promisify(gzip)(content, { level: 9 })];
  };
  return new Map(await Promise.all(names.map(read)));
}
