/** The real build of the release from which clusters and sites upgrade without an outage. */
import { join } from 'node:path';

import { execute, ROOT } from './artifacts.js';

export const PRECEDING = { version: '0.6.0', commit: 'f75e3f6b' };

/**
 * Builds that commit with its own dependencies in an empty directory, and returns the path of its program. It needs the
 * npm registry and the Git history, which a shallow clone lacks.
 */
export async function buildPrecedingRelease(folder: string): Promise<string> {
  await execute('git', ['archive', '--output', join(folder, 'source.tar'), PRECEDING.commit], ROOT);
  await execute('tar', ['-xf', 'source.tar'], folder);
  await execute('npm', ['ci', '--ignore-scripts', '--no-audit', '--prefer-offline'], folder);
  await execute('npm', ['run', 'build:package'], folder);
  return join(folder, 'bin/run.js');
}
