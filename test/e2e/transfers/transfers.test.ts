// @module-tag long
// @module-tag system
/** Generated transfers under faults; see docs/internals/testing.md. Mounts and PID namespaces need root. */
import { afterAll, beforeAll, test, vi } from 'vitest';
import { scaled } from '../../support/soak.js';
import { describeCase } from '../../support/transfers/case.js';
import { caseOf, CI_SEEDS, ROUND_SIZE } from '../../support/transfers/design.js';
import { CONCURRENCY, Pool, report } from '../../support/transfers/pool.js';

vi.setConfig({ maxConcurrency: CONCURRENCY });

let pool: Pool;
beforeAll(async () => {
  pool = await Pool.start();
});
afterAll(() => pool.stop());

for (let seed = 0; seed < scaled(CI_SEEDS, 8 * ROUND_SIZE); seed++) {
  const spec = caseOf(seed);
  test.concurrent(`a transfer under a fault loses and corrupts nothing, seed ${seed}: ${describeCase(spec)}`, async ({
    expect,
  }) => {
    const result = await pool.run(spec);
    expect(result.problems, report(spec, result)).toEqual([]);
  });
}
