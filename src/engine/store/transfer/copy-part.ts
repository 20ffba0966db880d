/** Copies one part of a multipart upload into an upload in another erasure set. */
import type { ErasureSet } from '../../cluster/index.js';
import { encodeVersion, type ObjectVersion, type PartMeta } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { commitPart } from '../multipart/commit-part.js';
import type { Upload } from '../multipart/upload.js';
import { indexOfSlot, type DriveShard, type StoredVersion } from '../read/drive-shard.js';
import { StripeReader } from '../read/stripe-reader.js';
import { stagePart } from './stage-part.js';

/** Where the files of a part are. */
export interface PartFiles extends Pick<StoredVersion, 'volume' | 'path'> {
  readonly dataDir: string;
  readonly set: ErasureSet;
  /** The record of the upload that they were written for. */
  readonly version: ObjectVersion;
  /** The slots that have them. */
  readonly slots: readonly number[];
}

/** The copy is verified before it becomes a part of `to`. Throws read-quorum, write-quorum, storage-full, aborted. */
export async function copyPart(
  context: StoreContext,
  files: PartFiles,
  meta: PartMeta,
  to: Upload,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { dataDir, erasure } = to.version;
  const transaction = context.random.uuid();
  const staging = { ref: to.ref, set: to.set, transaction, dataDir, erasure };
  const failures = await stagePart(context, staging, meta, readPart(context, files, meta, signal), signal);
  await commitPart(context, to, transaction, failures, meta);
}

async function* readPart(
  context: StoreContext,
  files: PartFiles,
  meta: PartMeta,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void> {
  if (meta.size === 0) return;
  yield* new StripeReader(storedPart(files, meta), context.dataLatency).read({ start: 0, length: meta.size }, signal);
}

/** A part as a version of its own, with its shards on the drives that are online. */
export function storedPart(
  { set, version, slots, volume, path, dataDir }: PartFiles,
  { number, size, actualSize }: Pick<PartMeta, 'number' | 'size' | 'actualSize'>,
): StoredVersion {
  const own: ObjectVersion = { ...version, size, dataDir, parts: [{ number, size, actualSize }] };
  // Parts have no record in xl.meta: each drive holds the shard of its slot.
  const unrecorded = { meta: { versions: [], inline: new Map() }, record: undefined, recordedIndex: undefined };
  const shards = slots.flatMap((slot): DriveShard[] => {
    const [drive, index] = [set.drives[slot], indexOfSlot(version, slot)];
    if (drive?.state !== 'online' || index === undefined) return [];
    return [{ ...unrecorded, drive, slot, source: slot, index, own, inline: undefined }];
  });
  return { entry: encodeVersion(version, { shardIndex: 1 }), version: own, volume, path, shards };
}
