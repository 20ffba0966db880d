/** The transfers that begin or end at a stream: `cat`, `head` and `pipe`. */
import { createReadStream, fstatSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from '../../../shared/platform/index.js';
import { addAbortSignal, type Readable } from 'node:stream';
import { UsageError } from '../../../shared/base/index.js';
import type { TransferContext } from './context.js';
import { repeating } from './copy-item.js';
import { emptyInputError, permitEmptyInput } from './empty-input.js';
import { TargetExists } from './errors.js';
import type { Location } from './location.js';
import type { ByteRange } from './parts.js';
import { FileSink } from './sink/file-sink.js';
import { openTarget } from './sink/local-target.js';
import { ObjectSink, type ObjectSinkOptions } from './sink/object-sink.js';
import type { Sink } from './sink/sink.js';
import { StreamSink, type WriteChunk } from './sink/stream-sink.js';
import { FileSource } from './source/file-source.js';
import { ObjectSource } from './source/object-source.js';
import { sliceOf, streamSource } from './source/other-sources.js';
import type { Source } from './source/source.js';
import { transfer } from './transfer.js';

/** Which bytes to read. */
export interface ReadChoice {
  readonly versionId?: string | undefined;
  readonly partNumber?: number | undefined;
  /** First byte wanted. */
  readonly offset?: number | undefined;
  /** Reads only this many bytes from the end. Cannot be combined with `offset`. */
  readonly tail?: number | undefined;
}

/**
 * Standard input. If it is a block device or a directory, `process.stdin` is empty, so descriptor 0 is read instead.
 */
function standardInput(signal: AbortSignal): Source {
  const stats = fstatSync(0);
  const input: Readable =
    stats.isBlockDevice() || stats.isDirectory() ? createReadStream('', { fd: 0 }) : process.stdin;
  return streamSource('standard input', addAbortSignal(signal, input));
}

/** Passes a file, an object or, without `location`, standard input to `write`, which may reject to end the transfer. */
export async function copyToStream(
  location: Location | undefined,
  choice: ReadChoice,
  write: WriteChunk,
  context: TransferContext,
): Promise<void> {
  const sink = new StreamSink(write);
  const attempt = async (): Promise<void> => {
    const source = await (location === undefined
      ? standardInput(context.signal)
      : openSource(location, choice, context));
    try {
      await transfer(location === undefined ? source : await select(source, choice), sink, context);
    } finally {
      await source.close();
    }
  };
  await repeating(attempt, () => !sink.hasOutput);
}

const isPartial = ({ offset, tail, partNumber }: ReadChoice): boolean => (offset ?? tail ?? partNumber) !== undefined;

async function openSource(location: Location, choice: ReadChoice, context: TransferContext): Promise<Source> {
  if (location.kind === 'remote') {
    const { s3, bucket, key } = location;
    if (key === '') throw new UsageError('Object name cannot be empty.');
    const { versionId } = choice;
    return ObjectSource.current({ s3, bucket, key, versionId }, isPartial(choice) ? 'HEAD' : 'GET', context);
  }
  const path = resolve(location.text);
  const stats = await stat(path);
  if (stats.isDirectory()) throw new UsageError(`\`${location.text}\` is a folder.`);
  // Accept a file that grows while it is read, such as a log. Starting again is no option here, because printed output
  // cannot be taken back.
  // Read a file of size 0 as a stream: the files in /proc state that size but have content.
  if (stats.isFile() && (stats.size > 0 || isPartial(choice))) return FileSource.open(path, true);
  return streamSource(path, createReadStream(path, { signal: context.signal }));
}

async function select(source: Source, choice: ReadChoice): Promise<Source> {
  if (!isPartial(choice)) return source;
  const { offset, tail, partNumber } = choice;
  if (partNumber === undefined) return sliceOf(source, rangeOf(source, choice));
  if (!(source instanceof ObjectSource) || (offset ?? tail) !== undefined)
    throw new UsageError('--part-number applies only to objects, and not together with --offset or --tail.');
  return sliceOf(source, await source.partRange(partNumber));
}

function rangeOf({ name, sizeBytes, isRemote }: Source, { offset = 0, tail }: ReadChoice): ByteRange {
  if (sizeBytes === undefined) {
    if (tail === undefined && (isRemote || offset === 0)) return { first: offset, last: Infinity };
    throw new UsageError(`--${tail === undefined ? 'offset' : 'tail'} requires the size of ${name}, which is unknown.`);
  }
  if (offset > sizeBytes) throw new UsageError(`specified offset (${offset}) bigger than file (${sizeBytes}).`);
  return { first: tail === undefined ? offset : Math.max(0, sizeBytes - tail), last: sizeBytes - 1 };
}

/**
 * Stores all of standard input and resolves to its length. `options` apply only if the target is an object. Throws
 * UsageError if the input is empty and would overwrite existing content.
 */
export async function copyFromInput(
  target: Location,
  options: ObjectSinkOptions,
  context: TransferContext,
): Promise<number> {
  const own = { ...options, keepsExisting: false };
  const sink = await openSink(target, own, context);
  const input = standardInput(context.signal);
  // Whether the input is empty is known only at its end. The sink reads `own.keepsExisting` later, when it commits, so
  // setting it here still makes the write conditional on the object being absent.
  async function* open(range: ByteRange): AsyncGenerator<Uint8Array> {
    let isEmpty = true;
    for await (const chunk of input.open(range)) {
      isEmpty = false;
      yield chunk;
    }
    if (isEmpty) own.keepsExisting = (await permitEmptyInput(target, context.signal)) === 'ifAbsent';
  }
  try {
    return (await transfer({ ...input, open }, sink, context)).sizeBytes;
  } catch (error) {
    throw error instanceof TargetExists ? emptyInputError(target, 'exists') : error;
  } finally {
    await input.close();
    if (sink instanceof StreamSink) await sink.close();
  }
}

async function openSink(target: Location, options: ObjectSinkOptions, context: TransferContext): Promise<Sink> {
  if (target.kind === 'remote') return new ObjectSink(target, options, context);
  const path = resolve(target.text);
  const local = await openTarget(path, true);
  return local.kind === 'file' ? new FileSink(local, {}, context) : StreamSink.open(path, context.signal);
}
