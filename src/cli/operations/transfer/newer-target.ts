/** `--update`. As in rclone, the time of an object is that of its file if it was stored, and otherwise that of its upload. */
import { isErrno, UsageError } from '../../../shared/base/index.js';
import { isS3Error, knownTime } from '../../../shared/client/index.js';
import type { TransferContext } from './context.js';
import { hasCopy } from './copy-item.js';
import type { CopyItem } from './copy-plan.js';
import { storedAttributes } from './file-attributes.js';
import { isLink, locationName, pathOf, type Location } from './location.js';
import { lstatOf, stat } from './quick-files.js';

interface Dated {
  /** The modification time of the content; undefined for an object that does not state it. */
  readonly statedMs: number | undefined;
  /** When the entry got that content, or its name. */
  readonly changedMs: number;
  /** When a file was created, or by this machine's clock when an object was uploaded. */
  readonly arrivedMs: number;
  readonly isObject: boolean;
  readonly sizeBytes: number | undefined;
}

/** A file may be saved again while its previous content is being uploaded. */
const UPLOAD_MARGIN_MS = 60_000;

const timeOf = ({ statedMs, changedMs }: Dated): number => statedMs ?? changedMs;

/** True if the target is newer than the source, or has the same time and size. Throws UsageError if that is unknown. */
export async function isTargetKept(item: CopyItem, context: TransferContext): Promise<boolean> {
  const { source, target, versionId, finding } = item;
  const { signal } = context;
  let to = target.text.endsWith('/') ? undefined : await dateOf(target, undefined, signal);
  let from = to && (await dateOf(source, versionId, signal));
  if (to === undefined || from === undefined) return false;
  // HEAD has whole seconds.
  if ([timeOf(from), from.changedMs].some((timeMs) => Math.abs(timeMs - timeOf(to as Dated)) < 1000)) {
    from = { ...from, changedMs: (versionId ? item.modifiedMs : await listedTime(source, signal)) ?? from.changedMs };
    to = { ...to, changedMs: (await listedTime(target, signal)) ?? to.changedMs };
  }
  const aheadMs = timeOf(to) - timeOf(from);
  if (Math.abs(aheadMs) < 1) return finding !== 'different' && to.sizeBytes === from.sizeBytes;
  const doubt = aheadMs < 0 ? doubtAboutCopy(from, to) : (doubtAboutUpload(from, to) ?? doubtAboutCopy(to, from));
  if (doubt === undefined) return aheadMs > 0;
  // Only an object can be looked up as a copy.
  const compared =
    target.kind === 'remote' ? item : versionId ? undefined : { ...item, source: target, target: source };
  if (finding === 'equal' || (finding === undefined && compared && (await hasCopy(compared, context)))) return true;
  throw new UsageError(
    `It is unknown whether \`${locationName(target)}\` is newer, so it is kept: ${doubt}.`,
    'Compare the two, and copy the right one without --update.',
  );
}

/** The target may be the upload of an older file, which a rename or an extraction has replaced since. */
const doubtAboutUpload = (from: Dated, to: Dated): string | undefined =>
  to.statedMs === undefined && to.changedMs < from.changedMs
    ? 'it has no modification time, and the source was replaced after its upload'
    : undefined;

/** A plain download has the time of its creation, so a file may be an earlier state of an object that appears older. */
function doubtAboutCopy(newer: Dated, older: Dated): string | undefined {
  const mayBeDownload = !newer.isObject && timeOf(older) < newer.arrivedMs && newer.arrivedMs <= timeOf(newer);
  return mayBeDownload && older.isObject && older.arrivedMs > timeOf(newer) + UPLOAD_MARGIN_MS
    ? 'the object was uploaded after the file was written, but states an earlier time, so the file may be an old download'
    : undefined;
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
      const [statedMs, changedMs] = [Number(stats.mtimeNs) / 1e6, Number(stats.ctimeNs) / 1e6];
      // Not every file system records the time of creation.
      const arrivedMs = Number(stats.birthtimeNs) / 1e6 || changedMs;
      return stats.isDirectory()
        ? undefined
        : { statedMs, changedMs, arrivedMs, isObject: false, sizeBytes: Number(stats.size) };
    }
    const head = await location.s3.head(location.bucket, location.key, { versionId, signal });
    const statedMs = storedAttributes(head.headers)?.mtimeMs;
    const [changedMs, skewMs] = [knownTime(head).getTime(), Date.parse(head.headers.date ?? '') - Date.now() || 0];
    return { statedMs, changedMs, arrivedMs: changedMs - skewMs, isObject: true, sizeBytes: head.sizeBytes };
  } catch (error) {
    // HEAD returns 405 for a delete marker.
    if (isS3Error(error) ? [404, 405].includes(error.status) : isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
}
