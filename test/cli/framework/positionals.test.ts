import { expect, it } from 'vitest';

import { argument, countsOf } from '../../../src/cli/framework/command/positionals.js';
import { readCommands } from '../../support/docs/commands.js';

it.each([
  [
    ['one', 'optional'],
    [1, 2],
  ],
  [
    ['one', 'list'],
    [2, Infinity],
  ],
  [
    ['one', 'optional', 'optional list'],
    [1, Infinity],
  ],
] as const)(
  'the minimum and maximum number of positional arguments follow from which are optional or lists: %j',
  (counts, limits) => {
    expect(countsOf(Object.fromEntries(counts.map((count, index) => [index, argument('', count)])))).toEqual(limits);
  },
);

it('every command declares its arguments in an unambiguous order', () => {
  for (const { id, args } of readCommands()) {
    const shape = Object.values(args).map(({ required, multiple }) => (required ? 'R' : 'O') + (multiple ? '+' : ''));
    // A command must declare at least one argument. Otherwise oclif would take the first argument for a subcommand.
    expect(shape.join(''), id).toMatch(/^(?=.)R*(O*\+?|\+R)$/);
  }
});
