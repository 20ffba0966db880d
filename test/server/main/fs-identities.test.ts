import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { startServer } from '../../../src/server/main/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { unpackFixture } from '../../support/fixtures/fixture.js';

it('existing users of a drive without erasure coding can authenticate', async () => {
  using folder = temporaryFolder('fs-identities');
  const { drives } = unpackFixture('2020-fs', folder.toString());
  const documents = {
    'users/alice/identity.json': { version: 1, credentials: { secretKey: 'alice-secret', status: 'enabled' } },
    'policydb/users/alice.json': { version: 1, policy: 'readwrite' },
  };
  for (const [path, document] of Object.entries(documents)) {
    const file = join(drives[0]!, '.minio.sys/config/iam', path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, JSON.stringify(document));
  }
  await using server = await startServer({ drives });
  const client = new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: 'alice', secretAccessKey: 'alice-secret' },
  });
  expect((await client.send(new ListBucketsCommand())).Buckets).toHaveLength(2);
  client.destroy();
});
