/** Writes a zip archive to a stream while its files are still being read. */
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { crc32, createDeflateRaw } from 'node:zlib';
import { toError } from '../../base/index.js';
import { centralHeader, dataDescriptor, endOfArchive, localHeader, type FileRecord } from './records.js';

export interface StreamedFile {
  readonly name: string;
  readonly modifiedMs: number;
  readonly size: number;
  readonly source: AsyncIterable<Uint8Array>;
}

export class ZipStream {
  readonly #files: FileRecord[] = [];
  #offset = 0;

  constructor(private readonly out: Writable) {}

  /** Rejects if the source fails or the output is closed. */
  async add({ name, modifiedMs, size: expectedSize, source }: StreamedFile): Promise<void> {
    const start = { name: Buffer.from(name), modifiedMs, isStreamed: true, offset: this.#offset };
    await this.#write(localHeader({ ...start, crc: 0, storedSize: 0, size: expectedSize }));
    const dataOffset = this.#offset;
    let [crc, size] = [0, 0];
    // Level 0: most objects are already compressed, and compression would take CPU time from other requests.
    const deflate = createDeflateRaw({ level: 0, chunkSize: 256 * 1024 });
    const written = (async () => {
      for await (const chunk of deflate) await this.#write(chunk as Buffer);
    })();
    const read = (async () => {
      for await (const chunk of source) {
        // zlib resets the checksum when it is given an empty array.
        if (chunk.length === 0) continue;
        crc = crc32(chunk, crc);
        size += chunk.length;
        if (!deflate.write(chunk)) await once(deflate, 'drain');
      }
      deflate.end();
    })().catch((error: unknown) => {
      deflate.destroy(toError(error));
      throw error;
    });
    await Promise.all([read, written]);
    const file: FileRecord = { ...start, crc, storedSize: this.#offset - dataOffset, size };
    await this.#write(dataDescriptor(file));
    this.#files.push(file);
  }

  /** Writes the central directory and ends the stream. */
  async end(): Promise<void> {
    const start = this.#offset;
    for (const file of this.#files) await this.#write(centralHeader(file));
    await this.#write(endOfArchive(this.#files.length, start, this.#offset - start));
    this.out.end();
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.out.destroyed) throw new Error('the receiver of the zip archive closed the connection');
    this.#offset += bytes.length;
    if (this.out.write(bytes)) return;
    await new Promise<void>((resolve) => {
      const resume = (): void => {
        this.out.off('drain', resume).off('close', resume);
        resolve();
      };
      this.out.on('drain', resume).on('close', resume);
    });
  }
}
