/** Opens the source and the sink of one planned copy, and starts again if the source changes or arrives corrupted. */
import { utimes } from 'node:fs/promises';
import { resolve } from '../../../shared/platform/index.js';
import { contentTypeOf, UsageError } from '../../../shared/base/index.js';
import type { TransferContext } from './context.js';
import { passesAge, type CopyItem } from './copy-plan.js';
import { Repeatable, TargetExists } from './errors.js';
import type { Location, RemoteLocation } from './location.js';
import {
  applyFileAttributes,
  ATTRIBUTES_HEADER,
  changedHeaders,
  copyHeaders,
  fileAttributes,
  type CopyChanges,
} from './metadata.js';
import { refuseMoveOntoItself, removeSource } from './move.js';
import { DirectorySink } from './sink/directory-sink.js';
import { FileSink } from './sink/file-sink.js';
import { openTarget } from './sink/local-target.js';
import { ObjectSink } from './sink/object-sink.js';
import { ServerCopy } from './sink/server-copy.js';
import type { CopyingSink, Sink } from './sink/sink.js';
import { StreamSink } from './sink/stream-sink.js';
import { FileSource } from './source/file-source.js';
import { ObjectSource } from './source/object-source.js';
import type { ObjectLocation } from './source/object-state.js';
import { emptySource } from './source/other-sources.js';
import type { Source } from './source/source.js';
import { compareCopy, transfer, type Evidence } from './transfer.js';

export interface CopyOptions extends CopyChanges {
  /** Store file attributes (mode, owner, times) with the object, and restore them on download. */
  readonly isPreserving: boolean;
  /** Remove each source after its copy. */
  readonly isMove: boolean;
  /** Skip items whose target exists; a move keeps their sources. */
  readonly keepsExisting?: boolean;
}

/** Snapshots of one source that are tried. */
const ATTEMPTS_MAX = 3;

/** Calls `attempt` again after a Repeatable failure, as long as `mayRepeat` allows it. */
export async function repeating<T>(attempt: (isRepeated: boolean) => Promise<T>, mayRepeat = () => true): Promise<T> {
  for (let count = 1; ; count += 1) {
    try {
      return await attempt(count > 1);
    } catch (error) {
      if (!(error instanceof Repeatable) || count === ATTEMPTS_MAX || !mayRepeat()) throw error;
    }
  }
}

/**
 * Copies or moves one item. Resolves to undefined if it was skipped: its target has appeared and must be kept, or its
 * source was rewritten and is no longer of the selected age.
 */
export async function copyItem(
  item: CopyItem,
  options: CopyOptions,
  context: TransferContext,
  onBytes: (count: number) => void,
): Promise<Evidence | undefined> {
  item.checkTarget?.();
  const held: { stream?: StreamSink } = {};
  const attempt = async (isRepeated: boolean): Promise<Evidence | undefined> => {
    const source = await openSource(item, isRepeated, context);
    try {
      if (!isStillSelected(item, source)) return undefined;
      if (options.isMove) await refuseMoveOntoItself(item, source);
      const sink = held.stream ?? (await openSink(item, source, options, context));
      if (sink instanceof StreamSink) held.stream = sink;
      const requiresDigest = options.isMove && isUnprotected(source);
      const evidence = await transfer(source, sink, context, { onBytes, requiresDigest }).catch((error: unknown) => {
        if (!(error instanceof TargetExists)) throw error;
        // The target may be this very copy, if the response to the first request was lost.
        return options.isMove ? findCopy(source, item.target, context) : undefined;
      });
      if (options.isMove && evidence !== undefined) await removeSource(item, evidence, context.signal);
      return evidence;
    } finally {
      await source.close();
    }
  };
  try {
    return await repeating(attempt, () => held.stream?.hasOutput !== true);
  } finally {
    await held.stream?.close();
  }
}

const isFolderName = ({ text }: Location): boolean => text.endsWith('/');
const isOnOneServer = ({ source, target }: CopyItem): boolean =>
  source.kind === 'remote' && target.kind === 'remote' && source.alias === target.alias;

/** True if neither TLS nor a stated length protects the bytes of an object. */
const isUnprotected = (source: Source): boolean =>
  source.isRemote && (source.sizeBytes === undefined || !source.name.startsWith('https:'));

