/** Builds what the selected test files need. Bundles take ten times as long as modules, and most tests run none. */
import { existsSync, writeFileSync } from 'node:fs';
import type { TestProject } from 'vitest/node';
import bundles from '../../../bin/bundles.js';
import { ALL_STEPS, build } from '../../../packaging/steps.js';
import { runsProgram } from './source-scan.js';

/**
 * Adds the V8 code caches for the running Node.js, as an installation has them. Another version of Node.js may have
 * built the bundles.
 */
function addCodeCaches(): void {
  for (const name of bundles.CACHED) {
    const file = `dist/bundles/${name}.js${bundles.CACHE_SUFFIX}`;
    try {
      if (!existsSync(file)) writeFileSync(file, bundles.createCache(name), { flag: 'wx' });
    } catch (error) {
      // A parallel suite may have written the file meanwhile.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

export default function setup(project: TestProject): void {
  if (!project.isRootProject()) return;
  if (!project.vitest.state.getPaths().some(runsProgram)) return build(['kernels', 'console', 'modules']);
  build(ALL_STEPS);
  addCodeCaches();
}
