/**
 * `cluster events --local DRIVE...`: reads the cluster's event history from drives without a server. Writes nothing.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, isErrno, mapParallel, UsageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import {
  decodeSegment,
  HISTORY_DIRECTORY,
  parseSegmentName,
  respond,
  selectEntries,
  type Entry,
  type HistoryQuery,
  type HistoryResponse,
} from '../../../shared/history/index.js';
import { expandLocations, lookAt } from '../format/observation.js';
import { readIfThere } from '../read-file.js';

const DRIVES_AT_ONCE = 8;
/** The size limit for reading one history file. It is generous: a file normally has about 32 KiB. */
const FILE_SIZE_MAX = 8 * 1024 ** 2;

interface DriveHistory {
  readonly path: string;
  readonly entries: Entry[];
  readonly isDrive: boolean;
  /** Why entries may be missing. */
  readonly reason: string | undefined;
}

/** Throws a UsageError if none of the paths is a drive. Ellipses such as `/mnt/disk{1...4}` are expanded. */
export async function localHistory(locations: readonly string[], query: HistoryQuery): Promise<HistoryResponse> {
  const drives = await mapParallel(expandLocations(locations), DRIVES_AT_ONCE, readDrive);
  const [first] = drives;
  if (!drives.some(({ isDrive }) => isDrive))
    throw new UsageError(
      first === undefined ? 'No drive was named.' : `\`${first.path}\` is not a drive: ${first.reason}.`,
      'Name the directories that contain .minio.sys.',
    );
  // Several drives hold copies of an entry, and a copy may be outdated: it may lack the time at which a problem ended.
  // So filter only by kind here, and let `respond` filter by time after it has merged the copies.
  const entries = drives.flatMap((drive) => selectEntries(drive.entries, { kinds: query.kinds }, -Infinity));
  return {
    ...respond(entries, query, undefined),
    unreachable: drives.flatMap(({ path, reason }) => (reason === undefined ? [] : { node: path, reason })),
    nowMs: Date.now(),
  };
}

/** Reads the history files of one drive. It does not require format.json, because the history survives its loss. */
async function readDrive(path: string): Promise<DriveHistory> {
  const directory = join(path, SYSTEM_VOLUME, HISTORY_DIRECTORY);
  let reason: string | undefined;
  const failed = (error: unknown): undefined => void (reason ??= errorMessage(error));
  const names = await readdir(directory).catch((error: unknown) =>
    isErrno(error, 'ENOENT', 'ENOTDIR') ? undefined : failed(error),
  );
  if (names === undefined) {
    const { failure } = await lookAt(path);
    return { path, entries: [], isDrive: failure === undefined, reason: reason ?? failure?.remark };
  }
  const entries: Entry[] = [];
  for (const name of names) {
    const kind = parseSegmentName(name)?.kind;
    const bytes = kind && (await readIfThere(join(directory, name), FILE_SIZE_MAX).catch(failed));
    if (kind !== undefined && bytes !== undefined) entries.push(...decodeSegment(bytes, kind));
  }
  return { path, entries, isDrive: true, reason };
}
