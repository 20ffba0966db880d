/**
 * `mirror --watch`: after the initial run, applies each source change until the signal fires. Local directories use
 * file system events, MinIO buckets use notifications, and other servers are polled.
 */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isS3Error } from '../../client/index.js';
import { EventStream } from '../events/listen.js';
import { stateOf } from '../transfer/byte-source.js';
import { passesAge } from '../transfer/copy-plan.js';
import { placeInside, remoteAt, type LocalPlace, type Place, type RemotePlace } from '../transfer/place.js';
import { emptyTotals, runTransfers } from '../transfer/run.js';
import type { TransferContext } from '../transfer/send.js';
import { KnownPairs } from './known-pairs.js';
import { entryInTheWay, listFolder, type MirrorEntry } from './listing.js';
import { bucketOf, copyItemFor, MirrorFilter, overwriteError } from './plan.js';
import { isThere, removePlaces } from './removals.js';
import { pretend, runMirror, type MirrorListener, type MirrorRunOptions } from './run.js';
import { ContentComparison } from './same-content.js';
import { FolderWatch } from './watch-local.js';

const CHANGES = ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'];
/** A server that has not opened the notification stream by then is polled. */
const OPEN_MS_MAX = 4_000;
/** Polling interval for servers without notifications. */
const POLL_MS = 5_000;
/** Before a broken notification stream is opened again. */
const RECONNECT_MS = 2_000;

interface Watched {
  readonly source: Place;
  readonly target: Place;
  readonly options: MirrorRunOptions;
  readonly context: Omit<TransferContext, 'onBytes'>;
  readonly listener: MirrorListener;
}

/** Mirrors once, then follows the changes. Resolves only when the signal fires; rejects when the first mirroring does. */
export async function watchMirror(
  source: Place,
  target: Place,
  options: MirrorRunOptions,
  context: Omit<TransferContext, 'onBytes'>,
  listener: MirrorListener,
): Promise<void> {
  const watched: Watched = { source, target, options, context, listener };
  if (source.kind === 'local') await followFolder(source, watched);
  else await followBuckets(source, watched);
}

async function mirrorOnce({ source, target, options, context, listener }: Watched): Promise<void> {
  await runMirror(source, target, options, context, listener);
}

async function followFolder(source: LocalPlace, watched: Watched): Promise<void> {
  const { options, listener } = watched;
  const root = await stat(source.text);
  // Start watching before the first comparison, so that no change is missed.
  const watching = await FolderWatch.open(resolve(source.text), () => listener.onObstacle(source, new Error(SHORT)));
  try {
    await mirrorOnce(watched);
    for await (const { name } of watching.changes(options.signal)) {
      const now = await stat(source.text).catch(() => undefined);
      if (now?.ino !== root.ino || now.dev !== root.dev) {
        throw new Error(
          `\`${source.text}\` was removed or replaced by another directory. Nothing was removed from the ` +
            'target; restart the mirror when the source is available again.',
        );
      }
      if (name !== '') await applyChange(name, watched);
      else await mirrorOnce(watched).catch((error: unknown) => reportFailure(source, error, watched));
    }
  } finally {
    watching.close();
  }
}

const SHORT =
  'The inotify watch limit was reached, so directories are rescanned periodically instead. To raise the limit, ' +
  'run `sysctl fs.inotify.max_user_watches=1048576`.';

function reportFailure(place: Place, error: unknown, { options, listener }: Watched): void {
  options.signal.throwIfAborted();
  listener.onObstacle(place, error as Error);
}

/** Copies the entry, or removes it from the target if deleted. Failures are reported and watching continues. */
async function applyChange(name: string, watched: Watched): Promise<void> {
  const { source, target, options } = watched;
  try {
    const entry = await entryAt(source, name, options.signal);
    if (entry) await copyEntry(entry, watched);
    else if (options.isRemoving) await removeName(name, watched);
  } catch (error) {
    reportFailure(placeInside(target, name), error, watched);
  }
}

async function entryAt(folder: Place, name: string, signal: AbortSignal): Promise<MirrorEntry | undefined> {
  const place = placeInside(folder, name);
  if (place.kind === 'local') {
    const stats = await stat(resolve(place.text), { bigint: true }).catch(() => undefined);
    if (!stats?.isFile()) return undefined;
    const [sizeBytes, modifiedMs] = [Number(stats.size), Number(stats.mtimeMs)];
    return { name, sizeBytes, modifiedMs, etag: '', storageClass: '', state: stateOf(stats) };
  }
  try {
    const head = await place.s3.head(place.bucket, place.key, { signal });
    const { sizeBytes, etag, storageClass } = head;
    return { name, sizeBytes, modifiedMs: head.modifiedAt.getTime(), etag, storageClass, state: etag };
  } catch (error) {
    if (isS3Error(error) && (error.status === 404 || error.status === 405)) return undefined;
    throw error;
  }
}

