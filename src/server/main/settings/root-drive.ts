/** MinIO's root drive threshold. */
import { parseSize } from '../../../shared/base/index.js';
import type { Environment } from './environment.js';

/** The size up to which a file system counts as the root drive; undefined if none is set. Throws a UsageError. */
export function rootThresholdBytes(environment: Environment): number | undefined {
  for (const name of ['MINIO_ROOTDRIVE_THRESHOLD_SIZE', 'MINIO_ROOTDISK_THRESHOLD_SIZE']) {
    // MinIO accepts thousands separators.
    const text = (environment[name] ?? '').replaceAll(',', '').trim();
    if (text !== '') return parseSize(text, name);
  }
  return undefined;
}
