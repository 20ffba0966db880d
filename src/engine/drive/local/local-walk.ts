/**
 * The event loop's side of a walk, which lists a volume's keys in the drive's thread. It prefetches one batch ahead of
 * the consumer, up to the expected entry count.
 */
import type { WalkEntry, WalkOptions } from '../drive.js';
import type { WalkBatch } from '../messages.js';
import type { ThreadLink } from './thread-link.js';

/** A walk that finds no key for this long yields an empty batch, so that its drive is not taken for unresponsive. */
const PROGRESS_MS = 500;

/** Throws the drive's errors, and `signal.reason` once the signal is aborted. */
export async function* walkBatches(
  link: ThreadLink,
  walk: number,
  volume: string,
  options: WalkOptions,
): AsyncGenerator<WalkEntry[], void> {
  const { signal, onMeasured, ...wanted } = options;
  signal?.throwIfAborted();
  // Prefetch until the expected number of entries has arrived. If the consumer then asks for more, it may want
  // everything, so prefetch without a limit from then on.
  let ahead = wanted.expected ?? Infinity;
  let next: Promise<WalkBatch> | undefined = link.call('openWalk', [walk, volume, wanted]);
  let isOpen = true;
  let yieldedMs = performance.now();
  try {
    while (isOpen) {
      const batch: WalkBatch = await (next ?? link.call('nextWalk', [walk]));
      signal?.throwIfAborted();
      isOpen = !batch.isLast;
      if (batch.measured !== undefined) onMeasured?.(batch.measured);
      ahead = ahead > 0 ? ahead - batch.sizes.length : Infinity;
      next = isOpen && ahead > 0 ? link.call('nextWalk', [walk]) : undefined;
      // Prevent an unhandled rejection: a consumer that stops at this batch never awaits the prefetched one.
      next?.catch(() => undefined);
      if (batch.sizes.length === 0 && (!isOpen || performance.now() - yieldedMs < PROGRESS_MS)) continue;
      yield batch.sizes.length === 0 ? [] : entriesOf(batch);
      yieldedMs = performance.now();
    }
  } finally {
    if (isOpen) link.notify('closeWalk', [walk]);
  }
}

function entriesOf({ keys, sizes, metas }: WalkBatch): WalkEntry[] {
  const bytes = Buffer.from(metas.buffer, metas.byteOffset, metas.byteLength);
  let offset = 0;
  return keys.split('\0').map((key, index) => {
    const size = sizes[index] ?? -1;
    if (size < 0) return { key, isPrefix: true };
    const meta = bytes.subarray(offset, offset + size);
    offset += size;
    return { key, isPrefix: false, meta };
  });
}
