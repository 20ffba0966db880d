import {
  CreateBucketCommand,
  DeleteBucketLifecycleCommand,
  GetBucketLifecycleConfigurationCommand,
  GetObjectCommand,
  HeadObjectCommand,
  PutBucketLifecycleConfigurationCommand,
  PutObjectCommand,
  type LifecycleRule,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { request } from '../../../support/clients/requester.js';
import { openApiOn, onEachStore, type ApiFixture } from '../../../support/servers/api-fixture.js';

const Bucket = 'expiring';

onEachStore((backend) => {
  it('stores the lifecycle rules of a bucket, and reports when each object expires', async () => {
    const api: ApiFixture<ObjectStore> = await openApiOn(backend);
    try {
      const s3 = api.client();
      const put = (...Rules: LifecycleRule[]): Promise<unknown> =>
        s3.send(new PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration: { Rules } }));
      const rules = async (): Promise<unknown> =>
        (await s3.send(new GetBucketLifecycleConfigurationCommand({ Bucket }))).Rules;
      await s3.send(new CreateBucketCommand({ Bucket }));
      await expect(rules()).rejects.toMatchObject({ name: 'NoSuchLifecycleConfiguration' });

      const logs: LifecycleRule = {
        ID: 'logs',
        Status: 'Enabled',
        Filter: { Prefix: 'logs/' },
        Expiration: { Days: 2 },
      };
      await put(logs);
      expect(await rules()).toEqual([logs]);
      // mc can parse the time of the last update only in the form YYYYMMDDTHHMMSSZ.
      const answer = await request(api.port, {
        method: 'GET',
        timeMs: Date.now(),
        target: `/${Bucket}?lifecycle=&withUpdatedAt=true`,
      });
      expect(answer.headers['x-minio-lifecycleconfig-updatedat']).toMatch(/^\d{8}T\d{6}Z$/);
      const { Expiration } = await s3.send(new PutObjectCommand({ Bucket, Key: 'logs/a', Body: 'x' }));
      expect(Expiration).toMatch(/^expiry-date="\w{3}, \d\d \w{3} \d{4} 00:00:00 GMT", rule-id="logs"$/);
      const object = { Bucket, Key: 'logs/a' };
      expect((await s3.send(new HeadObjectCommand(object))).Expiration).toBe(Expiration);
      expect((await s3.send(new GetObjectCommand(object))).Expiration).toBe(Expiration);
      expect((await s3.send(new PutObjectCommand({ Bucket, Key: 'other', Body: 'x' }))).Expiration).toBeUndefined();

      await expect(put(logs, logs)).rejects.toMatchObject({ name: 'InvalidArgument' });
      const cold = { ...logs, Transitions: [{ Days: 1, StorageClass: 'GLACIER' as const }] };
      await expect(put(cold)).rejects.toMatchObject({ name: 'InvalidStorageClass' });
      expect(await rules()).toEqual([logs]);
      await s3.send(new DeleteBucketLifecycleCommand({ Bucket }));
      await expect(rules()).rejects.toMatchObject({ name: 'NoSuchLifecycleConfiguration' });
    } finally {
      await api.close();
    }
  });
});
