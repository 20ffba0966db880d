/**
 * Runs the shared backup tests of test/support/backups with MinIO as the target.
 * @module-tag exhaustive
 */
import { afterAll, beforeAll, describe } from 'vitest';

import { testCopyRoutes } from '../support/backups/copy-routes.js';
import { testHistories } from '../support/backups/histories.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, NO_MINIO_CONSOLE, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { MINIO } from './servers.js';

describe('copy routes', () => testCopyRoutes(MINIO));

describe('histories', () => {
  let folder: ReturnType<typeof temporaryFolder>;
  let server: ServerProcess;

  beforeAll(async () => {
    folder = temporaryFolder('histories');
    server = await ServerProcess.start([String(folder)], { ...NO_MINIO_CONSOLE, MINIO_CI_CD: '1' }, { program: MINIO });
  });
  afterAll(() => server.end().finally(() => folder[Symbol.dispose]()));

  testHistories(
    () => ({ url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY }),
    Number(process.env['MTS_TEST_SEED'] ?? 1),
  );
});
