/** A bucket with a quota. */
import { CreateBucketCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import { openApiOn } from '../../../support/servers/api-fixture.js';

it('a bucket with a quota accepts writes up to the quota', async () => {
  const api = await openApiOn('drives');
  const s3 = api.client();
  const put = (size: number): Promise<string> =>
    s3.send(new PutObjectCommand({ Bucket: 'small', Key: `${size}`, Body: 'x'.repeat(size) })).then(
      () => 'taken',
      (error: Error) => error.name,
    );
  try {
    await s3.send(new CreateBucketCommand({ Bucket: 'small' }));
    const quota = Buffer.from('{"quota":10,"size":10,"quotatype":"hard"}');
    await api.store.updateBucket('small', new Map([['QuotaConfigJSON', quota]]));
    expect(await put(11)).toBe('XMinioAdminBucketQuotaExceeded');
    expect(await put(6)).toBe('taken');
    expect(await put(5)).toBe('XMinioAdminBucketQuotaExceeded');
    expect(await put(4)).toBe('taken');
  } finally {
    await api.close();
  }
});
