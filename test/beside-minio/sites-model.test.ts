// @module-tag soak
/** The seeded histories of test/server/sites/model.test.ts, with a real MinIO as the first of the three sites. */
import { it } from 'vitest';

import { runHistory } from '../support/models/sites/run.js';
import { IS_SOAK, scaled } from '../support/soak.js';
import { MINIO } from './servers.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 10) }, (_, index) => FIRST_SEED + index);

it.each(SEEDS)(
  'two mts sites and MinIO lose nothing, restore nothing deleted and weaken no protection (seed %i)',
  { timeout: 600_000 },
  (seed) => runHistory({ seed, minio: MINIO, ...(!IS_SOAK && { events: ['add'] }) }),
);

it("MinIO's versions of a deleted bucket do not reach only one site's new bucket", { tags: ['soak'] }, () =>
  runHistory({ seed: 5110289, minio: MINIO, events: ['add'] }),
);
