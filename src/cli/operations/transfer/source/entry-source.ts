/** The source of a transfer for a local directory (no content) or symbolic link (its content is its destination). */
import type { BigIntStats } from 'node:fs';
import { readlink } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type { ByteRange } from '../parts.js';
import { lstatOf, stat } from '../quick-files.js';
import { stateOf } from './file-source.js';
import type { Source } from './source.js';

export class EntrySource implements Source {
  readonly state: string;
  readonly sizeBytes: number;
  readonly isRemote = false;
  readonly hasRanges = false;
  readonly digests = [];

  private constructor(
    readonly name: string,
    readonly stats: BigIntStats,
    private readonly bytes: Buffer,
  ) {
    this.state = stateOf(stats);
    this.sizeBytes = bytes.length;
  }

  static async ofDirectory(path: string): Promise<EntrySource> {
    return new EntrySource(path, await stat(path), Buffer.alloc(0));
  }

  static async ofLink(path: string): Promise<EntrySource> {
    return new EntrySource(path, await lstatOf(path), await readlink(path, 'buffer'));
  }

  readonly parts = (): Promise<undefined> => Promise.resolve(undefined);
  readonly open = ({ first, last }: ByteRange): AsyncIterable<Uint8Array> =>
    Readable.from([this.bytes.subarray(first, last + 1)]);
  readonly read = (): Promise<Buffer> => Promise.resolve(this.bytes);
  readonly confirm = (): Promise<void> => Promise.resolve();
  readonly close = (): Promise<void> => Promise.resolve();
}
