/**
 * `pipe`: streams standard input of unknown length to an object, buffering only the parts in flight, or to a local
 * file, which is renamed into place when the input ends.
 */
import { createHash } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { forEachParallel, PART_NUMBER_MAX, UsageError } from '../../base/index.js';
import { withRetry, type CompletedPart } from '../../client/index.js';
import type { ObjectLocation } from './byte-source.js';
import { openStream, openTarget, partialPath, publish, writeFully } from './local-target.js';
import type { TransferContext } from './send.js';

/** The part size grows at this interval, so that 10,000 parts reach 5 TiB while short inputs use little memory. */
const PART_GROWTH_EVERY = 1_000;
const PART_GROWTH = 2;

interface PipeOptions {
  /** Size of the parts, of the first thousand when `isGrowing`. */
  readonly partSizeBytes: number;
  readonly isGrowing: boolean;
  /** Parts in memory and in flight at once. */
  readonly parallel: number;
  readonly headers: Readonly<Record<string, string>>;
}

/** Stores all of `input`; resolves to its length. When the input or the upload fails, the upload is aborted. */
export async function pipeToObject(
  input: Readable,
  target: ObjectLocation,
  options: PipeOptions,
  context: TransferContext,
): Promise<number> {
  const { s3, bucket, key } = target;
  const { signal } = context;
  const uploadId = await withRetry(
    () => s3.createUpload(bucket, key, { headers: { ...options.headers, ...context.checksum?.uploadHeaders }, signal }),
    signal,
    context.retry,
  );
  try {
    const parts: CompletedPart[] = [];
    let total = 0;
    await forEachParallel(cutParts(input, options, signal), options.parallel, async ({ number, data }) => {
      total += data.length;
      parts.push(await sendBuffer(target, uploadId, number, data, context));
    });
    parts.sort((a, b) => a.partNumber - b.partNumber);
    const startedMs = Date.now();
    await withRetry(
      () =>
        s3.completeUpload(bucket, key, uploadId, parts, {
          headers: context.checksum?.completeHeaders,
          sizeBytes: total,
          startedMs,
          signal,
        }),
      signal,
      context.retry,
    );
    return total;
  } catch (error) {
    input.destroy();
    await s3.dropUpload(bucket, key, uploadId);
    throw error;
  }
}

interface Part {
  readonly number: number;
  readonly data: Buffer;
}

/** Cuts a stream into parts; an empty stream is one empty part. */
async function* cutParts(input: Readable, options: PipeOptions, signal: AbortSignal): AsyncGenerator<Part> {
  let number = 1;
  let size = options.partSizeBytes;
  let held: Buffer[] = [];
  let heldBytes = 0;
  for await (const chunk of input as AsyncIterable<Buffer>) {
    signal.throwIfAborted();
    held.push(chunk);
    heldBytes += chunk.length;
    while (heldBytes >= size) {
      const all = Buffer.concat(held);
      yield { number, data: all.subarray(0, size) };
      held = [all.subarray(size)];
      heldBytes -= size;
      number += 1;
      if (number > PART_NUMBER_MAX) {
        throw new UsageError(
          'The input exceeds the limit of 10,000 parts at this part size.',
          'Use a larger --part-size.',
        );
      }
      if (options.isGrowing && number % PART_GROWTH_EVERY === 0) size *= PART_GROWTH;
    }
  }
  if (heldBytes > 0 || number === 1) yield { number, data: Buffer.concat(held) };
}

async function sendBuffer(
  target: ObjectLocation,
  uploadId: string,
  number: number,
  data: Buffer,
  context: TransferContext,
): Promise<CompletedPart> {
  const { s3, bucket, key } = target;
  const { signal } = context;
  const checksum = await context.checksum?.compute(oneChunk(data));
  await context.uploadLimit?.take(data.length, signal);
  // The server rejects a part whose MD5 does not match.
  const headers = { ...checksum?.headers, 'content-md5': createHash('md5').update(data).digest('base64') };
  const written = await withRetry(
    () => s3.uploadPart(bucket, key, uploadId, number, data, { headers, signal }),
    signal,
    context.retry,
  );
  context.onBytes(data.length);
  return { partNumber: number, etag: written.etag, checksum: checksum?.element };
}

// eslint-disable-next-line @typescript-eslint/require-await
async function* oneChunk(data: Uint8Array): AsyncGenerator<Uint8Array> {
  yield data;
}

/** Stores all of `input` in a file, or writes it into a device or pipe; resolves to its length. */
export async function pipeToFile(input: Readable, path: string, context: TransferContext): Promise<number> {
  const target = await openTarget(resolve(path));
  let total = 0;
  const drainInto = async (write: (chunk: Buffer) => Promise<void>): Promise<void> => {
    for await (const chunk of input as AsyncIterable<Buffer>) {
      context.signal.throwIfAborted();
      await write(chunk);
      total += chunk.length;
      context.onBytes(chunk.length);
    }
  };
  if (target.kind === 'stream') {
    const stream = await openStream(target.path, context.signal);
    await drainInto((chunk) => stream.write(chunk)).finally(() => stream.close());
    return total;
  }
  const partial = partialPath(target.path, process.pid);
  const file = await open(partial, 'w');
  try {
    await drainInto((chunk) => writeFully(file, chunk));
    await file.datasync();
    await file.close();
    await publish(partial, target, () => Promise.resolve());
    return total;
  } catch (error) {
    await file.close();
    await rm(partial, { force: true });
    throw error;
  }
}
