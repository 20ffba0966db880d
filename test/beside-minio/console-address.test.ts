import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { startServer } from '../../src/server/main/index.js';
import { temporaryFolder } from '../support/folders.js';

it('mc reaches the S3 API on the address that also serves the console', async () => {
  using home = temporaryFolder('mc');
  await using server = await startServer();
  const env = {
    HOME: home.toString(),
    MC_HOST_srv: server.url.replace('//', `//${server.accessKey}:${server.secretKey}@`),
  };
  const mc = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', args, { env: { ...process.env, ...env } })).stdout;
  await mc('mb', 'srv/papers');
  expect(await mc('ls', 'srv')).toContain('papers/');
});
