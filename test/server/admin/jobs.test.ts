import { afterAll, beforeAll, expect, it } from 'vitest';

import { JobsClient } from '../../../src/shared/client/admin/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../../support/servers/admin-server.js';
import { until } from '../../support/wait.js';

let fixture: AdminFixture;
const clients: S3[] = [];
const connect = ({ accessKey, secretKey }: { accessKey: string; secretKey: string }): S3 => {
  const s3 = new S3({ name: 'x', url: fixture.server.url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  clients.push(s3);
  return s3;
};
beforeAll(async () => {
  fixture = await openAdmin(4);
  const jobs = new JobsClient(connect(fixture.server));
  await until(async () => (await jobs.list())[0]?.state === 'completed');
});
afterAll(async () => {
  for (const s3 of clients) s3.transport.close();
  await fixture.close();
});

it('the jobs API reports the scanner as a job that cannot be canceled', async () => {
  const jobs = new JobsClient(connect(fixture.server));
  expect(await jobs.status('scanner')).toMatchObject({ kind: 'scanner', canCancel: false, tasks: [{ setIndex: 0 }] });
  await expect(jobs.cancel('scanner')).rejects.toMatchObject({ code: 'XMinioAdminJobConflict' });
  await expect(jobs.status('heal-1-1-1')).rejects.toMatchObject({ code: 'XMinioAdminNoSuchJob' });
  await expect(jobs.resume('')).rejects.toMatchObject({ code: 'XMinioAdminInvalidArgument' });
});

it('shows and changes only the jobs that a user has permissions for', async () => {
  const identities = new Identities(connect(fixture.server));
  const user = { accessKey: 'batch-operator', secretKey: 'batch-operator-secret' };
  await identities.users.add(user.accessKey, user.secretKey);
  const jobs = new JobsClient(connect(user));
  await expect(jobs.list()).rejects.toMatchObject({ code: 'AccessDenied' });
  const statement = { Effect: 'Allow', Action: ['admin:ListBatchJobs', 'admin:CancelBatchJob'] };
  await identities.policies.create('batch', JSON.stringify({ Version: '2012-10-17', Statement: [statement] }));
  await identities.policies.attach(['batch'], { user: user.accessKey });
  expect(await jobs.list()).toEqual([]);
  await expect(jobs.status('scanner')).rejects.toMatchObject({ code: 'AccessDenied' });
  await expect(jobs.cancel('scanner')).rejects.toMatchObject({ code: 'AccessDenied' });
});
