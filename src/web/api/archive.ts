/** Several objects as one zip file. Each is read by a request of its own, with the rights of whoever asks. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import type { RequestHandler } from '../../net/index.js';
import { encodePath } from '../../s3/index.js';
import { OwnConnection } from './own-connection.js';
import { ZipStream } from '../../zip/index.js';

export interface ArchiveOptions {
  readonly bucket: string;
  /** All keys begin with it; names in the archive do not. */
  readonly prefix: string;
  readonly keys: readonly string[];
}

/**
 * Resolves when the browser has it all, or has gone. What could not be read is named in a file at the end of the archive.
 *
 * @param s3 the door, which takes requests for those of whoever asks
 */
export async function sendArchive(
  { bucket, prefix, keys }: ArchiveOptions,
  s3: RequestHandler,
  message: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.writeHead(200, {
    'Content-Type': 'application/zip',
    'Content-Disposition': `attachment; filename*=UTF-8''${encodeURIComponent(prefix.split('/').at(-2) ?? bucket)}.zip`,
    'Cache-Control': 'no-store',
  });
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const door = new OwnConnection(s3, message);
  const zip = new ZipStream(response);
  const missing: string[] = [];
  try {
    for (const key of keys) {
      const answer = await door.get(`/${bucket}/${encodePath(key)}`, gone.signal);
      if (answer.statusCode === 200)
        await zip.add({
          name: nameBelow(prefix, key),
          modifiedMs: Date.parse(answer.headers['last-modified'] ?? '') || 0,
          size: Number(answer.headers['content-length'] ?? 0),
          source: answer,
        });
      else {
        answer.resume();
        missing.push(`${key}: ${answer.statusCode === 403 ? 'access denied' : `status ${answer.statusCode}`}\n`);
      }
    }
    if (missing.length > 0) {
      const note = Buffer.from(missing.join(''));
      await zip.add({
        name: 'NOT-INCLUDED.txt',
        modifiedMs: Date.now(),
        size: note.length,
        source: Readable.from([note]),
      });
    }
    await zip.end();
  } catch {
    // Only a broken connection tells the browser that the archive is not whole.
    response.destroy();
  }
}

/** Without what would lead out of the folder that it is unpacked in. */
function nameBelow(prefix: string, key: string): string {
  const parts = key.slice(prefix.length).split('/');
  return parts
    .map((part) => (part === '..' || part === '.' ? '_' : part.replace(/[\\:]/g, '_')))
    .join('/')
    .replace(/^\/+/, '_');
}
