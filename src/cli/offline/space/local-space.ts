/** `cluster space DRIVE...`: measures what uses the space on drives, without a server. Writes nothing. */
import { realpath } from 'node:fs/promises';
import { LocalDrive } from '../../../engine/drive/index.js';
import { countDrive } from '../../../engine/store/index.js';
import { mapParallel, UsageError } from '../../../shared/base/index.js';
import { spaceReport, type SpaceReport } from '../../../shared/space/index.js';
import { expandLocations, lookAt } from '../format/observation.js';

/** Limits the drives that are counted at once, because each takes a thread. */
const DRIVES_AT_ONCE = 8;

/** Throws a UsageError for a path that is not a drive with erasure coding. A drive that is named twice counts once. */
export async function localSpace(locations: readonly string[], signal: AbortSignal): Promise<SpaceReport> {
  const paths = new Set<string>();
  for (const location of expandLocations(locations)) {
    const { format, failure } = await lookAt(location);
    if (format === undefined)
      throw new UsageError(
        `\`${location}\` is neither an alias nor a drive: ${failure?.remark ?? 'it has no format.json'}.`,
        'Name one alias, or the directories that contain .minio.sys.',
      );
    if (format.generation.startsWith('fs'))
      throw new UsageError(`\`${location}\` stores objects as plain files.`, 'Use du to measure it.');
    paths.add(await realpath(location));
  }
  const beganMs = Date.now();
  const counts = await mapParallel([...paths], DRIVES_AT_ONCE, async (path) => {
    const drive = new LocalDrive(path, { isReadOnly: true });
    return countDrive(drive, signal).finally(() => drive.close());
  });
  return spaceReport(counts, beganMs, Date.now());
}
