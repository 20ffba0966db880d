/**
 * `.minio.sys/mts/conversion.json` on the target drives records which source was fully converted, and when. A later run
 * with that source copies nothing, because it would bring back what users have since deleted on the target. The source
 * is identified by a fingerprint, a hash of the listing of all its versions.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Drive } from '../../../engine/drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';

const PATH = 'mts/conversion.json';

/** When the source with this fingerprint was fully converted; undefined if it never was. */
export async function completionOf(drives: readonly Drive[], fingerprint: string): Promise<Date | undefined> {
  for (const drive of drives) {
    const bytes = await drive.readFile(SYSTEM_VOLUME, PATH).catch(() => undefined);
    const completed = bytes && completedIn(bytes, fingerprint);
    if (completed !== undefined) return completed;
  }
  return undefined;
}

/**
 * Like `completionOf`, but reads the marker file directly. This is for a dry run, because opening the drives could
 * write to them.
 * @param paths the drive directories
 */
export async function completionAt(paths: readonly string[], fingerprint: string): Promise<Date | undefined> {
  for (const path of paths) {
    const bytes = await readFile(join(path, SYSTEM_VOLUME, PATH)).catch(() => undefined);
    const completed = bytes && completedIn(bytes, fingerprint);
    if (completed !== undefined) return completed;
  }
  return undefined;
}

/** Writes the marker file to every drive. Failures are ignored, because a marker on one drive is enough. */
export async function noteCompletion(drives: readonly Drive[], fingerprint: string, completed: Date): Promise<void> {
  const bytes = Buffer.from(JSON.stringify({ version: 1, source: fingerprint, completed: completed.toISOString() }));
  await Promise.allSettled(drives.map((drive) => drive.writeFile(SYSTEM_VOLUME, PATH, bytes)));
}

/**
 * The completion time in a marker file. Undefined if the marker is for another source or is corrupted, so that the
 * conversion runs and compares every version again.
 */
function completedIn(bytes: Uint8Array, fingerprint: string): Date | undefined {
  try {
    const { source, completed } = JSON.parse(Buffer.from(bytes).toString()) as {
      readonly source?: unknown;
      readonly completed?: unknown;
    };
    const date = new Date(String(completed));
    return source === fingerprint && !Number.isNaN(date.getTime()) ? date : undefined;
  } catch {
    return undefined;
  }
}
