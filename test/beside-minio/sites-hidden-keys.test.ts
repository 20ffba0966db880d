/** The forced deletion of a bucket reaches a MinIO site, whose listings omit `a/b` while `a` exists. */
import { expect, it } from 'vitest';

import { forEachParallel } from '../../src/shared/base/index.js';
import { TestSite, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

it('a forced bucket deletion on mts deletes the replicas and markers on MinIO, listed or not, and then the bucket', async () => {
  await using mts = await TestSite.start('mts');
  await using minio = await TestSite.start('minio', { program: MINIO });
  await mts.join(minio);
  await mts.s3.createBucket('nested');
  await expect.poll(() => minio.buckets(), WAIT).toContain('nested');
  const put = async (key: string): Promise<void> => {
    const { versionId } = await mts.s3.put('nested', key, Buffer.from(key.endsWith('/') ? '' : key));
    const status = async () => (await mts.s3.head('nested', key, { versionId })).headers['x-amz-replication-status'];
    await expect.poll(status, WAIT).toBe('COMPLETED');
  };
  for (const key of ['a', 'a/b', 'a/b/c', 'folder/', 'marked']) await put(key);
  // The listing has a second page, whose marker is deleted while it is read.
  await forEachParallel(
    Array.from({ length: 1050 }, (_, index) => `many/${index}`),
    64,
    put,
  );
  await mts.s3.delete('nested', 'marked');
  await expect.poll(async () => (await minio.s3.listObjects('nested', { prefix: 'marked' })).entries, WAIT).toEqual([]);
  await mts.s3.deleteBucket('nested', { force: true });
  await expect.poll(() => minio.buckets(), WAIT).toEqual([]);
  expect(await mts.buckets()).toEqual([]);
});
