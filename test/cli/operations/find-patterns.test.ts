import { expect, test } from 'vitest';
import { makePathTest, type PathPatterns } from '../../../src/cli/operations/objects/find-patterns.js';

const NAMES = ['keep/', 'keep/1.tar', 'daily/a.TXT', 'daily/é[1]'];

test.each<[PathPatterns, string[]]>([
  ...['keep/*', 'm/bkt/keep/*', '*/keep/*', 'm/*/keep*'].map((ignore): [PathPatterns, string[]] => [
    { ignore },
    NAMES.slice(2),
  ]),
  ...['^daily/', '^m/bkt/daily/', '^(?!keep/)', '^(?!.*/keep/)', '^(?!m/bkt/keep)', '^m/bkt/(?!keep)'].map(
    (regex): [PathPatterns, string[]] => [{ regex }, NAMES.slice(2)],
  ),
  [{ path: 'm/bkt/*.tar' }, ['keep/1.tar']],
  [{ path: '*bkt*' }, []],
  [{ path: '*/keep/*' }, []],
  [{ regex: '(?i)\\.txt\\z' }, ['daily/a.TXT']],
  [{ regex: '/\\pL\\Q[1]\\E' }, ['daily/é[1]']],
  [{ name: '[0-9].*' }, ['keep/1.tar']],
  [{ name: 'é[1]' }, ['daily/é[1]']],
  [{ name: '?\\[1\\]' }, ['daily/é[1]']],
])(
  'the --name, --regex and --ignore patterns of find select the expected names, with or without the alias and bucket in the pattern: %j',
  (patterns, selected) => {
    const matches = makePathTest(patterns, { prefix: 'm/bkt/', anchor: 'm/bkt/', hasLeadingSlash: false });
    expect(NAMES.filter((name) => matches(`m/bkt/${name}`))).toEqual(selected);
  },
);
