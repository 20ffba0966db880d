/**
 * Stages one part of a version that is being copied: writes it to `.minio.sys/tmp` on a set's drives, and verifies it
 * there.
 */
import { StorageError } from '../../../shared/base/index.js';
import { halfOf, writeQuorum, type ErasureSet } from '../../cluster/index.js';
import { FRAME_HASH_SIZE, framedFileSize, shardSize } from '../../../shared/erasure/index.js';
import { SYSTEM_VOLUME, type ErasureLayout, type ObjectPart } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Named, type Outcome } from '../quorum.js';
import { BodyReader } from '../encode/body-reader.js';
import { stripedNeeds, takeCharge } from '../encode/upload-charge.js';
import { ShardWriters } from '../encode/shard-writers.js';
import { writeStripes } from '../encode/stripe-writer.js';

/** Bytes of a part file that one drive call verifies. */
const VERIFY_BYTES = 16 * 1024 * 1024;

/** Where the part files of a transaction are written, and how they are coded. */
export interface Staging {
  readonly ref: Named;
  readonly set: ErasureSet;
  readonly transaction: string;
  readonly dataDir: string;
  readonly erasure: ErasureLayout;
}

/** By slot (a drive's position in the set): why a drive has no intact part file; undefined if it has one. */
export type SlotFailures = readonly (StorageError | undefined)[];

/**
 * The directory of a transaction's part files, as the `volume`, `path` and `dataDir` arguments that a drive's read
 * methods take.
 */
export function stagedLocation({ transaction, dataDir }: Pick<Staging, 'transaction' | 'dataDir'>): {
  readonly volume: string;
  readonly path: string;
  readonly dataDir: string;
} {
  return { volume: SYSTEM_VOLUME, path: 'tmp', dataDir: `${transaction}.${dataDir}` };
}

/**
 * Throws write-quorum, storage-full, size-mismatch, aborted and what the stream throws; all files of the transaction
 * are then removed.
 */
export async function stagePart(
  context: StoreContext,
  staging: Staging,
  part: Pick<ObjectPart, 'number' | 'size'>,
  stream: AsyncIterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Promise<SlotFailures> {
  const { ref, set, transaction, dataDir, erasure } = staging;
  const { bucket, key } = ref;
  const quorum = writeQuorum(erasure.dataShards, erasure.parityShards);
  const body = { size: part.size, stream, digests: [] };
  const reader = new BodyReader(body, ref, signal);
  const options = { bucket, key, drives: set.drives, quorum, transaction, dataDir, partNumber: part.number };
  const writers = new ShardWriters(context.driveQueues, options);
  const release = takeCharge(stripedNeeds(set.drives.length, part.size));
  try {
    await writeStripes(reader, body, { set, layout: erasure, writers });
    await writers.close();
    return await verifyPart(context, staging, part, writers.failures);
  } catch (error) {
    await writers.abort();
    throw error;
  } finally {
    release();
    await reader.close().catch(() => undefined);
  }
}

/** Removes the files of a transaction that will not be committed. Never rejects. */
export async function discardStaged(
  { driveQueues }: StoreContext,
  { set, transaction }: Pick<Staging, 'set' | 'transaction'>,
): Promise<void> {
  const votes = set.drives.map((drive) => outcomeOf(drive?.settle(transaction) ?? Promise.resolve()));
  await driveQueues.outcomes(set.drives, votes, halfOf(set.size));
}

/** Each drive reads its file back and checks the size and every bitrot hash, parity shards included. */
async function verifyPart(
  { driveQueues }: StoreContext,
  staging: Staging,
  part: Pick<ObjectPart, 'number' | 'size'>,
  written: SlotFailures,
): Promise<SlotFailures> {
  const { ref, set, erasure } = staging;
  const { volume, path, dataDir } = stagedLocation(staging);
  const quorum = writeQuorum(erasure.dataShards, erasure.parityShards);
  const fileSizeBytes = framedFileSize(part.size, erasure);
  const pieceSizeBytes = shardSize(erasure.blockSizeBytes, erasure.dataShards);
  const frameSize = pieceSizeBytes + FRAME_HASH_SIZE;
  const frameCount = Math.max(1, Math.floor(VERIFY_BYTES / frameSize));
  let failures = written;
  for (let firstFrame = 0; firstFrame * frameSize < fileSizeBytes; firstFrame += frameCount) {
    const run = { fileSizeBytes, pieceSizeBytes, firstFrame, frameCount };
    const votes = failures.map((error, slot): Promise<Outcome<void>> => {
      const drive = set.drives[slot];
      if (error !== undefined || drive === undefined) return Promise.resolve({ ok: false, error });
      return outcomeOf(drive.verifyPart(volume, path, dataDir, part.number, run));
    });
    failures = (await driveQueues.outcomes(set.drives, votes, quorum)).map((outcome, slot) => {
      if (outcome?.ok === true) return undefined;
      if (outcome?.error instanceof StorageError) return outcome.error;
      return new StorageError('drive-timeout', 'The drive was slower than the others', {
        drive: set.drives[slot]?.endpoint,
      });
    });
    const outcomes = failures.map((error): Outcome<void> =>
      error === undefined ? { ok: true, value: undefined } : { ok: false, error },
    );
    requireWriteQuorum(outcomes, quorum, `Verifying the copy of ${ref.key}`, ref);
  }
  return failures;
}
