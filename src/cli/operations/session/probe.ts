/** Verifies credentials before they are stored. */
import { isS3Error, type Alias } from '../../../shared/client/index.js';
import type { Session } from './session.js';

/**
 * Requests the location of a nonexistent bucket: NoSuchBucket is returned only if the signature was accepted.
 * @returns the alias with the first signature version that works. Throws the first version's error if none does.
 */
export async function probeAlias(session: Session, alias: Alias, versions: readonly Alias['api'][]): Promise<Alias> {
  const bucket = `probe-bsign-${Math.random().toString(36).slice(2, 14)}`;
  const failures: unknown[] = [];
  for (const api of versions) {
    const candidate = { ...alias, api };
    const s3 = session.s3Of(candidate);
    try {
      await s3.locationOf(bucket);
      return candidate;
    } catch (error) {
      if (
        isS3Error(error) &&
        (error.code === 'NoSuchBucket' || (error.code === 'AccessDenied' && s3.credentials.accessKey === ''))
      )
        return candidate;
      // Credentials without access to this bucket are still valid; a bad signature has its own error codes.
      if (isS3Error(error, 'AccessDenied') && api === 's3v4') return candidate;
      if (!isS3Error(error)) throw error;
      failures.push(error);
    }
  }
  throw failures[0];
}
