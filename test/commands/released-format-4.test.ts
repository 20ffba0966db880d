/**
 * Data that commit 10153e1d wrote opens intact, although its in-place metadata updates have no revision numbers. Of the
 * six drives in `released-format-4.tar.gz`, d1 and d2 missed a legal hold, a retention, a tag and the deletion of a
 * bucket.
 */
import { execFileSync } from 'node:child_process';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as aws from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import { startServer } from '../../src/index.js';
import { temporaryFolder } from '../support/folders.js';
import { WAIT_MS } from '../support/wait.js';

const Bucket = 'locked';

async function withServer(root: string, work: (s3: aws.S3) => Promise<void>): Promise<void> {
  const server = await startServer({ drives: [join(root, 'd{1...6}')], accessKey: 'admin', secretKey: 'admin123' });
  const s3 = new aws.S3({
    endpoint: `http://${server.host}:${server.port}`,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: 'admin', secretAccessKey: 'admin123' },
  });
  try {
    await work(s3);
  } finally {
    s3.destroy();
    await server.close();
  }
}

async function expectLocks(s3: aws.S3): Promise<void> {
  expect((await s3.listBuckets()).Buckets).toMatchObject([{ Name: Bucket }]);
  expect(await s3.headObject({ Bucket, Key: 'held' })).toMatchObject({ ObjectLockLegalHoldStatus: 'ON' });
  expect(await s3.headObject({ Bucket, Key: 'retained' })).toMatchObject({ ObjectLockMode: 'COMPLIANCE' });
}

it('format 4 data: object locks and tags that two drives missed stay in effect, even if those drives return while two others are offline', async () => {
  using folder = temporaryFolder('format-4');
  const archive = join(import.meta.dirname, '../support/fixtures/released-format-4.tar.gz');
  execFileSync('tar', ['xzf', archive, '-C', folder.toString()]);
  const root = join(folder.toString(), 'released');
  const offline = ['d3', 'd4'].map((name) => join(root, name));
  for (const path of offline) {
    renameSync(path, `${path}-offline`);
    writeFileSync(path, '');
  }
  await withServer(root, async (s3) => {
    await expectLocks(s3);
    await s3.putObject({ Bucket, Key: 'new', Body: 'content' });
  });
  for (const path of offline) {
    rmSync(path);
    renameSync(`${path}-offline`, path);
  }
  await withServer(root, async (s3) => {
    await expectLocks(s3);
    const tags = async (): Promise<unknown> => (await s3.getObjectTagging({ Bucket, Key: 'tagged' })).TagSet;
    await expect.poll(tags, { timeout: WAIT_MS }).toEqual([{ Key: 'k', Value: 'yes' }]);
    const [open] = (await s3.listMultipartUploads({ Bucket })).Uploads!;
    const upload = { Bucket, Key: 'open', UploadId: open!.UploadId };
    const Parts = (await s3.listParts(upload)).Parts!.map(({ PartNumber, ETag }) => ({ PartNumber, ETag }));
    await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
    expect(await (await s3.getObject({ Bucket, Key: 'open' })).Body!.transformToString()).toBe('content');
  });
});
