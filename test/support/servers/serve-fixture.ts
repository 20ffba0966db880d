/**
 * Starts a server on the drives of a fixture. It runs in the test's process if possible, because many tests need a
 * server each.
 */
import type { S3Client } from '@aws-sdk/client-s3';
import { startServer } from '../../../src/server/main/index.js';
import type { Fixture } from '../fixtures/fixture.js';
import { clientOf } from '../fixtures/served.js';
import { ServerProcess } from './server-process.js';

export async function serve(
  { manifest, layout }: Pick<Fixture, 'manifest' | 'layout'>,
  { readOnly = false } = {},
): Promise<{ readonly s3: S3Client } & AsyncDisposable> {
  const { accessKey, secretKey } = manifest.credentials;
  // KMS keys and erasure set sizes are set by environment variables, so such fixtures need a process of their own.
  const server =
    Object.keys(manifest.env).length === 0
      ? await startServer({ drives: layout, accessKey, secretKey, readOnly })
      : await ServerProcess.start([...(readOnly ? ['--read-only'] : []), ...layout], {
          MINIO_ROOT_USER: accessKey,
          MINIO_ROOT_PASSWORD: secretKey,
          ...manifest.env,
        });
  const s3 = clientOf(server.url, { manifest });
  return {
    s3,
    async [Symbol.asyncDispose]() {
      s3.destroy();
      await server[Symbol.asyncDispose]();
    },
  };
}
