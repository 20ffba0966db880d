import { expect, it } from 'vitest';

import { partsOf, passedFiles } from './soak-parts.js';

it('the soak suite is split by directory into parts of at most 20 test files, and each file is in exactly one part', () => {
  const many = Array.from({ length: 41 }, (_, index) => `test/engine/store/pools/${index}.test.ts`);
  const files = ['test/e2e/a.test.ts', 'test/e2e/cluster/b.test.ts', 'test/e2e/z.test.ts', ...many];
  const parts = partsOf(files);
  expect(parts.map(({ name, files: own }) => `${name}: ${own.length}`)).toEqual([
    'test/e2e: 2',
    'test/e2e/cluster: 1',
    'test/engine/store (1 of 3): 14',
    'test/engine/store (2 of 3): 14',
    'test/engine/store (3 of 3): 13',
  ]);
  expect(parts.flatMap((part) => part.files).sort()).toEqual(files.toSorted());
});

it.each([
  ['all files of a successful run', ['passed', 'passed'], true, ['test/a.test.ts', 'test/b.test.ts']],
  ['the other files if one fails', ['failed', 'passed'], false, ['test/b.test.ts']],
  ['no file if the run fails outside its tests', ['passed', 'passed'], false, []],
  ['no file that did not run', ['passed'], true, ['test/a.test.ts']],
])(
  'a soak run records a file as passed only if it ran and passed, and no error occurred outside the tests: %s',
  (_, statuses, isSuccess, expected) => {
    const files = ['test/a.test.ts', 'test/b.test.ts'];
    const testResults = statuses.map((status, index) => ({ name: `/checkout/${files[index]}`, status }));
    expect(passedFiles({ name: 'test', files }, { testResults }, isSuccess)).toEqual(expected);
  },
);
