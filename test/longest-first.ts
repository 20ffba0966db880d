import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Starts what takes the longest, tests of real processes and simulations, before all others: no run ends with one of them on its own. */
export default class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isLong = ({ moduleId }: TestSpecification): boolean => /\/test\/(e2e|simulation)\//.test(moduleId);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}
