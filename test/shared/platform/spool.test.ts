import { readdirSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Spool } from '../../../src/shared/platform/index.js';
import { temporaryFolder } from '../../support/folders.js';

it.each([
  ['', [['a', 'é'], ['c', 'd'], ['e']]],
  ['/missing', [['a', 'é', 'c', 'd', 'e']]],
])(
  'a spool (a list that overflows to a temporary file) keeps its items in order, and leaves no file in the temporary directory "%s"',
  (below, expected) => {
    using folder = temporaryFolder('spool');
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, `${String(folder)}${below}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    const spool = new Spool<string>(2);
    expect(spool.isEmpty).toBe(true);
    for (const item of 'aécde') spool.push(item);
    expect([[...spool.batches()], [...spool].join(''), spool.isEmpty]).toEqual([expected, 'aécde', false]);
    spool.close();
    expect(readdirSync(String(folder))).toEqual([]);
  },
);
