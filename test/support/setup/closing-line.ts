import { createTagsFilter } from '@vitest/runner/utils';
import type { Reporter, TestModule, Vitest } from 'vitest/node';

/**
 * Ends a run with one plain line, `N passed, N failed, N skipped`. Tests that the tag filter excludes are not counted.
 * With MTS_TEST_NO_SKIPS set, as in CI, a skipped test fails the run.
 */
export default class ClosingLine implements Reporter {
  #isSelected: (tags: string[]) => boolean = () => true;

  onInit({ config }: Vitest): void {
    if (config.tagsFilter) this.#isSelected = createTagsFilter(config.tagsFilter, config.tags);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    let passed = 0;
    let failed = 0;
    const skipped: string[] = [];
    for (const module of modules) {
      if (module.state() === 'failed' && [...module.children.allTests()].length === 0) failed++;
      for (const test of module.children.allTests()) {
        const { state } = test.result();
        if (state === 'passed') passed++;
        else if (state === 'failed') failed++;
        else if (this.#isSelected(test.tags)) skipped.push(`${module.relativeModuleId} > ${test.fullName}`);
      }
    }
    if (process.env['MTS_TEST_NO_SKIPS'] !== undefined && skipped.length > 0) {
      console.log(`These tests must not be skipped:\n${skipped.join('\n')}`);
      process.exitCode = 1;
    }
    console.log(`${passed} passed, ${failed} failed, ${skipped.length} skipped`);
  }
}
