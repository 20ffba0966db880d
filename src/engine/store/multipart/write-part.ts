/** A part's shards are written like an object's, then moved into the upload's directory. */
import { writeQuorum, type Held } from '../../cluster/index.js';
import type { PartMeta } from '../../../shared/format/index.js';
import type { BodyReader } from '../encode/body-reader.js';
import { withLock, type StoreContext } from '../context.js';
import { copyPart } from './copy-part.js';
import { stagedLocation } from '../transfer/stage-part.js';
import { chargeUpload, stripedNeeds } from '../encode/upload-charge.js';
import { ShardWriters } from '../encode/shard-writers.js';
import { writeStripes } from '../encode/stripe-writer.js';
import type { Body, FinalizeBody, PartInfo } from '../types.js';
import { commitPart } from './commit-part.js';
import { partInfo } from './part-metas.js';
import { movedUpload, uploadLock, type Upload } from './upload.js';

interface WritePartOptions {
  readonly finalize: FinalizeBody;
  readonly signal?: AbortSignal;
  /**
   * Called under the part's lock, just before the part is added to the upload. If it returns false, the part is
   * discarded.
   */
  readonly isWanted?: () => Promise<boolean>;
}

/**
 * Writes a part and adds it to the upload. Throws size-mismatch, upload-not-found, write-quorum, storage-full, and
 * errors of the body and `finalize`.
 */
export async function writePart(
  context: StoreContext,
  upload: Upload,
  partNumber: number,
  reader: BodyReader,
  body: Body,
  options: WritePartOptions,
): Promise<PartInfo> {
  const { set, version, ref } = upload;
  const { bucket, key } = ref;
  const { erasure, dataDir } = version;
  const transaction = context.random.uuid();
  const quorum = writeQuorum(erasure.dataShards, erasure.parityShards);
  const release = await chargeUpload(stripedNeeds(set.drives.length, body.size), ref, options.signal);
  const writers = new ShardWriters(context.driveQueues, {
    bucket,
    key,
    drives: set.drives,
    quorum,
    transaction,
    dataDir,
    partNumber,
  });
  context.uploads.add(writers, set);
  let isDone = false;
  try {
    const target = { set, layout: erasure, writers };
    const { size, digests } = await writeStripes(reader, body, target);
    const bodyMetadata = options.finalize(digests, size);
    await writers.close();
    const meta: PartMeta = {
      number: partNumber,
      etag: bodyMetadata.etag,
      size,
      actualSize: bodyMetadata.clientSize ?? size,
      modTimeNs: context.clock.nextModTimeNs(),
      checksums: bodyMetadata.partChecksums ?? new Map<string, string>(),
      ...(bodyMetadata.index !== undefined && { index: bodyMetadata.index }),
    };
    const commit = async (lock: Held): Promise<void> => {
      if ((await options.isWanted?.()) === false) return;
      const moved = await movedUpload(context, upload);
      if (moved === undefined) {
        await commitPart(context, upload, transaction, writers.failures, meta, lock);
        isDone = true;
        return;
      }
      const slots = writers.failures.flatMap((failure, slot) => (failure === undefined ? [slot] : []));
      const files = { ...stagedLocation({ transaction, dataDir }), set, version, slots };
      await copyPart(context, files, meta, moved, lock, options.signal);
    };
    // Parts commit concurrently. Complete and abort wait for them, and parts with the same number are serialized.
    await withLock(
      context,
      uploadLock(upload),
      () => withLock(context, `${uploadLock(upload)}/${partNumber}`, commit, options.signal),
      options.signal,
      'read',
    );
    return partInfo(meta);
  } finally {
    context.uploads.delete(writers);
    if (!isDone) await writers.abort();
    release();
  }
}
