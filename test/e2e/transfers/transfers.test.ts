// @module-tag long
// @module-tag system
/** Generated transfers under faults; see docs/internals/testing.md. Mounts and PID namespaces need root. */
import { afterAll, beforeAll, test, vi } from 'vitest';
import { scaled } from '../../support/soak.js';
import { describeCase, type Case } from '../../support/transfers/case.js';
import { caseOf, CI_SEEDS, ROUND_SIZE } from '../../support/transfers/design.js';
import { NETWORK_FAULTS } from '../../support/transfers/faults/network.js';
import { CONCURRENCY, Pool, report } from '../../support/transfers/pool.js';

vi.setConfig({ maxConcurrency: CONCURRENCY });

let pool: Pool;
beforeAll(async () => {
  pool = await Pool.start();
});
afterAll(() => pool.stop());

/** The copy keeps the source's SSE-KMS, so its ETag cannot reveal the corruption. */
const corruptedEncryptedUpload: Case = {
  ...caseOf(0),
  seed: -1,
  command: 'mv',
  route: 'relay',
  size: 'medium',
  layout: 'encrypted',
  isTls: true,
  isRemoving: false,
  flags: [],
  fault: NETWORK_FAULTS.find(({ name }) => name === 'an upload is corrupted')!,
};
/** The upload is the first request of the command, so no response has shown which software the server runs. */
const corruptedFirstUpload: Case = {
  ...corruptedEncryptedUpload,
  seed: -2,
  command: 'cp',
  route: 'upload',
  isRecursive: true,
  flags: ['--enc-kms', 'two/target--2=test'],
};
const generated = Array.from({ length: scaled(CI_SEEDS, 8 * ROUND_SIZE) }, (_, seed) => caseOf(seed));

for (const spec of [corruptedEncryptedUpload, corruptedFirstUpload, ...generated]) {
  test.concurrent(`a transfer under a fault loses and corrupts nothing, seed ${spec.seed}: ${describeCase(spec)}`, async ({
    expect,
  }) => {
    const result = await pool.run(spec);
    expect(result.problems, report(spec, result)).toEqual([]);
  });
}
