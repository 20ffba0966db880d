/** Changes the tags and the lock of a version in place. */
import type { VersionLock } from '../../bucket/index.js';
import { readText } from '../body.js';
import { md5Header } from '../s3.js';
import { activeLock, type VersionDescription } from './description.js';
import type { RemoteVersion } from './remote-version.js';

/** What `current` needs in order to protect as much as `wanted`; undefined if it does. No lock is ever weakened. */
export function missingLock(
  wanted: VersionLock | undefined,
  current: VersionLock | undefined,
  nowMs = Date.now(),
): VersionLock | undefined {
  const [{ retention, legalHold } = {}, { retention: held, legalHold: hold } = {}] = [
    activeLock(wanted, nowMs),
    activeLock(current, nowMs),
  ];
  const lock = hold === undefined ? { legalHold } : {};
  if (retention === undefined) return activeLock(lock);
  const mode = held?.mode === 'COMPLIANCE' ? held.mode : retention.mode;
  const untilMs = Math.max(retention.untilMs, held?.untilMs ?? 0);
  // Some servers report the date in seconds.
  return held?.mode !== mode || untilMs - held.untilMs >= 1000
    ? { ...lock, retention: { mode, untilMs } }
    : activeLock(lock);
}

/** Sets the given properties, and leaves the others. */
export async function updateVersion(
  version: RemoteVersion,
  { tags, lock }: { readonly tags?: string | undefined; readonly lock?: VersionDescription['lock'] },
): Promise<void> {
  const { legalHoldDocument, retentionDocument, taggingDocument } = await import('../../bucket/index.js');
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
