/** Follows a heal on a server: yields its items as they arrive and returns its final status. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs, plural } from '../../../shared/base/index.js';
import {
  isS3Error,
  missedHealResults,
  type Admin,
  type HealResultItem,
  type HealSettings,
} from '../../../shared/client/index.js';

const POLL_MS = 1000;
/** Short, because a small heal has results almost immediately. */
const POLL_FIRST_MS = 50;
/**
 * MinIO reports a stopped heal as finished for up to a second and then forgets it, but keeps a finished one for
 * minutes. Polling once more after this time tells the two apart.
 */
const MINIO_FORGETS_MS = 1500;

const STOPPED = 'it was stopped on the server before it had checked everything; run it again';
const FORGOTTEN = 'it was stopped or replaced, or the server restarted, so it may be incomplete; run it again';

export interface HealRun {
  readonly path: string;
  readonly token: string;
  readonly items: AsyncGenerator<readonly HealResultItem[], HealEnd>;
}

export interface HealEnd {
  /** Why the heal or its report is incomplete; empty only if the heal has finished and no result was missed. */
  readonly detail: string;
}

/**
 * Starts a heal, or joins the one that is running on this path. `items` yields one batch per poll, even an empty one,
 * so that the caller sees that the heal is still running.
 */
export async function runHeal(
  admin: Admin,
  path: string,
  settings: HealSettings,
  options: { readonly force: boolean; readonly signal?: AbortSignal },
): Promise<HealRun> {
  await refuseUnknownSet(admin, settings, options.signal);
  const { clientToken: token } = await admin.startHeal(path, settings, options);
  return { path, token, items: follow(admin, { path, token, settings }, options.signal) };
}

/**
 * Refuses a pool or set that does not exist, for which a server would heal nothing and report success. The check is
 * skipped for a user who may heal but not list the sets.
 */
async function refuseUnknownSet(admin: Admin, { pool, set }: HealSettings, signal?: AbortSignal): Promise<void> {
  if (pool === undefined) return;
  const counts = (await admin.info(signal).catch(() => undefined))?.backend?.totalSets ?? [];
  if (counts.length === 0) return;
  const count = counts[pool];
  if (count === undefined) throw new Error(`Pool ${pool + 1} does not exist; the last is ${counts.length}`);
  if (set !== undefined && set >= count)
    throw new Error(`Erasure set ${set + 1} does not exist in pool ${pool + 1}; the last is ${count}`);
}

async function* follow(
  admin: Admin,
  { path, token, settings }: { readonly path: string; readonly token: string; readonly settings: HealSettings },
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly HealResultItem[], HealEnd> {
  const [bucket = ''] = path.split('/');
  const noBucket = { detail: `the bucket \`${bucket}\` does not exist` };
  /** Undefined if the server no longer knows this heal. */
  const poll = async () => {
    const status = await admin.pollHeal(path, token, signal).catch((error: unknown) => {
      if (isS3Error(error, 'XMinioHealNoSuchProcess', 'XMinioHealInvalidClientToken')) return undefined;
      throw error;
    });
    // MinIO reports an unknown heal as finished, with Go's zero time as its start.
    return status?.Summary === 'finished' && status.StartTime.startsWith('0001-') ? undefined : status;
  };
  let [received, missed] = [0, 0];
  for (let polls = 1; ; polls += 1) {
    await sleep(backoffMs(polls, { firstMs: POLL_FIRST_MS, maxMs: POLL_MS }), undefined, { signal });
    const status = await poll();
    if (status === undefined) return { detail: FORGOTTEN };
    const { Summary: summary, Detail: detail = '' } = status;
    if (!covers(status.Settings ?? {}, settings))
      return {
        detail:
          'a heal of this path with other options was already running; wait for it, or replace it with `mts admin heal --force`',
      };
    // The final response includes all items since the previous poll.
    const items = status.Items ?? [];
    if (bucket !== '' && items.some(isAbsentBucket)) return noBucket;
    received += items.length;
    missed = Math.max(missed, missedHealResults(status, received));
    yield items;
    if (summary === 'running' || summary === 'not started') continue;
    // In a dry run, this error is MinIO's only sign of a missing bucket.
    if (bucket !== '' && detail.includes('returned volume not found')) return noBucket;
    if (summary !== 'finished' || detail !== '') return { detail: detail || STOPPED };
    if (missed > 0)
      return {
        detail: `it ran to its end, but the report lacks ${plural(missed, 'result')} that went to another client or to a lost connection; run it again`,
      };
    if (admin.s3.product === 'mts') return { detail: '' };
    await sleep(MINIO_FORGETS_MS, undefined, { signal });
    return { detail: (await poll()) === undefined ? FORGOTTEN : '' };
  }
}

/** False if the heal that was already running does less than the requested one, for example because it is a dry run. */
function covers(running: Partial<HealSettings>, wanted: HealSettings): boolean {
  const isWithin = (key: 'pool' | 'set'): boolean => (running[key] ?? wanted[key]) === wanted[key];
  return (
    !(running.dryRun === true && !wanted.dryRun) &&
    !(running.recursive === false && wanted.recursive) &&
    !(running.remove === false && wanted.remove) &&
    (running.scanMode ?? 2) >= (wanted.scanMode === 2 ? 2 : 0) &&
    isWithin('pool') &&
    isWithin('set')
  );
}

/** True if the bucket does not exist. mts then reports it as skipped; MinIO only shows it as missing on every drive. */
function isAbsentBucket({ type, before, mts }: HealResultItem): boolean {
  const drives = before.drives ?? [];
  const isOnNoDrive = drives.length > 0 && drives.every(({ state }) => state === 'missing');
  return type === 'bucket' && (isOnNoDrive || mts?.outcome === 'skipped');
}
