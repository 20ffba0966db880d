/**
 * Finds a target's backlog, the changes that it has not received, by listing the bucket. That is needed after a start,
 * a change of rules, the loss of a node, or an overflow of the queue in memory.
 */
import { pause } from '../../../shared/base/index.js';
import type { Store } from '../../../engine/store/index.js';
import { keyPages, pendingVersions, totalOf } from '../pending.js';
import { Tally, type Backlog, type PendingWork } from './backlog.js';

const ROOM_POLL_MS = 50;

export interface ScanOptions {
  readonly store: Pick<Store, 'records' | 'bucketSettings'>;
  readonly bucket: string;
  readonly arn: string;
  readonly backlog: Backlog;
  readonly signal: AbortSignal;
  readonly onQueued: () => void;
  /** Called when the backlog's totals are complete. */
  readonly onCounted: () => void;
}

/**
 * Lists the bucket up to twice. The first pass queues the pending keys that fit into the queue and counts the rest, so
 * that the reported totals are complete even while the target is offline. The second pass queues the rest as the queue
 * drains. Throws the StorageError `read-quorum`, and the signal's reason if it is aborted.
 */
export async function scanBacklog(options: ScanOptions): Promise<void> {
  const { backlog, signal } = options;
  // `dropped` and `parked` count work that did not fit into the queue. Move it to `unlisted`, so that the reported
  // totals keep including it until this scan has counted it again.
  backlog.unlisted.add(backlog.dropped).add(backlog.parked);
  backlog.dropped = new Tally();
  backlog.hasDropped = false;
  backlog.parked = new Tally();
  const rest = new Tally();
  let resumeAfter: string | undefined;
  for await (const { key, previous, pending } of pendingKeys(options, '')) {
    if (resumeAfter === undefined && backlog.offer(key, pending)) options.onQueued();
    else if (!backlog.has(key)) {
      resumeAfter ??= previous;
      if (rest.add(pending).count > backlog.unlisted.count) backlog.unlisted = rest;
    }
  }
  backlog.unlisted = rest;
  options.onCounted();
  if (resumeAfter === undefined) return;
  for await (const { key, pending } of pendingKeys(options, resumeAfter)) {
    if (backlog.has(key)) continue;
    while (!backlog.offer(key, pending)) {
      await pause(ROOM_POLL_MS, signal);
      signal.throwIfAborted();
    }
    rest.add({ ...pending, count: -pending.count, bytes: -pending.bytes });
    options.onQueued();
  }
  backlog.unlisted = new Tally();
}

async function* pendingKeys(
  { store, bucket, arn, signal }: ScanOptions,
  after: string,
): AsyncGenerator<{ readonly key: string; readonly previous: string; readonly pending: PendingWork }, void> {
  let previous = after;
  for await (const page of keyPages(store, bucket, { after, signal })) {
    const settings = await store.bucketSettings(bucket);
    for (const listed of page) {
      const pending = totalOf(pendingVersions(settings, listed, arn));
      if (pending.count > 0) yield { key: listed.key, previous, pending };
      previous = listed.key;
    }
  }
}
