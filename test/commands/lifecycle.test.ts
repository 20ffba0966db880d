// @module-tag long
/** Tests the commands for lifecycle rules against a server in this process. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { S3 } from '../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { runMts, type Ended } from '../support/clients/mts.js';

let admin: AdminFixture;
beforeAll(async () => {
  admin = await openAdmin(1);
  const { url, accessKey, secretKey } = admin.server;
  const s3 = new S3({ name: 'loc', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  await s3.createBucket('site');
  for (const key of ['logs/a', 'index.html']) await s3.put('site', key, Buffer.from('hello'));
  s3.transport.close();
});
afterAll(() => admin.close());

const run = (...words: string[]): Promise<Ended> =>
  runMts(words, {
    MC_HOST_loc: admin.server.url.replace('://', `://${admin.server.accessKey}:${admin.server.secretKey}@`),
  });

it('the ilm commands add, list and remove an expiration rule, and list the objects that expire next', async () => {
  const added = await run('ilm', 'rule', 'add', '--json', 'loc/site', '--prefix', 'logs/', '--expire-days', '3');
  const { id } = added.objects[0] as { id: string };
  expect(id).toMatch(/^[0-9a-v]{20}$/);
  const listed = await run('ilm', 'rule', 'list', '--json', 'loc/site');
  expect(listed.objects).toMatchObject([
    {
      status: 'success',
      target: 'loc/site',
      config: { Rules: [{ ID: id, Status: 'Enabled', Filter: { Prefix: 'logs/' }, Expiration: { Days: 3 } }] },
      updatedAt: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/) as string,
    },
  ]);
  const due = await run('ilm', 'rule', 'list', '--json', '--due', 'loc/site');
  expect(due.objects).toMatchObject([{ key: 'logs/a', ruleId: id, takes: 'object' }]);
  expect((due.objects[0] as { due: string }).due).toMatch(/T00:00:00.000Z$/);

  expect(await run('ilm', 'rule', 'edit', 'loc/site', '--id', id, '--disable')).toMatchObject({ code: 0 });
  expect(await run('ilm', 'rule', 'list', '--due', 'loc/site')).toMatchObject({ stdout: 'Nothing will expire.\n' });
  expect(await run('ilm', 'rule', 'remove', 'loc/site', '--id', id)).toMatchObject({ code: 0 });
  expect(await run('ilm', 'rule', 'list', 'loc/site')).toMatchObject({ code: 1 });
});

it('ilm rule add refuses an expiration date that is not in the calendar', async () => {
  const { code, stderr } = await run('ilm', 'rule', 'add', 'loc/site', '--expire-date', '2030-02-31');
  expect([code, stderr]).toEqual([1, expect.stringContaining('is not a valid date')]);
});
