/** Archives with the settings of buckets: `BUCKET/policy.json` and so on. */
import { errorMessage, forEachParallel, UsageError } from '../../base/index.js';
import { readZip, writeZip, type ZipEntry } from '../../encoding/index.js';
import { minioRelease, unknownLifecycleElement } from '../abilities.js';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import { responseBytes } from './response.js';

const CONCURRENT_READS = 16;
const bucketsIn = (entries: readonly ZipEntry[]): string[] => [
  ...new Set(entries.map(({ name }) => name.replace(/\/.*/s, ''))),
];

/**
 * Filters the archive to one bucket (all if `bucket` is empty), because MinIO imports every bucket in an archive.
 * Throws if the archive is invalid or lacks the bucket.
 */
export async function settingsOfBucket(archive: Buffer, bucket: string): Promise<Buffer> {
  const entries = await readZip(archive);
  if (bucket === '') return archive;
  const wanted = entries.filter(({ name }) => name.startsWith(`${bucket}/`));
  if (wanted.length > 0) return writeZip(wanted);
  throw new UsageError(
    `The archive contains no metadata for bucket ${bucket}.`,
    `Buckets in the archive: ${bucketsIn(entries).join(', ') || 'none'}.`,
  );
}

/**
 * Adds the bucket policies, which MinIO omitted from its export until August 2024. Throws if the archive is damaged or
 * a policy cannot be read.
 */
export async function withPolicies(s3: S3, archive: Buffer): Promise<Buffer> {
  const entries = await readZip(archive);
  if (entries.some(({ name }) => name.endsWith('/policy.json'))) return archive;
  const policies: ZipEntry[] = [];
  await forEachParallel(bucketsIn(entries), CONCURRENT_READS, async (bucket) => {
    try {
      const bytes = await responseBytes(await s3.request({ method: 'GET', bucket, query: { policy: '' } }));
      policies.push({ name: `${bucket}/policy.json`, bytes });
    } catch (cause) {
      if (isS3Error(cause, 'NoSuchBucketPolicy', 'NoSuchBucket')) return;
      throw new Error(
        `The server's export is incomplete without the policy of bucket ${bucket}, and reading it (which needs ` +
          `s3:GetBucketPolicy) failed: ${errorMessage(cause)}`,
        { cause },
      );
    }
  });
  return policies.length === 0 ? archive : writeZip([...entries, ...policies]);
}

/** Throws a UsageError for a lifecycle rule of which the server would ignore a part. */
export async function requireKnownRules(s3: S3, archive: Buffer): Promise<void> {
  let release: Promise<string | undefined> | undefined;
  for (const { name, bytes } of await readZip(archive)) {
    if (!name.endsWith('/lifecycle.xml')) continue;
    const unknown = await unknownLifecycleElement(Buffer.from(bytes).toString(), () => (release ??= minioRelease(s3)));
    if (unknown !== undefined)
      throw new UsageError(
        `Nothing was imported, because MinIO RELEASE.${await release} does not support ${unknown.element} in ${name}.`,
        `Upgrade MinIO to RELEASE.${unknown.since} or later, or remove that rule and export again.`,
      );
  }
}
