import { CreateBucketCommand, GetObjectCommand, HeadObjectCommand } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';
import { openApiOn } from '../../../support/servers/api-fixture.js';

const PREFIX = '.system-d26a9498-cb7c-4a87-a44a-8ae204f5ba6c';

it('serves the system and capacity documents of Veeam in every bucket', async () => {
  const api = await openApiOn('drives');
  onTestFinished(() => api.close());
  const s3 = api.client();
  const read = async (name: string, more = {}): Promise<string> => {
    const { Body } = await s3.send(new GetObjectCommand({ Bucket: 'backups', Key: `${PREFIX}/${name}`, ...more }));
    return Body!.transformToString();
  };
  await expect(read('system.xml')).rejects.toMatchObject({ name: 'NoSuchBucket' });
  await s3.send(new CreateBucketCommand({ Bucket: 'backups' }));

  const system = await read('system.xml');
  expect(system).toContain('<CapacityInfo>true</CapacityInfo>');
  expect(await read('system.xml', { Range: 'bytes=2-4' })).toBe('xml');
  const head = await s3.send(new HeadObjectCommand({ Bucket: 'backups', Key: `${PREFIX}/system.xml` }));
  expect(head.ContentLength).toBe(system.length);
  await expect(read('other.xml')).rejects.toMatchObject({ name: 'NoSuchKey' });

  const [, total, available] = /<Capacity>(\d+)<.*<Available>(\d+)</.exec(await read('capacity.xml')) ?? [];
  expect(Number(available)).toBeGreaterThan(0);
  expect(Number(total)).toBeGreaterThan(Number(available));
  const quota = Buffer.from('{"size":5000,"quotatype":"hard"}');
  await api.store.updateBucket('backups', new Map([['QuotaConfigJSON', quota]]));
  expect(await read('capacity.xml')).toContain('<Capacity>5000</Capacity><Available>5000</Available><Used>0</Used>');
});
