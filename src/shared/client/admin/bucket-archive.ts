/** Archives with the settings of buckets: `BUCKET/policy.json` and so on. */
import { UsageError } from '../../base/index.js';
import { readZip, writeZip } from '../../encoding/index.js';

/**
 * Filters the archive to one bucket (all if `bucket` is empty), because MinIO imports everything. Throws if it is
 * invalid.
 */
export async function settingsOfBucket(archive: Buffer, bucket: string): Promise<Buffer> {
  const entries = await readZip(archive);
  if (bucket === '') return archive;
  const wanted = entries.filter(({ name }) => name.startsWith(`${bucket}/`));
  if (wanted.length > 0) return writeZip(wanted);
  const there = [...new Set(entries.map(({ name }) => name.replace(/\/.*/s, '')))];
  throw new UsageError(
    `The archive contains no metadata for bucket ${bucket}.`,
    `Buckets in the archive: ${there.join(', ') || 'none'}.`,
  );
}
