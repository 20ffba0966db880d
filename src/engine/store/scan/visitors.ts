/** Opens the visitors of all scan hooks for a bucket. */
import { errorMessage, type Log } from '../../../shared/base/index.js';
import type { BucketSettingsFile } from '../settings/bucket-settings.js';
import type { BucketScan, ScanHook, ScanVisitor } from './hooks.js';

/** A hook that cannot be opened is recorded as a failed item; the bucket is still checked and counted. */
export async function openVisitors(
  hooks: readonly ScanHook[],
  scan: Omit<BucketScan, 'settings'>,
  settings: Pick<BucketSettingsFile, 'read'>,
  log: Log,
): Promise<ScanVisitor[]> {
  const { bucket } = scan;
  const failed = (error: unknown): undefined => {
    const reason = errorMessage(error);
    log.warn('the scanner cannot apply the rules of a bucket; the next scan cycle retries', { bucket, reason });
    scan.fail({ bucket, key: '', reason });
  };
  const current = await settings.read(bucket).catch(failed);
  if (current === undefined) return [];
  const open = async (hook: ScanHook): Promise<ScanVisitor | undefined> => hook({ ...scan, settings: current });
  const visitors = await Promise.all(hooks.map((hook) => open(hook).catch(failed)));
  return visitors.filter((visitor) => visitor !== undefined);
}
