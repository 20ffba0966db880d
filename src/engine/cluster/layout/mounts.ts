/**
 * Detects file systems that are mounted inside a drive's directory. A drive must be a single file system, because files
 * cannot be renamed from one file system to another.
 */
import { readFile } from 'node:fs/promises';

import { rethrowShortage, UsageError } from '../../../shared/base/index.js';

/** Throws a UsageError if anything is mounted inside a drive. `mounts` is the text of /proc/self/mounts. */
export function checkSubmounts(mounts: string, drives: readonly string[]): void {
  const points = mounts.split('\n').flatMap((line) => {
    const point = line.split(' ')[1];
    return point === undefined ? [] : [unescapeOctal(point)];
  });
  for (const drive of drives) {
    const inside = [...new Set(points.filter((point) => point.startsWith(`${drive}/`)))];
    if (inside.length === 0) continue;
    throw new UsageError(
      `another file system is mounted inside drive ${drive}, at ${inside.join(', ')}`,
      'unmount it, or specify drives that are each on a single file system',
    );
  }
}

/** Spaces and similar characters are escaped in octal, as in \040. */
function unescapeOctal(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));
}

/** The Linux mount table; empty if it is unavailable. */
export async function mountTable(): Promise<string> {
  return readFile('/proc/self/mounts', 'utf8').catch((error: unknown) => rethrowShortage(error) ?? '');
}
