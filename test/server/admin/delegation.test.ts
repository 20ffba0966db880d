import { expect, it } from 'vitest';

import { readText } from '../../../src/shared/client/body.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { writeZip } from '../../../src/shared/encoding/index.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { Visitor } from '../../support/clients/visitor.js';

const on = (bucket: string, Action = 's3:*'): object => ({
  Effect: 'Allow',
  Action,
  Resource: [`arn:aws:s3:::${bucket}`, `arn:aws:s3:::${bucket}/*`],
});
const admin = (...names: string[]): object => ({ Effect: 'Allow', Action: names.map((name) => `admin:${name}`) });

/** Returns the status of admin calls by a user. */
async function callsOf(server: AccessServer, { accessKey, secretKey }: Keys) {
  const visitor = new Visitor(server.url);
  await visitor.logIn(accessKey, secretKey);
  return async (method: string, path: string, body: object): Promise<number> =>
    (await visitor.call(`admin/${path}`, { method, body: JSON.stringify(body) })).status;
}

it('lets a delegated administrator create and change only credentials within their own permissions', async () => {
  const server = await AccessServer.start();
  await server.addUser('reader', on('shop', 's3:GetObject'));
  await server.addUser('finance', on('ledger'));
  await server.admin('PUT', 'add-service-account', { ...keysOf('backup'), targetUser: ROOT.accessKey });
  const desk = await server.addUser(
    'desk',
    on('shop'),
    admin('CreateServiceAccount', 'UpdateServiceAccount', 'CreateUser'),
  );
  const call = await callsOf(server, desk);
  const create = (targetUser: string, policy?: object): Promise<number> =>
    call('PUT', 'add-service-account', { targetUser, policy });
  const edit = (change: object): Promise<number> => call('POST', 'update-service-account?accessKey=backup', change);
  const setSecret = (name: string): Promise<number> =>
    call('PUT', `add-user?accessKey=${name}`, { secretKey: 'chosen-secret' });

  expect([await create('desk'), await create('reader'), await create(ROOT.accessKey, policyOf(on('shop')))]).toEqual([
    200, 200, 200,
  ]);
  expect([
    await create('finance'),
    await create(ROOT.accessKey),
    await create(ROOT.accessKey, policyOf(on('*'))),
  ]).toEqual([403, 403, 403]);
  expect([
    await edit({ newSecretKey: 'chosen-secret' }),
    await edit({ newStatus: 'off' }),
    await edit({ newStatus: 'on' }),
  ]).toEqual([403, 204, 403]);
  expect([await setSecret('reader'), await setSecret('newcomer'), await setSecret('finance')]).toEqual([200, 200, 403]);
  await server.admin('PUT', 'set-user-status?accessKey=finance&status=disabled');
  expect(await setSecret('finance')).toBe(403);

  const chief = await callsOf(server, await server.addUser('chief', admin('*')));
  expect(await chief('PUT', 'add-service-account', { targetUser: ROOT.accessKey })).toBe(200);
});

it('imports only the entries that are within the permissions of the importer', async () => {
  const server = await AccessServer.start();
  await server.addUser('finance', on('ledger'));
  await server.admin('PUT', 'update-group-members', { group: 'admins', members: ['finance'] });
  await server.admin('POST', 'idp/builtin/policy/attach', { policies: ['consoleAdmin'], group: 'admins' });
  const importer = await server.addUser('importer', on('shop'), admin('ImportIAM'));
  const files = {
    policies: { importer: policyOf(admin('*')), shop: policyOf(on('shop')) },
    users: {
      finance: { secretKey: 'chosen-secret', status: 'enabled' },
      clerk: { secretKey: 'clerk-secret', status: 'enabled' },
    },
    groups: { admins: { members: ['importer'], status: 'enabled' } },
    svcaccts: {
      rooted: { parent: ROOT.accessKey, ...keysOf('rooted') },
      claiming: { parent: 'clerk', ...keysOf('claiming'), claims: { policy: 'consoleAdmin' } },
      plain: { parent: 'clerk', ...keysOf('plain') },
    },
    user_mappings: { importer: { policy: 'importer,consoleAdmin' }, clerk: { policy: 'shop' } },
  };
  const body = writeZip(
    Object.entries(files).map(([name, value]) => ({
      name: `iam-assets/${name}.json`,
      bytes: Buffer.from(JSON.stringify(value)),
    })),
  );
  const s3 = new S3({ name: 'x', url: server.url, ...importer, api: 's3v4', path: 'on', source: '' });
  const response = await s3.request({ method: 'PUT', plainPath: '/minio/admin/v3/import-iam-v2', body });
  const { added } = JSON.parse(await readText(response.body)) as { added: unknown };
  s3.transport.close();
  expect(added).toEqual({
    policies: ['shop'],
    users: ['clerk'],
    serviceAccounts: ['plain'],
    userPolicies: [{ clerk: ['shop'] }],
  });
});

it('an admin call that changes a user, group or quota needs its own action, and a quota permission applies only to the named bucket', async () => {
  const server = await AccessServer.start();
  await server.addUser('bob', on('shop'));
  await server.admin('PUT', 'update-group-members', { group: 'staff', members: ['bob'] });
  const Action = ['DisableUser', 'DisableGroup', 'RemoveUserFromGroup', 'UpdatePolicyAssociation'].map(
    (name) => `admin:${name}`,
  );
  const call = await callsOf(server, await server.addUser('limited', admin('*'), { Effect: 'Deny', Action }));
  for (const [status, expected] of [
    ['disabled', 403],
    ['enabled', 200],
  ] as const) {
    expect(await call('PUT', `set-user-status?accessKey=bob&status=${status}`, {})).toBe(expected);
    expect(await call('PUT', `set-group-status?group=staff&status=${status}`, {})).toBe(expected);
    expect(
      await call('PUT', 'update-group-members', { group: 'staff', members: ['bob'], isRemove: expected === 403 }),
    ).toBe(expected);
  }
  expect(await call('PUT', 'add-user?accessKey=bob', { secretKey: 'chosen-secret', status: 'disabled' })).toBe(403);
  expect(await call('POST', 'idp/builtin/policy/attach', { policies: ['readonly'], user: 'bob' })).toBe(403);

  const keeper = await server.addUser('keeper', on('shop', 'admin:*'));
  for (const bucket of ['shop', 'ledger']) await server.status(ROOT, 'PUT', `/${bucket}`);
  const get = (path: string): Promise<number> => server.status(keeper, 'GET', `/minio/admin/v3/${path}`);
  expect([
    await get('get-bucket-quota?bucket=shop'),
    await get('get-bucket-quota?bucket=ledger'),
    await get('export-iam?bucket=shop'),
  ]).toEqual([200, 403, 403]);
});
