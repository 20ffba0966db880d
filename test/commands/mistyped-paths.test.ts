// @module-tag long
import { mkdirSync, readdirSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Harness } from '../support/clients/cp-harness.js';

/** The number of commands that run concurrently. Each command is a separate process. */
const PARALLEL = 4;

let h: Harness;
beforeAll(async () => {
  h = await Harness.start();
  await h.put('keep', 'precious');
  await h.put('site/keep', 'precious');
  h.file('site/x', 'x');
  mkdirSync(h.path('empty'));
});
afterAll(() => h[Symbol.asyncDispose]());

/** Each command that changes something, given what a script makes of an empty variable or a mistyped alias. */
const SLIPS = [
  ['rm', '-r', '--force', '--dangerous', 'loc//site'],
  ['rm', 'loc/bkt//keep'],
  ['rb', '--force', '--dangerous', 'loc//bkt'],
  ['mirror', '--overwrite', '--remove', '--dangerous', 'empty', 'loc//site'],
  ['mirror', '--overwrite', '--remove', 'empty', 'loc/'],
  ['mirror', '--overwrite', '--remove', 'loc/bkt//', 'loc/bkt'],
  ['mv', '-r', 'loc/bkt//', 'away/'],
  ['mv', 'loc/bkt/keep', ''],
  ['cp', '-r', 'site/', 'lco/bkt/'],
  ['put', 'site/x', 'loc/bkt//'],
  ['mb', 'loc/other', 'lco/other'],
  ['find', 'loc/bkt', '--name', '', '--exec', 'mts rm {}'],
  ['mirror', '--remove', '--exclude', '', 'site', 'loc/bkt'],
  ['ilm', 'rule', 'add', '--expire-days', '1', 'loc//bkt'],
  ['ilm', 'rule', 'add', '--expire-days', '1', '--prefix', '', 'loc/bkt'],
  ['ilm', 'rule', 'remove', '--all', '--force', 'loc//bkt'],
  ['version', 'enable', 'loc//bkt'],
  ['event', 'remove', '--force', 'loc//bkt'],
  ['event', 'remove', '--force', 'loc/bkt', ''],
  ['retention', 'clear', '-r', 'loc//bkt'],
  ['legalhold', 'clear', '-r', 'loc//bkt'],
  ['quota', 'set', '--size', '1', 'loc//bkt'],
];

it('changes nothing when a command is given a mistyped path', async () => {
  const runs = [...SLIPS];
  const wrong: string[] = [];
  const next = async (): Promise<void> => {
    for (let words = runs.pop(); words !== undefined; words = runs.pop()) {
      const { code, stdout, stderr } = await h.run(...words);
      const isRefused =
        code === 1 &&
        stdout === '' &&
        /empty path element|argument is empty|--\w+ is empty|neither an alias|site-wide|does not exist/.test(stderr);
      if (!isRefused) wrong.push(`${JSON.stringify(words)}: ${code} ${stdout}${stderr}`);
    }
  };
  await Promise.all(Array.from({ length: PARALLEL }, next));
  expect(wrong).toEqual([]);
  expect((await h.s3.listBuckets()).map(({ name }) => name)).toEqual(['bkt']);
  expect(await h.keys()).toEqual(['keep', 'site/keep']);
  expect(
    readdirSync(h.folder)
      .filter((name) => !name.startsWith('.'))
      .sort(),
  ).toEqual(['empty', 'site']);
});
