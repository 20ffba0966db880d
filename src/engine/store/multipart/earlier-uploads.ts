/**
 * Keeps the multipart uploads of a deleted bucket from appearing in a new bucket of the same name. They could, because
 * uploads are stored outside the bucket's directory, under a hash of bucket and key.
 *
 * The old bucket's uploads are removed if their metadata names the bucket. Uploads that MinIO began do not name it. A
 * new bucket therefore stores the start time of the newest upload that names no bucket, and ignores all such uploads
 * that began at or before that time.
 */
import { nsToMs, type ObjectVersion } from '../../../shared/format/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { StoreContext } from '../context.js';
import type { Held } from '../../cluster/index.js';
import { documentsOf } from '../documents.js';

const boundaryDocument = storedDocument<{ readonly newestMs: number }>({
  name: 'record of earlier uploads',
  version: 1,
  schema: (v) => v.openFields({ newestMs: v.number() }),
});

const pathOf = (bucket: string): string => `buckets/${bucket}/mts-earlier-uploads.json`;

export function recordEarlierUploads(
  context: StoreContext,
  bucket: string,
  newestMs: number,
  lock: Held,
): Promise<void> {
  return documentsOf(context).write(pathOf(bucket), boundaryDocument.encode({ newestMs }), lock);
}

/**
 * True if an upload that records no bucket began before this bucket was created. Throws read-quorum, state-unreadable.
 */
export async function predatesBucket(context: StoreContext, bucket: string, upload: ObjectVersion): Promise<boolean> {
  const boundary = await documentsOf(context).load(pathOf(bucket), boundaryDocument);
  return boundary !== undefined && nsToMs(upload.modTimeNs) <= boundary.newestMs;
}
