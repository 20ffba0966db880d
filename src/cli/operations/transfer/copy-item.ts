/**
 * Opens the source and the sink (the writer of the target) of one planned copy, and starts again if the source changes
 * or arrives corrupted.
 */
import { UsageError } from '../../../shared/base/index.js';
import type { TransferContext } from './context.js';
import { passesAge, type CopyItem } from './copy-plan.js';
import type { Opened } from './equal-content.js';
import { Repeatable, TargetExists } from './errors.js';
import {
  exists,
  isLink,
  locationName,
  pathOf,
  remoteAt,
  withoutLinkSuffix,
  type Location,
  type RemoteLocation,
} from './location.js';
import type { PropertyOptions } from './metadata.js';
import { refuseMoveOntoItself, removeSource } from './move.js';
import { DirectorySink } from './sink/directory-sink.js';
import { openTarget } from './sink/local-target.js';
import { StreamSink } from './sink/stream-sink.js';
import { EntrySource } from './source/entry-source.js';
import { FileSource } from './source/file-source.js';
import { ObjectSource } from './source/object-source.js';
import type { Source } from './source/source.js';
import { copyToFile, sourceAttributes } from './to-file.js';
import { copyToObject } from './to-object.js';
import { compareCopy, transfer, type Evidence } from './transfer.js';

export interface CopyOptions extends PropertyOptions {
  readonly isPreserving: boolean;
  /** Remove each source after its copy. */
  readonly isMove: boolean;
  /** Skip items whose target exists; a move keeps their sources. */
  readonly keepsExisting?: boolean;
  /**
   * Skip items whose target is newer. Each copy gets the modification time of its source, so that the next run can
   * compare the two times.
   */
  readonly keepsNewer?: boolean | undefined;
}

/** The maximum number of attempts at one copy. Each attempt opens the source again. */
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
  const held: { stream?: StreamSink } = {};
  const write = async (source: Opened): Promise<Evidence> => {
    const { target, place, origin } = item;
    const onUnreadableTags = (): void => {
      const reason = 'reading them requires s3:GetObjectTagging, or s3:GetObjectVersionTagging for a version';
      if (options.isMove) throw new UsageError(`A move would lose the tags, because ${reason}.`);
      context.onLoss('tags', locationName(target), reason);
    };
    const own = {
      ...options,
      onBytes,
      onUnreadableTags,
      requiresDigest: options.isMove && isUnprotected(source),
      keepsExisting: options.keepsExisting === true || item.finding === 'missing',
      timeMs:
        options.keepsNewer === true && !isFolderName(target) ? (await sourceAttributes(source)).mtimeMs : undefined,
    };
    if (target.kind === 'remote') {
      const copy = { ...own, origin, isOnOneServer: isOnOneServer(item), hasContent: item.finding === 'equal' };
      return copyToObject(source, objectAt(target), copy, context);
    }
    if (isFolderName(target)) return transfer(source, new DirectorySink(target.text), context, own);
    const path = pathOf(target);
    if (isLink(target) && item.versionId === undefined) await refuseTwin(item.source, context.signal);
    const local = await openTarget(path, place === undefined && !isLink(target));
    // A move must not replace a file with a symbolic link. A link `a` is stored as the object `a.rclonelink`, so that
    // object and the object `a` have the same local path. The file there may be the only copy of the object `a`, which
    // this or an earlier run has moved.
    if (options.isMove && isLink(target) && local.kind === 'file' && local.present !== undefined)
      throw new UsageError(
        `\`${path}\` is a file, which a move does not replace with a link.`,
        'Remove one of the two.',
      );
    if (local.kind === 'file') return copyToFile(source, local, { ...own, isLink: isLink(target) }, context);
    if (isLink(target)) throw new UsageError(`\`${path}\` is a device or pipe, and cannot be replaced with a link.`);
    return transfer(source, (held.stream ??= await StreamSink.open(path, context.signal)), context, own);
  };
  const attempt = async (isRepeated: boolean): Promise<Evidence | undefined> => {
    const source = await openSource(item, isRepeated, context);
    try {
      if (!isStillSelected(item, source)) return undefined;
      if (options.isMove || isLink(item.source)) await refuseMoveOntoItself(item, source);
      await item.place?.tree.prepare(item.place.name);
      const evidence = await write(source).catch((error: unknown) => {
        if (!(error instanceof TargetExists)) throw error;
        // The existing target may be this very copy: if the response to the write was lost, the retried request finds
        // the object that the first request stored. So compare the target with the source.
        return options.isMove || item.finding === 'missing' ? findCopy(source, item.target, context) : undefined;
      });
      if (options.isMove && evidence !== undefined) await removeSource(item, evidence, context.signal);
      return evidence;
    } finally {
      await source.close();
    }
  };
  try {
    // Do not repeat after bytes were written to a pipe or device. Nor if the caller has given the copy's headers and
    // tags (`description`), because they fit only the source as it was when the copy was planned.
    return await repeating(attempt, () => held.stream?.hasOutput !== true && options.description === undefined);
  } finally {
    await held.stream?.close();
  }
}

