/** A part's shards are written like an object's, then moved into the upload's folder. */
import { StorageError } from '../../base/index.js';
import { writeQuorum, type LockHandle } from '../../cluster/index.js';
import { encodePartMeta, type PartMeta } from '../../format/index.js';
import type { BodyReader } from '../write/body-reader.js';
import { withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Outcome } from '../quorum.js';
import { ShardWriters } from '../write/shard-writers.js';
import { writeStripes } from '../write/stripe-writer.js';
import type { Body, JudgeBody, PartInfo } from '../types.js';
import { partInfo } from './part-metas.js';
import { uploadLock, type Upload } from './upload.js';

interface WritePartOptions {
  readonly judge: JudgeBody;
  readonly signal?: AbortSignal;
  /** Asked under the part's lock: false drops what was written. */
  readonly isWanted?: () => Promise<boolean>;
}

/** Writes a part and makes it one of the upload. Throws size-mismatch, upload-not-found, write-quorum, storage-full, and what the body and `judge` throw. */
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
  const writers = new ShardWriters(context.lanes, {
    bucket,
    key,
    drives: set.drives,
    quorum,
    transaction,
    dataDir,
    partNumber,
  });
  let isDone = false;
  try {
    const { size, digests } = await writeStripes(reader, body, erasure, writers);
    const verdict = options.judge(digests, size);
    await writers.close();
    const meta: PartMeta = {
      number: partNumber,
      etag: verdict.etag,
      size,
      actualSize: verdict.clientSize ?? size,
      modTimeNs: context.clock.nextModTimeNs(),
      checksums: verdict.partChecksums ?? new Map<string, string>(),
      ...(verdict.index !== undefined && { index: verdict.index }),
    };
    const commit = async (lock: LockHandle): Promise<void> => {
      await lock.check();
      if ((await options.isWanted?.()) === false) return;
      await commitPart(context, upload, transaction, writers, meta);
      isDone = true;
    };
    // Parts go in side by side; completing and aborting wait for them, and two of the same number for each other.
    await withLock(
      context,
      uploadLock(upload),
      () => withLock(context, `${uploadLock(upload)}/${partNumber}`, commit, options.signal),
      options.signal,
      'read',
    );
    return partInfo(meta);
  } finally {
    if (!isDone) await writers.abort();
  }
}

async function commitPart(
  context: StoreContext,
  upload: Upload,
  transaction: string,
  writers: ShardWriters,
  meta: PartMeta,
): Promise<void> {
  const { set, folder, version, ref, info } = upload;
  const bytes = encodePartMeta(meta);
  const { dataShards, parityShards } = version.erasure;
  const quorum = writeQuorum(dataShards, parityShards);
  const votes = set.drives.map((drive, slot): Promise<Outcome<void>> => {
    const failure = writers.failures[slot];
    if (failure !== undefined || drive === undefined) {
      if (drive !== undefined) void outcomeOf(drive.settle(transaction));
      return Promise.resolve({ ok: false, error: failure });
    }
    return new Promise((resolve) => {
      context.lanes.run(drive, `${folder}/${meta.number}`, async () => {
        resolve(await outcomeOf(drive.commitPart(transaction, folder, version.dataDir, meta.number, bytes)));
        await outcomeOf(drive.settle(transaction));
      });
    });
  });
  const late = new StorageError('drive-timeout', 'The drive was slower than the others');
  const outcomes = (await context.lanes.outcomes(set.drives, votes, quorum)).map(
    (outcome): Outcome<void> => outcome ?? { ok: false, error: late },
  );
  const gone = outcomes.filter(
    (outcome) => !outcome.ok && outcome.error instanceof StorageError && outcome.error.code === 'file-not-found',
  ).length;
  if (set.size - gone < quorum) {
    throw new StorageError(
      'upload-not-found',
      `The upload of ${ref.key} was completed or aborted while a part was being uploaded`,
      { ...ref, uploadId: info.uploadId },
    );
  }
  requireWriteQuorum(outcomes, quorum, `Writing part ${meta.number} of ${ref.key}`, ref);
}
