/** Builds what the selected test files need. Bundles take ten times as long as modules, and most tests run none. */
import type { TestProject } from 'vitest/node';
import { ALL_STEPS, build } from '../../../packaging/steps.js';
import { runsProgram } from './source-scan.js';

export default function setup(project: TestProject): void {
  if (!project.isRootProject()) return;
  build(project.vitest.state.getPaths().some(runsProgram) ? ALL_STEPS : ['kernels', 'console', 'modules']);
}
