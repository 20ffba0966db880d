// @module-tag soak
/** The seeded histories of test/server/sites/model.test.ts, with a real MinIO as the first site. */
import { it } from 'vitest';

import { runHistory } from '../support/models/sites/run.js';
import { isTimeUp, seeds } from '../support/models/sites/seeds.js';
import { scaled } from '../support/soak.js';
import { MINIO } from './servers.js';

it.for(seeds(scaled(1, 10)))(
  'mts sites end equal to MinIO, refuse disabled accounts, and lose no acknowledged change or version (seed %i)',
  { timeout: 900_000 },
  (seed, { skip }) => (isTimeUp() ? skip() : runHistory({ seed, minio: MINIO })),
);
