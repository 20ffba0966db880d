/** Changes the tags and the lock of a version in place. */
import { legalHoldDocument, retentionDocument, taggingDocument } from '../../bucket/index.js';
import { readText } from '../body.js';
import { md5Header } from '../s3.js';
import type { VersionDescription } from './description.js';
import type { RemoteVersion } from './remote-version.js';

/** Sets the given properties, and leaves the others. */
export async function updateVersion(
  version: RemoteVersion,
  { tags, lock }: { readonly tags?: string | undefined; readonly lock?: VersionDescription['lock'] },
): Promise<void> {
  const { s3, bucket, key, versionId, signal } = version;
  const put = async (resource: string, document: string): Promise<void> => {
    const body = Buffer.from(document);
    const request = { bucket, key, query: { [resource]: '', versionId }, body, headers: md5Header(body), signal };
    await readText((await s3.request({ method: 'PUT', ...request })).body);
  };
  if (tags !== undefined) await put('tagging', taggingDocument([...new URLSearchParams(tags)]));
  if (lock?.legalHold !== undefined) await put('legal-hold', legalHoldDocument(lock.legalHold));
  if (lock?.retention !== undefined) await put('retention', retentionDocument(lock.retention));
}
