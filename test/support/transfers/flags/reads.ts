/** Checks that the commands that only read select the same names as those that change files. */
import { basename } from 'node:path';
import { expect } from 'vitest';
import { Bucket } from '../stores.js';
import type { Outcome, Trees } from './trees.js';

export async function checkReads(trees: Trees): Promise<void> {
  const { source, target, filter, random } = trees;
  const state = await trees.state();
  const present = [...filter.selected].filter((name) => `data/${name}` in state).sort();
  const data = source.argument(random.pick(['data', 'data/']));
  const run = (...words: string[]): Promise<Outcome> => trees.run([...words, ...filter.flags]);
  const namesIn = ({ results }: Outcome): string[] =>
    results
      .map(({ key, first, second }) => String(key ?? (first || second)).replace(/^.*\/(?:data|copy)\//, ''))
      .sort();

  expect(namesIn(await run('ls', '--json', '-r', data))).toEqual(present);
  expect(namesIn(await run('find', '--json', data)).filter((name) => trees.names.includes(name))).toEqual(present);
  const size = present.reduce((sum, name) => sum + parseInt(state[`data/${name}`]!), 0);
  expect((await run('du', '--json', data)).results).toMatchObject([{ objects: present.length, size }]);
  const drawn = String((await run('tree', '-f', data)).cli.stdout).match(/(?<=─ ).*/g) ?? [];
  const files = new Set(trees.names.map((name) => basename(name)));
  expect(drawn.filter((name) => files.has(name)).sort()).toEqual(present.map((name) => basename(name)).sort());
  if (source instanceof Bucket)
    expect(namesIn(await run('tag', 'remove', '--json', '-r', '--dry-run', data))).toEqual(present);

  const diff = await run('diff', '--json', random.pick(['--exit-code', '--download']), data, target.argument('copy'));
  const different = [...filter.selected].filter((name) => state[`data/${name}`] !== state[`copy/${name}`]).sort();
  expect([diff.status, namesIn(diff)]).toEqual([1, different]);
}
