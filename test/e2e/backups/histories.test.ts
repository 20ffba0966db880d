/** @module-tag long */
import { afterAll, beforeAll } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { testHistories } from '../../support/backups/histories.js';
import { scaled } from '../../support/soak.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);

let server: RunningServer;

beforeAll(async () => void (server = await startServer({ drives: 1 })));
afterAll(() => server.close());

for (let index = 0; index < scaled(FIRST_SEED === 1 ? 1 : 5, 20); index++)
  testHistories(() => server, FIRST_SEED + index);
