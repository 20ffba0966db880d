/** Requests the restore of objects from their remote tiers, and waits until each restore has finished. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../../shared/base/index.js';
import { isS3Error, md5Header } from '../../../shared/client/index.js';
import type { RemoteLocation } from '../transfer/location.js';

/**
 * At most this many requested restores are left pending. Beyond that, the oldest must finish before the next request.
 */
const OUTSTANDING_MAX = 1000;
const POLLING = { firstMs: 100, maxMs: 5000 };

type Version = RemoteLocation & { readonly versionId: string | undefined };

interface RestoreOptions {
  readonly days: number;
  /** If true, an object that is not on a remote tier is skipped instead of being reported as a failure. */
  readonly skipsLocal: boolean;
  readonly signal: AbortSignal;
  readonly onFailure: (version: Version, error: unknown) => void;
}

/** Passes the failure of a single restore to `onFailure`. Only an error of the listing, `versions`, is thrown. */
export async function restoreObjects(
  versions: AsyncIterable<Version>,
  { days, skipsLocal, signal, onFailure }: RestoreOptions,
): Promise<{ readonly sent: number; readonly restored: number }> {
  const counts = { sent: 0, restored: 0 };
  const outstanding: Version[] = [];
  const waitFor = (version: Version): Promise<unknown> =>
    untilRestored(version, signal).then(
      () => counts.restored++,
      (error: unknown) => onFailure(version, error),
    );
  for await (const version of versions) {
    try {
      await requestRestore(version, days, signal);
    } catch (error) {
      if (!(skipsLocal && isS3Error(error, 'InvalidObjectState'))) onFailure(version, error);
      continue;
    }
    counts.sent++;
    outstanding.push(version);
    for (const oldest of outstanding.splice(0, outstanding.length - OUTSTANDING_MAX)) await waitFor(oldest);
  }
  for (const version of outstanding) await waitFor(version);
  return counts;
}

async function requestRestore(
  { s3, bucket, key, versionId }: Version,
  days: number,
  signal: AbortSignal,
): Promise<void> {
  const body = Buffer.from(
    `<RestoreRequest xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Days>${days}</Days></RestoreRequest>`,
  );
  try {
    const query = { restore: '', versionId };
    await s3.request({ method: 'POST', bucket, key, query, body, headers: md5Header(body), signal });
  } catch (error) {
    if (!isS3Error(error, 'RestoreAlreadyInProgress')) throw error;
  }
}

async function untilRestored({ s3, bucket, key, versionId }: Version, signal: AbortSignal): Promise<void> {
  for (let polls = 1; ; polls += 1) {
    const state = (await s3.head(bucket, key, { versionId, signal })).headers['x-amz-restore'];
    if (state === undefined) throw new Error("The restore failed or the object was replaced; see the server's log.");
    if (!/ongoing-request="?true/.test(String(state))) return;
    await sleep(backoffMs(polls, POLLING), undefined, { signal });
  }
}
