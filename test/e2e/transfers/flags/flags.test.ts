// @module-tag long
// @module-tag system
/** Generated trees, filters, dry runs and backups; see docs/internals/testing.md. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readRules } from '../../../../src/cli/operations/filter/read.js';
import { scaled } from '../../../support/soak.js';
import { Pool } from '../../../support/transfers/pool.js';
import { Random } from '../../../support/transfers/random.js';
import { checkChanges } from '../../../support/transfers/flags/changes.js';
import { checkReads } from '../../../support/transfers/flags/reads.js';
import { FILTER_KINDS, namesOf, plant, rulesOf, selectedByRclone } from '../../../support/transfers/flags/selection.js';
import { Trees, type FlagCase } from '../../../support/transfers/flags/trees.js';

/** The lengths of these lists and of FILTER_KINDS have no common factor, so 210 seeds have every combination. */
const COMMANDS = ['backup', 'cp', 'mirror', 'mv', 'rm', 'read'] as const;
const ROUTES = ['upload', 'download', 'local', 'server-copy', 'relay'] as const;

const FIRST = Number(process.env['MTS_TEST_SEED'] ?? 0);

let pool: Pool;
beforeAll(async () => {
  pool = await Pool.start();
});
afterAll(() => pool.stop());

for (let seed = FIRST; seed < FIRST + scaled(7, 420); seed++) {
  const turn = <T>(items: readonly T[]): T => items.at(seed % items.length)!;
  const spec: FlagCase = { seed, command: turn(COMMANDS), route: turn(ROUTES), filter: turn(FILTER_KINDS) };
  test(`filters, dry runs and backups match the model for seed ${seed}: ${spec.command}, ${spec.route}, ${spec.filter}`, async () => {
    expect.hasAssertions();
    await using trees = new Trees(spec, pool.directory(`flags-${seed}`));
    await trees.build(pool.ports);
    await (spec.command === 'read' ? checkReads(trees) : checkChanges(trees));
  });
}

test('random --filter rules select the same names as in rclone', { timeout: 900_000 }, async () => {
  const random = new Random(`rules ${FIRST}`);
  const names = namesOf(random, 300).sort();
  const root = plant(pool.directory('rules'), names);
  for (let count = 0; count < scaled(20, 600); count++) {
    const filter = rulesOf(random);
    const rules = await readRules({ filter });
    const expected = await selectedByRclone(
      root,
      filter.map((rule) => `--filter=${rule}`),
    );
    expect(
      names.filter((name) => rules.selects(name)),
      filter.join('\n'),
    ).toEqual(expected);
  }
});
