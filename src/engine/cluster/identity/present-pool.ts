/** Checks that a pool which the operator declares lost with `--without-pool` is not in fact present. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { UsageError, withTimeout } from '../../../shared/base/index.js';
import {
  decodeFormatJson,
  isEntryOf,
  SYSTEM_VOLUME,
  type FormatJson,
  type PoolState,
} from '../../../shared/format/index.js';
import { isUrl, parseDriveUrl } from '../layout/drive-url.js';
import { drivesByPool } from '../layout/endpoints.js';
import type { GivenPool } from './known-pools.js';

/** Limits the wait for the pool's drives, because the mounts of a lost pool can hang. They then count as absent. */
const READ_LIMIT_MS = 3000;

/**
 * Throws a UsageError if more than half of the drives of each of the lost pool's erasure sets are found on this
 * machine, at the paths with which the pool was last started.
 */
export async function refusePresentPool(lost: PoolState, given: readonly GivenPool[]): Promise<void> {
  const { commandLine } = lost;
  const read = await withTimeout(formatsAt(commandLine), READ_LIMIT_MS, () => new Error('timed out')).catch(() => []);
  const formats = read.filter(
    ({ sets, deploymentId }) =>
      isEntryOf(lost, { commandLine, id: sets[0]?.[0] }) &&
      given.some(({ format }) => format?.deploymentId === deploymentId) &&
      !given.some(({ format }) => format?.sets[0]?.[0] === sets[0]?.[0]),
  );
  const sets = formats[0]?.sets ?? [];
  const countPresent = (ids: readonly string[]): number =>
    ids.filter((id) => formats.some(({ driveId }) => driveId === id)).length;
  if (sets.length === 0 || sets.some((set) => countPresent(set) * 2 <= set.length)) return;
  throw new UsageError(
    `the pool "${commandLine}" is not lost: ${countPresent(sets.flat())} of its ${sets.flat().length} drives are ` +
      'present, and --without-pool would give up their objects',
    'start with the pool and without this flag, then empty it with `mts admin decommission start`; to give up its ' +
      'objects anyway, unmount or rename its drives first',
  );
}

/** Reads one drive at a time, so that hung mounts block only one thread. */
async function formatsAt(commandLine: string): Promise<FormatJson[]> {
  const drives = drivesByPool(commandLine.includes('...') ? [commandLine] : commandLine.split(' ')).flat();
  const formats: FormatJson[] = [];
  for (const path of new Set(drives.map((drive) => (isUrl(drive) ? parseDriveUrl(drive).path : drive)))) {
    const format = await readFile(join(path, SYSTEM_VOLUME, 'format.json'))
      .then(decodeFormatJson)
      .catch(() => undefined);
    if (format !== undefined) formats.push(format);
  }
  return formats;
}
