/** Finds a target's backlog on the drives: after a start, a change of rules, the loss of a node, or an overflow. */
import { pause } from '../../base/index.js';
import type { Store } from '../../store/index.js';
import { keyPages, owedVersions, totalOf } from '../owed.js';
import { Tally, type Backlog, type Owed } from './backlog.js';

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
 * The first pass queues what fits and counts the rest, so that the status is complete also during an outage. The second
 * queues the rest as the backlog drains. Throws read-quorum, and the signal's reason.
 */
export async function scanBacklog(options: ScanOptions): Promise<void> {
  const { backlog, signal } = options;
  // The earlier counts stay visible until the new one replaces them.
  backlog.unlisted.add(backlog.dropped).add(backlog.parked);
  backlog.dropped = new Tally();
  backlog.hasDropped = false;
  backlog.parked = new Tally();
  const rest = new Tally();
  let resumeAfter: string | undefined;
  for await (const { key, previous, owed } of owedKeys(options, '')) {
    if (resumeAfter === undefined && backlog.offer(key, owed)) options.onQueued();
    else if (!backlog.has(key)) {
      resumeAfter ??= previous;
      if (rest.add(owed).count > backlog.unlisted.count) backlog.unlisted = rest;
    }
  }
  backlog.unlisted = rest;
  options.onCounted();
  if (resumeAfter === undefined) return;
  for await (const { key, owed } of owedKeys(options, resumeAfter)) {
    if (backlog.has(key)) continue;
    while (!backlog.offer(key, owed)) {
      await pause(ROOM_POLL_MS, signal);
      signal.throwIfAborted();
    }
    rest.add({ ...owed, count: -owed.count, bytes: -owed.bytes });
    options.onQueued();
  }
  backlog.unlisted = new Tally();
}

async function* owedKeys(
  { store, bucket, arn, signal }: ScanOptions,
  after: string,
): AsyncGenerator<{ readonly key: string; readonly previous: string; readonly owed: Owed }, void> {
  let previous = after;
  for await (const page of keyPages(store, bucket, { after, signal })) {
    const settings = await store.bucketSettings(bucket);
    for (const listed of page) {
      const owed = totalOf(owedVersions(settings, listed, arn));
      if (owed.count > 0) yield { key: listed.key, previous, owed };
      previous = listed.key;
    }
  }
}
