/** Reading one object or file for `cat` and `head`: which version, which bytes. */
import { knownSize } from '../../client/index.js';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import { UsageError } from '../../base/index.js';
import { list } from './list.js';
import type { Location, RemoteLocation } from '../transfer/location.js';

export interface ReadChoice {
  readonly versionId?: string | undefined;
  /** The version that was current then. */
  readonly rewindTo?: Date | undefined;
  readonly partNumber?: number | undefined;
  /** First byte wanted. */
  readonly offset?: number | undefined;
  /** That many last bytes; not together with `offset`. */
  readonly tail?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface Opened {
  readonly body: Readable;
  /** The length of `body`. */
  readonly sizeBytes: number;
}

/** Opens a location for reading. Throws UsageError, S3Error, or the file system's error. */
export async function openObject(location: Location, choice: ReadChoice): Promise<Opened> {
  if (location.kind === 'local') return openFile(location.text, choice);
  if (location.key === '') throw new UsageError('Object name cannot be empty.');
  const { partNumber, signal } = choice;
  const versionId = await chooseVersion(location, choice);
  const whole = choice.offset === undefined && choice.tail === undefined;
  const range = whole
    ? undefined
    : rangeOf(knownSize(await location.s3.head(location.bucket, location.key, { versionId, signal })), choice);
  if (range?.count === 0) return { body: emptyBody(), sizeBytes: 0 };
  const { body, headers } = await location.s3.get(location.bucket, location.key, {
    versionId,
    partNumber,
    signal,
    ...(range === undefined ? {} : { range: { first: range.first, last: range.first + range.count - 1 } }),
  });
  return { body, sizeBytes: Number(headers['content-length'] ?? 0) };
}

/** Returns the version selected by `--rewind`, or the specified one; undefined means the current version. */
export async function chooseVersion(
  location: RemoteLocation,
  choice: Pick<ReadChoice, 'versionId' | 'rewindTo' | 'signal'>,
): Promise<string | undefined> {
  const { rewindTo, versionId, signal } = choice;
  if (rewindTo === undefined) return versionId;
  for await (const entry of list(location, { isRecursive: true, rewindTo, signal })) {
    if (entry.key === location.key) return entry.versionId;
    if (entry.key > location.key) break;
  }
  throw new UsageError(`Object did not exist at \`${rewindTo.toUTCString().replace('GMT', 'UTC')}\`.`);
}

async function openFile(path: string, choice: ReadChoice): Promise<Opened> {
  const stats = await stat(resolve(path));
  if (stats.isDirectory()) throw new UsageError(`\`${path}\` is a folder.`);
  const { first, count } = rangeOf(stats.size, choice);
  if (count === 0 && stats.isFile()) return { body: emptyBody(), sizeBytes: 0 };
  const body = createReadStream(path, {
    ...(stats.isFile() ? { start: first, end: first + count - 1 } : {}),
    ...(choice.signal === undefined ? {} : { signal: choice.signal }),
  });
  return { body, sizeBytes: count };
}

const emptyBody = (): Readable => Readable.from([]);

function rangeOf(sizeBytes: number, { offset = 0, tail }: ReadChoice): { first: number; count: number } {
  if (offset > sizeBytes) throw new UsageError(`specified offset (${offset}) bigger than file (${sizeBytes}).`);
  const first = tail === undefined ? offset : Math.max(0, sizeBytes - tail);
  return { first, count: sizeBytes - first };
}
