/**
 * An upload reserves ("is charged for") its memory and its file descriptors together, from the process's budgets,
 * before it reads its body. So it never holds one resource while it waits for the other, and is never refused halfway.
 */
import { BLOCK_SIZE_BYTES, charges, onRoom, StorageError, type Shortage } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Named } from '../quorum.js';

export interface UploadNeeds {
  readonly bytes: number;
  readonly files: number;
  /**
   * True if this upload starts further uploads while it holds its charge. It is then admitted only if at least half of
   * the budget stays free for those uploads.
   */
  readonly startsOthers?: boolean;
}

/**
 * The needs of an upload that writes part files: one file per drive, and memory for one block, because the bytes of a
 * slow client must be kept until their block is complete.
 */
export const stripedNeeds = (driveCount: number, size: number | undefined): UploadNeeds => ({
  bytes: Math.min(size ?? BLOCK_SIZE_BYTES, BLOCK_SIZE_BYTES),
  files: driveCount,
});

/**
 * Reserves without checking the budget or waiting, so the caller must have checked it or must limit its own
 * concurrency. Returns an idempotent function that releases the reservation.
 */
export function takeCharge({ bytes, files }: UploadNeeds): () => void {
  let isHeld = true;
  charges.buffers.add(bytes);
  charges.partFiles.add(files);
  return () => {
    if (!isHeld) return;
    isHeld = false;
    charges.buffers.add(-bytes);
    charges.partFiles.add(-files);
  };
}

function shortageFor({ bytes, files, startsOthers = false }: UploadNeeds): Shortage | undefined {
  const { buffers, partFiles } = charges;
  if (files > 0 && !partFiles.fits(startsOthers ? 2 * files + partFiles.used : files)) return 'files';
  return buffers.fits(startsOthers ? 2 * bytes + buffers.used : bytes) ? undefined : 'memory';
}

/**
 * Waits until the budget allows the upload; system objects never wait. Throws out-of-files, out-of-memory and aborted.
 */
export function chargeUpload(
  needs: UploadNeeds,
  { bucket, key }: Named,
  signal: AbortSignal | undefined,
): Promise<() => void> {
  if (bucket === SYSTEM_VOLUME || shortageFor(needs) === undefined) return Promise.resolve(takeCharge(needs));
  return new Promise((resolve, reject) => {
    const endWait = (): void => {
      charges.waitingCount--;
      clearTimeout(timer);
      stopListening();
      signal?.removeEventListener('abort', abort);
    };
    const abort = (): void => {
      endWait();
      reject(new StorageError('aborted', `The client disconnected while uploading ${key}`, { bucket, key }));
    };
    const decide = (isLastChance: boolean): void => {
      const shortage = shortageFor(needs);
      if (shortage !== undefined && !isLastChance) return;
      endWait();
      if (shortage === undefined) return resolve(takeCharge(needs));
      const resource = shortage === 'files' ? 'file descriptors' : 'memory';
      const message = `Other requests hold the ${resource} that the upload of ${key} needs; retry later`;
      reject(new StorageError(`out-of-${shortage}`, message, { bucket, key }));
    };
    const timer = setTimeout(() => decide(true), charges.waitMs);
    const stopListening = onRoom(() => decide(false));
    charges.waitingCount++;
    signal?.addEventListener('abort', abort);
    if (signal?.aborted === true) abort();
  });
}
