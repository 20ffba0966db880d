/** `--update`. As in rclone, the time of an object is that of its file if it was stored, and otherwise that of its upload. */
import { isErrno } from '../../../shared/base/index.js';
import { isS3Error, knownTime } from '../../../shared/client/index.js';
import type { CopyItem } from './copy-plan.js';
import { storedAttributes } from './file-attributes.js';
import { isLink, pathOf, type Location } from './location.js';
import { lstatOf, stat } from './quick-files.js';

interface Dated {
  readonly timeMs: number;
  readonly sizeBytes: number | undefined;
}

/** True if the target is newer than the source, or has the same time and size. */
export async function isTargetCurrent(item: CopyItem, signal: AbortSignal): Promise<boolean> {
  if (item.target.text.endsWith('/')) return false;
  const to = await dateOf(item.target, undefined, signal);
  const from = to && (await dateOf(item.source, item.versionId, signal));
  if (to === undefined || from === undefined) return false;
  return Math.abs(to.timeMs - from.timeMs) < 1 ? to.sizeBytes === item.sizeBytes : to.timeMs > from.timeMs;
}

async function dateOf(
  location: Location,
  versionId: string | undefined,
  signal: AbortSignal,
): Promise<Dated | undefined> {
  try {
    if (location.kind === 'local') {
      const stats = await (isLink(location) ? lstatOf : stat)(pathOf(location));
      return stats.isDirectory() ? undefined : { timeMs: Number(stats.mtimeNs) / 1e6, sizeBytes: Number(stats.size) };
    }
    const head = await location.s3.head(location.bucket, location.key, { versionId, signal });
    return { timeMs: storedAttributes(head.headers)?.mtimeMs ?? knownTime(head).getTime(), sizeBytes: head.sizeBytes };
  } catch (error) {
    // HEAD returns 405 for a delete marker.
    if (isS3Error(error) ? [404, 405].includes(error.status) : isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
}