function isStillSelected({ ages, modifiedMs: plannedMs }: CopyItem, source: Source): boolean {
  if (ages === undefined || !(source instanceof FileSource || source instanceof ObjectSource)) return true;
  const { modifiedMs } = source;
  if (modifiedMs === undefined) return false;
  // HTTP dates have whole seconds.
  return (source.isRemote && Math.abs(modifiedMs - (plannedMs ?? 0)) < 1000) || passesAge(modifiedMs, ages);
}

async function openSource(item: CopyItem, isRepeated: boolean, context: TransferContext): Promise<Source> {
  const { source, target, etag, sizeBytes, versionId } = item;
  if (source.kind === 'local') {
    const path = resolve(source.text);
    // A file that has changed before is being written, as a log is.
    return isFolderName(source) ? emptySource(path) : FileSource.open(path, isRepeated);
  }
  const location = { s3: source.s3, bucket: source.bucket, key: source.key, versionId };
  // A directory needs nothing from its object, and may be a bucket.
  if (target.kind === 'local' && isFolderName(target)) return new ObjectSource(location, item, context);
  const keepsParts = target.kind === 'remote' && /-(?!1$)\d+$/.test(etag);
  const isOneRequest = ((sizeBytes ?? 0) <= context.partSizeBytes && !keepsParts) || context.isMultipartDisabled;
  const method = isOneRequest && !isOnOneServer(item) ? 'GET' : 'HEAD';
  if (isRepeated || etag === '' || sizeBytes === undefined) return ObjectSource.current(location, method, context);
  const planned = new ObjectSource(location, item, context);
  if (!isOnOneServer(item)) await planned.head(method);
  return planned;
}

async function openSink(
  item: CopyItem,
  source: Source,
  options: CopyOptions,
  context: TransferContext,
): Promise<Sink | CopyingSink> {
  const { target } = item;
  const { keepsExisting, isPreserving } = options;
  if (target.kind === 'remote') {
    const location = objectAt(target);
    if (source instanceof ObjectSource && isOnOneServer(item) && source.state !== '' && source.sizeBytes !== undefined)
      return new ServerCopy(source, location, options, context);
    return new ObjectSink(location, { headers: await headersFor(source, options), keepsExisting }, context);
  }
  if (isFolderName(target)) return new DirectorySink(target.text);
  const path = resolve(target.text);
  const local = await openTarget(path);
  if (local.kind === 'stream') return StreamSink.open(path, context.signal);
  return new FileSink(local, { finish: isPreserving ? await attributesOf(source) : undefined, keepsExisting }, context);
}

export function objectAt(location: RemoteLocation): ObjectLocation {
  if (location.bucket === '' || location.key === '') {
    throw new UsageError(
      `Object name cannot be empty: \`${location.text}\` has no object key.`,
      'Specify ALIAS/BUCKET/KEY.',
    );
  }
  return { s3: location.s3, bucket: location.bucket, key: location.key };
}

/** An empty directory is stored as S3 consoles do: as an empty object without metadata, whose key ends with a slash. */
async function headersFor(source: Source, options: CopyOptions): Promise<Record<string, string>> {
  if (source instanceof ObjectSource) return copyHeaders(source.location, await source.head(), options);
  if (!(source instanceof FileSource)) return {};
  return {
    'content-type': contentTypeOf(source.name),
    ...(options.isPreserving && { [ATTRIBUTES_HEADER]: fileAttributes(source.stats) }),
    ...changedHeaders(options),
  };
}

/** Returns the function that gives a file the attributes of the source. */
async function attributesOf(source: Source): Promise<((path: string) => Promise<void>) | undefined> {
  if (source instanceof FileSource) return (path) => applyFileAttributes(path, fileAttributes(source.stats));
  if (!(source instanceof ObjectSource)) return undefined;
  const attributes = (await source.head()).headers[ATTRIBUTES_HEADER];
  if (typeof attributes === 'string') return (path) => applyFileAttributes(path, attributes);
  const { modifiedMs } = source;
  return modifiedMs === undefined ? undefined : (path) => utimes(path, new Date(), modifiedMs / 1000);
}

/** The evidence that an existing object equals the source, if it does. */
async function findCopy(source: Source, target: Location, context: TransferContext): Promise<Evidence | undefined> {
  if (target.kind === 'local') return undefined;
  return compareCopy(source, await ObjectSource.current(objectAt(target), 'HEAD', context), context);
}
