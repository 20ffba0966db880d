/** The variables that decide how drives are grouped into erasure sets, and which drives may be formatted. */
import { parseSize } from '../../../shared/base/index.js';
import type { PlanOptions } from '../../../engine/cluster/index.js';
import type { Environment } from '../../../shared/service/index.js';
import { isSwitchedOn } from './validate.js';

/** Throws a UsageError. */
export function driveOptions(environment: Environment): PlanOptions & { readonly setDriveCount: string | undefined } {
  return {
    setDriveCount: environment['MINIO_ERASURE_SET_DRIVE_COUNT'],
    allowRootDrive: isSwitchedOn(environment['MINIO_CI_CD']),
    rootThresholdBytes: rootThresholdBytes(environment),
  };
}

/** The size up to which a file system counts as the root drive; undefined if none is set. Throws a UsageError. */
function rootThresholdBytes(environment: Environment): number | undefined {
  for (const name of ['MINIO_ROOTDRIVE_THRESHOLD_SIZE', 'MINIO_ROOTDISK_THRESHOLD_SIZE']) {
    // MinIO accepts thousands separators.
    const text = (environment[name] ?? '').replaceAll(',', '').trim();
    if (text !== '') return parseSize(text, name);
  }
  return undefined;
}
