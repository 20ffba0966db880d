/** Builds the release once for all release tests. MTS_RELEASE names a directory with the files of one to test instead. */
import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';

import { ALL_STEPS, build } from '../../packaging/steps.js';
import { temporaryFolder } from '../support/folders.js';
import { execute, NODE, NODE_EXE, ROOT, wineEnvironment } from '../support/release/artifacts.js';

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  build(ALL_STEPS);
  await execute('bash', ['test/release/install-tools.sh'], ROOT);
  const folder = temporaryFolder('artifacts');
  const given = process.env['MTS_RELEASE'];
  const release = resolve(given ?? join(String(folder), 'release'));
  const winePrefix = join(String(folder), 'wine');
  const wine = wineEnvironment(winePrefix);
  const tearDown = async (): Promise<void> => {
    await execute('wineserver', ['--wait'], ROOT, wine).finally(() => folder[Symbol.dispose]());
  };
  try {
    await execute('wine', ['winecfg', '-v', 'win10'], ROOT, wine);
    if (given === undefined) {
      const args = ['--import', 'tsx', 'packaging/release.ts', '--windows', NODE_EXE, release];
      const { stderr } = await execute(NODE, args, ROOT, wine);
      // conda-forge's package of node.exe has no licence file, and Wine needs an older version than the release's.
      const warnings = stderr.replace(/^.*(?:LICENSE is missing|mts-windows-x64 contains Node\.js).*\n/gm, '');
      if (warnings !== '') throw new Error(`The release was built with warnings:\n${warnings}`);
    }
  } catch (error) {
    await tearDown();
    throw error;
  }
  project.provide('release', release);
  project.provide('winePrefix', winePrefix);
  return tearDown;
}
