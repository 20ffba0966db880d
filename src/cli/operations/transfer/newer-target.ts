/**
 * Compares the modification times of a source and its target, for `--update`. As in rclone, the time of an object is
 * the file modification time in its metadata, if it has one, and otherwise the time of its upload.
 */
import { knownTime } from '../../../shared/client/index.js';
import type { CopyItem } from './copy-plan.js';
import { storedAttributes } from './file-attributes.js';
import { isAbsence, isLink, pathOf, type Location } from './location.js';
import { lstatOf, stat } from './quick-files.js';

interface Dated {
  readonly timeMs: number;
  /** True for an upload time, which HEAD reports only in whole seconds. */
  readonly isRounded: boolean;
  readonly sizeBytes: number | undefined;
}

/** How the target's modification time compares with the source's. `same` also requires the same size. */
export async function ageOfTarget(item: CopyItem, signal: AbortSignal): Promise<'newer' | 'same' | 'outdated'> {
  const { source, target, versionId } = item;
  const to = target.text.endsWith('/') ? undefined : await dateOf(target, undefined, signal);
  const from = to && (await dateOf(source, versionId, signal));
  if (to === undefined || from === undefined) return 'outdated';
  let [fromMs, toMs] = [from.timeMs, to.timeMs];
  if (Math.abs(toMs - fromMs) < 1000) {
    if (from.isRounded) fromMs = (versionId ? item.modifiedMs : await listedTime(source, signal)) ?? fromMs;
    if (to.isRounded) toMs = (await listedTime(target, signal)) ?? toMs;
  }
  if (toMs - fromMs >= 1) return 'newer';
  return fromMs - toMs < 1 && to.sizeBytes === from.sizeBytes ? 'same' : 'outdated';
}

async function listedTime(location: Location, signal: AbortSignal): Promise<number | undefined> {
  if (location.kind === 'local') return undefined;
  const { s3, bucket, key } = location;
  const page = await s3.listObjects(bucket, { prefix: key, maxKeys: 1, signal }).catch(() => undefined);
  return page?.entries.find((entry) => entry.key === key)?.modifiedAt.getTime();
}

async function dateOf(
  location: Location,
  versionId: string | undefined,
  signal: AbortSignal,
): Promise<Dated | undefined> {
  try {
    if (location.kind === 'local') {
      const stats = await (isLink(location) ? lstatOf : stat)(pathOf(location));
      if (stats.isDirectory()) return undefined;
      return { timeMs: Number(stats.mtimeNs) / 1e6, isRounded: false, sizeBytes: Number(stats.size) };
    }
    const head = await location.s3.head(location.bucket, location.key, { versionId, signal });
    const storedMs = storedAttributes(head.headers)?.mtimeMs;
    return {
      timeMs: storedMs ?? knownTime(head).getTime(),
      isRounded: storedMs === undefined,
      sizeBytes: head.sizeBytes,
    };
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw error;
  }
}
