/** Whether the drives can take an upload of unknown size, as far as that is known before the data reaches them. */
import { BLOCK_SIZE_BYTES, StorageError, withLimit } from '../../../shared/base/index.js';
import { writeQuorum, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { ObjectRef, StoreContext } from '../context.js';
import { setForNewVersion } from './full-pool.js';
import { shapeFor } from '../commit/shape.js';

const MEASUREMENT_AGE_MAX_MS = 1000;
/** How long to wait for a drive's free space. A slower drive is assumed to have room; the write itself decides. */
const DRIVE_WAIT_MS = 250;
/** How many of the received bytes may still be in memory, and so do not show in the drives' free space yet. */
const BUFFERED_BYTES = 4 * BLOCK_SIZE_BYTES;
const UNWRITABLE = -1;

const onlineCount = ({ drives }: ErasureSet): number => drives.filter((drive) => drive?.state === 'online').length;

export class WritableSet {
  #last: { readonly set: ErasureSet; readonly online: number; readonly atMs: number } | undefined;
  #sizeMax = 0;

  constructor(
    private readonly context: StoreContext,
    private readonly ref: ObjectRef,
  ) {}

  /** Throws write-quorum, read-quorum, storage-full. */
  async check(size: number, receivedBytes: number): Promise<void> {
    const { context, ref } = this;
    const { bucket, key } = ref;
    const [last, atMs] = [this.#last, context.clock.monotonicMs()];
    const isCurrent = last && atMs - last.atMs < MEASUREMENT_AGE_MAX_MS && onlineCount(last.set) === last.online;
    if (isCurrent && size <= this.#sizeMax) return;
    const set = await setForNewVersion(context, ref, 0);
    const free = await Promise.all(set.drives.map((drive) => this.#freeBytes(drive)));
    const { dataShards, parityShards } = shapeFor(set, ref, undefined).erasure;
    const quorum = writeQuorum(dataShards, parityShards);
    const least = free.sort((a, b) => b - a)[quorum - 1] ?? UNWRITABLE;
    const refusal = `Writing ${key} requires ${quorum} of the ${set.size} drives in its set, but too many are`;
    if (least === UNWRITABLE)
      throw new StorageError('write-quorum', `${refusal} offline or read-only`, { bucket, key });
    this.#sizeMax = Math.max(receivedBytes - BUFFERED_BYTES, 0) + least * dataShards;
    if (least === 0 || size > this.#sizeMax) throw new StorageError('storage-full', `${refusal} full`, { bucket, key });
    this.#last = { set, online: onlineCount(set), atMs };
  }

  async #freeBytes(drive: Drive | undefined): Promise<number> {
    if (drive?.state !== 'online') return UNWRITABLE;
    let free = Number.MAX_SAFE_INTEGER;
    if (this.context.driveQueues.isOverdue(drive)) return free;
    const measured = drive.info().then(
      ({ refusesWrites, totalBytes, freeBytes }) => {
        if (refusesWrites !== undefined) free = refusesWrites === 'full' ? 0 : UNWRITABLE;
        else if (totalBytes > 0) free = freeBytes;
      },
      () => void (free = UNWRITABLE),
    );
    await withLimit(measured, DRIVE_WAIT_MS);
    return free;
  }
}