const isFolderName = ({ text }: Location): boolean => text.endsWith('/');
/** True if a server-side copy is possible. It is not if the copy must keep the version ID of its source (`origin`). */
const isOnOneServer = ({ source, target, origin }: CopyItem): boolean =>
  source.kind === 'remote' && target.kind === 'remote' && source.alias === target.alias && origin === undefined;

/** True if neither TLS nor a stated length protects the bytes of an object. */
const isUnprotected = (source: Source): boolean =>
  source.isRemote && (source.sizeBytes === undefined || !source.name.startsWith('https:'));

function isStillSelected({ ages, modifiedMs: plannedMs }: CopyItem, source: Source): boolean {
  if (ages === undefined || !(source instanceof FileSource || source instanceof ObjectSource)) return true;
  const { modifiedMs } = source;
  if (modifiedMs === undefined) return false;
  // The planned time may come from a listing, which has milliseconds, while HTTP dates have whole seconds. So an object
  // whose time differs by less than a second counts as unchanged.
  return (source.isRemote && Math.abs(modifiedMs - (plannedMs ?? 0)) < 1000) || passesAge(modifiedMs, ages);
}

async function openSource(item: CopyItem, isRepeated: boolean, context: TransferContext): Promise<Opened> {
  const { source, target, etag, sizeBytes, versionId } = item;
  if (source.kind === 'local') {
    const path = pathOf(source);
    if (isLink(source)) return EntrySource.ofLink(path);
    // A repeated attempt tolerates a file that grows. The file changed during the previous attempt, so a program may be
    // appending to it, as to a log.
    return isFolderName(source) ? EntrySource.ofDirectory(path) : FileSource.open(path, isRepeated);
  }
  const location = { s3: source.s3, bucket: source.bucket, key: source.key, versionId };
  // Send no request if the target is a local directory. Creating it needs nothing from the folder object (the empty
  // object `dir/`), and the source may even be a bucket, which has no such object.
  if (target.kind === 'local' && isFolderName(target)) return new ObjectSource(location, item, context);
  const keepsParts = target.kind === 'remote' && /-(?!1$)\d+$/.test(etag);
  const isOneRequest = ((sizeBytes ?? 0) <= context.partSizeBytes && !keepsParts) || context.isMultipartDisabled;
  const method = isOneRequest && !isOnOneServer(item) ? 'GET' : 'HEAD';
  if (isRepeated || etag === '' || sizeBytes === undefined) return ObjectSource.current(location, method, context);
  const planned = new ObjectSource(location, item, context);
  if (!isOnOneServer(item)) await planned.head(method);
  return planned;
}

/**
 * Refuses to restore a symbolic link from the object `a.rclonelink` if the object `a` exists too. That happens if the
 * file `a` became a link and the backup did not remove the old object.
 */
async function refuseTwin(link: Location, signal: AbortSignal): Promise<void> {
  if (link.kind === 'local') return;
  const file = remoteAt(link, link.bucket, withoutLinkSuffix(link.key));
  if (await exists(file, signal))
    throw new UsageError(
      `\`${locationName(file)}\` is stored both as a file and as a link, so the link is not restored.`,
      'Remove the outdated object, or back up with `mts mirror --remove`.',
    );
}

export function objectAt(location: RemoteLocation): RemoteLocation {
  if (location.bucket === '' || location.key === '') {
    throw new UsageError(
      `Object name cannot be empty: \`${location.text}\` has no object key.`,
      'Specify ALIAS/BUCKET/KEY.',
    );
  }
  return location;
}

/** The evidence that an existing object equals the source, if it does. */
async function findCopy(source: Source, target: Location, context: TransferContext): Promise<Evidence | undefined> {
  if (target.kind === 'local') return undefined;
  return compareCopy(source, await ObjectSource.current(objectAt(target), 'HEAD', context), context);
}
