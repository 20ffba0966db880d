/** Three mts sites under seeded joins, outages, clock skew and changes. test/beside-minio runs it with MinIO. */
import { it } from 'vitest';

import { scaled } from '../soak.js';
import { runHistory } from './model/run.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 40) }, (_, index) => FIRST_SEED + index);

it.each(SEEDS)(
  'loses nothing acknowledged, restores nothing deleted and weakens no protection (seed %i)',
  { tags: ['long'] },
  (seed) => runHistory({ seed, rounds: 3 }),
);
