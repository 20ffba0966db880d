/** Reads the bodies of S3 responses. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { collectAfter } from '../base/index.js';
import { MessageReader } from '../http/index.js';
import { Download } from './downloads.js';
import { interruption } from './errors.js';

/** Larger than any S3 document: a page of 1,000 keys of 1,024 bytes, all escaped, stays below 8 MiB. */
const DOCUMENT_BYTES_MAX = 32 * 1024 * 1024;
/** Admin responses include archives and profiles. */
const ADMIN_BYTES_MAX = 2 * 1024 * 1024 * 1024;
const BYTES_PER_COLLECTION = 4 * 1024 * 1024;

const interruptionOf = (body: Readable): Error => body.errored ?? interruption();

/** The chunks of a large response. Each is valid until the next is requested. */
export function chunksOf(body: IncomingMessage): AsyncIterable<Uint8Array> {
  if (body.socket instanceof Download && body.socket.chunks !== undefined) return body.socket.chunks;
  body.on('data', ({ length }: Buffer) => collectAfter(length, BYTES_PER_COLLECTION));
  return new MessageReader(body, () => interruptionOf(body));
}

/** Reads a stream to its end. If it is longer than `limitBytes`, destroys it and resolves to undefined. */
export function readBytes(body: Readable, limitBytes: number): Promise<Buffer | undefined> {
  // Event listeners use much less CPU time than an async iterator.
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    const onClose = (): void => {
      if (body.readableEnded) resolve(Buffer.alloc(0));
      else reject(interruptionOf(body));
    };
    if (body.destroyed) return onClose();
    body.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= limitBytes) return void chunks.push(chunk);
      resolve(undefined);
      body.destroy();
    });
    body.on('end', () => resolve(Buffer.concat(chunks, size)));
    body.on('error', reject).on('close', onClose).resume();
  });
}

/** Reads a response to its end and decompresses it. Throws when it is longer than any valid one. */
export async function readDocument(body: Readable, headers: IncomingHttpHeaders, isAdmin = false): Promise<Buffer> {
  const limitBytes = isAdmin ? ADMIN_BYTES_MAX : DOCUMENT_BYTES_MAX;
  const bytes = await readBytes(body, limitBytes);
  if (bytes === undefined) throw new Error(`the response exceeds ${limitBytes} bytes and is not a valid S3 document`);
  // Check gzip's first byte too: some servers repeat an object's own Content-Encoding in the empty response to its
  // upload.
  if (headers['content-encoding'] !== 'gzip' || bytes[0] !== 0x1f) return bytes;
  const { gunzip } = process.getBuiltinModule('node:zlib');
  return new Promise((resolve, reject) =>
    gunzip(bytes, { maxOutputLength: limitBytes }, (error, plain) => (error ? reject(error) : resolve(plain))),
  );
}

/** Reads a stream to its end as UTF-8. Throws when it is longer than any S3 document. */
export async function readText(body: Readable): Promise<string> {
  return (await readDocument(body, {})).toString('utf8');
}
