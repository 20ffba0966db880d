/** Several objects as one zip file. Each is read by a separate request, with the requester's permissions. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { create as contentDisposition } from 'content-disposition';
import { backoffMs, pause } from '../../../shared/base/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';
import { encodePath } from '../../s3/index.js';
import { OwnConnection } from './own-connection.js';
import { ZipStream } from '../../../shared/encoding/index.js';

const ATTEMPTS_MAX = 5;
const BACKOFF = { firstMs: 250, maxMs: 2000 };

export interface ArchiveOptions {
  readonly bucket: string;
  /** Every key begins with this prefix, which is removed from the file names in the archive. */
  readonly prefix: string;
  /** The name of the zip file, without `.zip`. By default that of the bucket. */
  readonly name?: string | undefined;
  readonly keys: Iterable<string>;
}

/**
 * Resolves when the archive is sent or the browser disconnects. Objects that cannot be read are left out, and listed in
 * a last file, NOT-INCLUDED.txt. But if an object is only temporarily unavailable, the download fails instead.
 *
 * @param s3 the S3 handler, which treats requests as those of the logged-in user
 */
export async function sendArchive(
  { bucket, prefix, name = bucket, keys }: ArchiveOptions,
  s3: RequestHandler,
  message: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.writeHead(200, {
    'Content-Type': 'application/zip',
    'Content-Disposition': contentDisposition(`${name}.zip`),
    'Cache-Control': 'no-store',
  });
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const endpoint = new OwnConnection(s3, message);
  const zip = new ZipStream(response);
  const uses = new Map<string, number>();
  const missing: Buffer[] = [];
  try {
    for (const key of keys) {
      // A refused in-memory request does no I/O, so a long run of refusals would block the event loop.
      await setImmediate();
      const answer = await getObject(endpoint, `/${bucket}/${encodePath(key)}`, gone.signal);
      if (answer.statusCode === 200)
        await zip.add({
          name: distinctName(nameBelow(prefix, key), uses),
          modifiedMs: Date.parse(answer.headers['last-modified'] ?? '') || 0,
          size: Number(answer.headers['content-length'] ?? 0),
          source: answer,
        });
      else {
        answer.resume();
        missing.push(
          Buffer.from(`${key}: ${answer.statusCode === 403 ? 'access denied' : `status ${answer.statusCode}`}\n`),
        );
      }
    }
    if (missing.length > 0) {
      const note = Buffer.concat(missing);
      await zip.add({
        name: distinctName('NOT-INCLUDED.txt', uses),
        modifiedMs: Date.now(),
        size: note.length,
        source: Readable.from([note]),
      });
    }
    await zip.end();
  } catch {
    // Only a broken connection tells the browser that the archive is incomplete.
    response.destroy();
  }
}

/** Retries status 503, and throws if it persists. */
async function getObject(endpoint: OwnConnection, path: string, signal: AbortSignal): Promise<IncomingMessage> {
  for (let attempt = 1; ; attempt++) {
    const answer = await endpoint.send(path, { signal });
    if (answer.statusCode !== 503) return answer;
    answer.resume();
    if (attempt === ATTEMPTS_MAX) throw new Error(`${path} is unavailable`);
    await pause(backoffMs(attempt, BACKOFF), signal);
  }
}

/** Adds a number to a name that the archive already has, so that extraction does not overwrite the first file. */
function distinctName(wanted: string, uses: Map<string, number>): string {
  let [name, count] = [wanted, uses.get(wanted) ?? 1];
  while (uses.has(name)) name = wanted.replace(/(?:\.[^./]*)?$/, ` (${++count})$&`);
  uses.set(name, 1).set(wanted, count);
  return name;
}

/** Removes anything that could escape the directory in which the archive is extracted. */
function nameBelow(prefix: string, key: string): string {
  const parts = key.slice(prefix.length).split('/');
  return parts
    .map((part) => (part === '..' || part === '.' ? '_' : part.replace(/[\\:]/g, '_')))
    .join('/')
    .replace(/^\/+/, '_');
}