async function copyEntry(entry: MirrorEntry, watched: Watched): Promise<void> {
  const { source, target, options, context, listener } = watched;
  const filter = new MirrorFilter(options);
  if (!filter.admits(entry, bucketOf(source, target, entry.name)) || !passesAge(entry.modifiedMs, options)) return;
  const inTheWay = await entryInTheWay(target, entry.name);
  const refusal = inTheWay && (await overwriteError(target, inTheWay));
  if (refusal !== undefined) throw refusal;
  const present = await entryAt(target, entry.name, options.signal);
  if (present !== undefined) {
    // The first mirroring may have copied this very state a moment ago.
    const comparison = new ContentComparison(
      source,
      target,
      await KnownPairs.open(undefined, source, target),
      options.signal,
    );
    if (await comparison.areEqual(entry, present)) return;
    if (!options.isOverwriting) {
      listener.onConflict(placeInside(target, entry.name), present.sizeBytes === entry.sizeBytes ? 'content' : 'size');
      return;
    }
  }
  const item = copyItemFor(source, target, entry);
  if (options.isDryRun) pretend(item, emptyTotals(), listener);
  else await runTransfers(only(item), options.transfer, context, listener);
}

// eslint-disable-next-line @typescript-eslint/require-await
async function* only<T>(item: T): AsyncGenerator<T> {
  yield item;
}

/** The name may have been a file or a directory, so the target is queried for the entries to remove. */
async function removeName(name: string, watched: Watched): Promise<void> {
  const { source, target, options, listener } = watched;
  const { signal } = options;
  // A deleted bucket returns 404 for every key. Listing it throws instead.
  if (source.kind === 'remote') await source.s3.listObjects(source.bucket, { prefix: source.key, maxKeys: 1, signal });
  const filter = new MirrorFilter(options);
  const gone: string[] = [];
  const isFolder = await isThere(target, `${name}/`, signal);
  if (isFolder) gone.push(`${name}/`);
  if (!(isFolder && target.kind === 'local') && (await isThere(target, name, signal))) gone.push(name);
  if (isFolder || target.kind === 'remote')
    for await (const entry of listFolder(placeInside(target, `${name}/`), signal))
      if (entry.obstacle === undefined) gone.push(`${name}/${entry.name}`);
  const places: Place[] = [];
  for (const each of gone.reverse()) {
    if (!filter.admits({ name: each, storageClass: '' }, bucketOf(target, source, each))) continue;
    if (!(await isThere(source, each, signal))) places.push(placeInside(target, each));
  }
  // As in the initial run, a symbolic link to a directory is not followed.
  const obstacle = places.length === 0 ? undefined : (await entryInTheWay(target, name))?.obstacle;
  if (obstacle !== undefined) throw obstacle;
  const onRemove = (place: Place): void => listener.onRemove(place, { ...emptyTotals(), itemCount: 1, doneCount: 1 });
  if (options.isDryRun) return places.forEach(onRemove);
  await removePlaces(places, signal, {
    onRemove,
    onRemoveFailed: (place, error) => listener.onRemoveFailed(place, error),
  });
}

async function followBuckets(source: RemotePlace, watched: Watched): Promise<void> {
  const { signal } = watched.options;
  const buckets =
    source.bucket === '' ? (await source.s3.listBuckets(signal)).map(({ name }) => name) : [source.bucket];
  await Promise.all(buckets.map((bucket) => followBucket(source, bucket, watched)));
}

async function followBucket(source: RemotePlace, bucket: string, watched: Watched): Promise<void> {
  const { signal } = watched.options;
  const key = source.key === '' || source.key.endsWith('/') ? source.key : `${source.key}/`;
  const scope: Watched =
    source.bucket === ''
      ? { ...watched, source: remoteAt(source, bucket, ''), target: placeInside(watched.target, `${bucket}/`) }
      : watched;
  let isFirst = true;
  let canNotify = true;
  while (!signal.aborted) {
    try {
      // Open the stream before the comparison, so that no change is missed.
      const watching: EventStream | undefined = canNotify ? await changesOf(source.s3, bucket, key, signal) : undefined;
      canNotify = watching !== undefined;
      await mirrorOnce(scope);
      isFirst = false;
      if (watching) await drainChanges(watching, key, scope);
      else await sleep(POLL_MS, undefined, { signal });
    } catch (error) {
      if (signal.aborted) return;
      if (isFirst) throw error;
      // The server is unreachable. The next comparison finds the changes made meanwhile.
      await sleep(RECONNECT_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** Returns undefined if the server does not support notifications or denies access. */
async function changesOf(
  s3: RemotePlace['s3'],
  bucket: string,
  prefix: string,
  signal: AbortSignal,
): Promise<EventStream | undefined> {
  try {
    return await EventStream.open(
      s3,
      { bucket, prefix, suffix: '', events: CHANGES },
      { signal, timeoutMs: OPEN_MS_MAX },
    );
  } catch (error) {
    if (isS3Error(error)) return undefined;
    throw error;
  }
}

/** Applies the notified changes sequentially until the stream ends. */
async function drainChanges(watching: EventStream, prefix: string, scope: Watched): Promise<void> {
  let work = Promise.resolve();
  await watching.run(({ key }) => {
    if (key.startsWith(prefix)) work = work.then(() => applyChange(key.slice(prefix.length), scope));
    // It rejects if the signal aborts, possibly before it is awaited below.
    work.catch(() => undefined);
  });
  await work;
}
