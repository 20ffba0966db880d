import { createTagsFilter } from '@vitest/runner/utils';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { maySelect } from './source-scan.js';

/** Tests of real processes, services, browsers and simulations. */
const SLOW = /\/test\/(e2e|simulation|deploy|cli\/doctor|server\/(sites|console|events))\//;

/** Starts the slowest files first, so that none runs alone at the end. Omits files that the tag filter excludes. */
export default class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { tagsFilter, tags } = this.ctx.config;
    const isSelected = tagsFilter?.length ? createTagsFilter(tagsFilter, tags) : () => true;
    const names = tags.map(({ name }) => name);
    const sorted = await super.sort(files.filter(({ moduleId }) => maySelect(moduleId, names, isSelected)));
    const isSlow = ({ moduleId }: TestSpecification): boolean => SLOW.test(moduleId);
    return [...sorted.filter(isSlow), ...sorted.filter((file) => !isSlow(file))];
  }
}
