/** Copies one part of a multipart upload into an upload in another erasure set. */
import type { PartMeta } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { commitPart } from './commit-part.js';
import type { Upload } from './upload.js';
import { storedPart, type PartFiles } from '../read/stored-part.js';
import { StripeReader } from '../read/stripe-reader.js';
import { stagePart } from '../transfer/stage-part.js';
import type { Held } from '../../cluster/index.js';

/** The copy is verified before it becomes a part of `to`. Throws read-quorum, write-quorum, storage-full, aborted. */
export async function copyPart(
  context: StoreContext,
  files: PartFiles,
  meta: PartMeta,
  to: Upload,
  lock: Held,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { dataDir, erasure } = to.version;
  const transaction = context.random.uuid();
  const staging = { ref: to.ref, set: to.set, transaction, dataDir, erasure };
  const failures = await stagePart(context, staging, meta, readPart(context, files, meta, signal), signal);
  await commitPart(context, to, transaction, failures, meta, lock);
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
