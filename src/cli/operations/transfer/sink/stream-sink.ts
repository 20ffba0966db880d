/** Writes to a device, a pipe or standard output, in order. What was written cannot be taken back. */
import { constants } from 'node:fs';
import { open, stat, type FileHandle } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isErrno } from '../../../../shared/base/index.js';
import type { Segment } from '../body-digest.js';
import type { PartRange } from '../parts.js';
import type { RangeReader } from '../range-reader.js';
import { writeFully } from './block-writer.js';
import { ownStream } from './local-target.js';
import type { Sink } from './sink.js';

/** Interval between checks for a reader on a named pipe. */
const PIPE_POLL_MS = 50;

/** Resolves when the chunk has been written, and its memory may be reused. */
export type WriteChunk = (chunk: Uint8Array) => Promise<void>;

export const writerOf =
  (stream: Writable): WriteChunk =>
  (chunk) =>
    new Promise((done, fail) => stream.write(chunk, (error) => (error ? fail(error) : done())));

export class StreamSink implements Sink {
  readonly isRemote = false;
  readonly takesRanges = false;
  readonly needsMd5 = false;
  /** True once bytes have been written. The transfer must then not be restarted, or it would repeat them. */
  hasOutput = false;

  constructor(
    private readonly writeChunk: WriteChunk,
    /** The code that created the sink calls this after the last transfer. */
    readonly close: () => Promise<void> = () => Promise.resolve(),
  ) {}

  /** On a named pipe, waits for a reader without blocking Ctrl-C. */
  static async open(path: string, signal: AbortSignal): Promise<StreamSink> {
    const own = ownStream(path);
    if (own !== undefined) return new StreamSink(writerOf(own));
    const file = await openWhenRead(path, signal);
    return new StreamSink(
      (chunk) => writeFully(file.fd, chunk),
      () => file.close(),
    );
  }

  takesParts(): boolean {
    return false;
  }

  async store(bytes: Uint8Array): Promise<string> {
    if (bytes.length > 0) await this.#write(bytes);
    return this.commit();
  }

  begin(): Promise<ReadonlyMap<number, Segment>> {
    return Promise.resolve(new Map());
  }

  async write(_range: PartRange, reader: RangeReader): Promise<void> {
    for await (const chunk of reader.chunks()) await this.#write(chunk);
  }

  commit(): Promise<string> {
    return Promise.resolve('');
  }

  abort(): Promise<void> {
    return Promise.resolve();
  }

  #write(chunk: Uint8Array): Promise<void> {
    this.hasOutput = true;
    return this.writeChunk(chunk);
  }
}

async function openWhenRead(path: string, signal: AbortSignal): Promise<FileHandle> {
  for (;;) {
    signal.throwIfAborted();
    try {
      const probe = await open(path, constants.O_WRONLY | constants.O_NONBLOCK);
      return await open(path, constants.O_WRONLY).finally(() => probe.close());
    } catch (error) {
      const isUnread = isErrno(error, 'ENXIO') && (await stat(path)).isFIFO();
      if (!isUnread) throw error;
      await sleep(PIPE_POLL_MS, undefined, { signal });
    }
  }
}
