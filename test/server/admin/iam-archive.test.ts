import { expect, it } from 'vitest';

import { S3 } from '../../../src/shared/client/s3.js';
import { readText } from '../../../src/shared/client/body.js';
import { writeZip } from '../../../src/shared/encoding/index.js';
import { AccessServer, keysOf, policyOf, ROOT } from '../../support/servers/access-fixture.js';

const ALL = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };
const NIGHTLY = keysOf('nightly');

async function withKey(): Promise<{ server: AccessServer; importFiles: (files: object) => Promise<unknown> }> {
  const server = await AccessServer.start();
  await server.addUser('shop', ALL);
  await server.admin('PUT', 'add-service-account', { ...NIGHTLY, targetUser: 'shop' });
  const importFiles = async (files: object): Promise<unknown> => {
    const s3 = new S3({ name: 'x', url: server.url, ...ROOT, api: 's3v4', path: 'on', source: '' });
    const body = writeZip(
      Object.entries(files).map(([name, value]) => ({
        name: `iam-assets/${name}.json`,
        bytes: Buffer.from(JSON.stringify(value)),
      })),
    );
    try {
      const answer = await s3.request({ method: 'PUT', plainPath: '/minio/admin/v3/import-iam-v2', body });
      return JSON.parse(await readText(answer.body)) as unknown;
    } finally {
      s3.transport.close();
    }
  };
  return { server, importFiles };
}

const key = (changes: object): object => ({ svcaccts: { nightly: { parent: 'shop', ...NIGHTLY, ...changes } } });

it('an IAM import refuses an invalid archive with the path of the problem, and changes nothing', async () => {
  const { server, importFiles } = await withKey();
  const newUser = { users: { newcomer: { secretKey: 'newcomer-secret', status: 'enabled' } } };
  for (const [files, message] of [
    [
      { policies: { shop: { Version: '2012-10-17', Statment: [ALL] } } },
      'shop.Statment: unknown field; did you mean "Statement"?',
    ],
    [
      { policies: { shop: policyOf({ ...ALL, Action: 's3:GetObjcet' }) } },
      'policies.json: line 1: shop.Statement[0].Action',
    ],
    [{ groups: { staff: { members: 'shop' } } }, 'staff.members: expected a list, found a string'],
    [{ user_mappings: { shop: { policies: 'readonly' } } }, 'shop.policies: unknown field'],
    [{ stsuser_mappings: { '../users/shop': { policy: 'readwrite' } } }, 'segment'],
    [key({ status: 'disabeld' }), 'did you mean "disabled"?'],
    [key({ expiration: 'tomorrow' }), 'nightly.expiration: expected a time'],
    [key({ sessionPolicy: { Statment: [] } }), 'nightly.sessionPolicy.Statment: unknown field'],
    [{ group: {} }, 'unknown file; did you mean "groups.json"?'],
  ] as const)
    await expect(importFiles({ ...newUser, ...files })).rejects.toThrow(message);
  expect((await server.admin('GET', 'user-info?accessKey=newcomer')).ok).toBe(false);
  expect(await server.status(NIGHTLY, 'GET', '/')).toBe(200);
});

it('an IAM import keeps an existing access key if its replacement is refused, and accepts what MinIO exports', async () => {
  const { server, importFiles } = await withKey();
  expect(await importFiles(key({ secretKey: 'short' }))).toMatchObject({
    failed: { serviceAccounts: [{ name: 'nightly' }] },
  });
  expect(await server.status(NIGHTLY, 'GET', '/')).toBe(200);

  const exported = { name: 'nightly backup', groups: null, claims: { 'sa-policy': 'inherited-policy' }, status: 'on' };
  for (const [changes, status] of [
    [{ sessionPolicy: null, expiration: '1970-01-01T00:00:00Z' }, 200],
    [{ sessionPolicy: { Version: '', Statement: null }, expiration: '2999-01-01T00:00:00Z' }, 200],
    [{ expiration: '2001-01-01T00:00:00Z' }, 403],
    [{ status: 'disabled' }, 403],
  ] as const) {
    const result = await importFiles({ groups: null, ...key({ ...exported, ...changes }) });
    expect(result).toMatchObject({ added: { serviceAccounts: ['nightly'] } });
    expect(await server.status(NIGHTLY, 'GET', '/')).toBe(status);
  }
});

it('a request for an access key with a misspelt policy field is refused, instead of creating an unrestricted key', async () => {
  const { server } = await withKey();
  for (const body of [{ policy: { Statment: [ALL] } }, { polcy: policyOf(ALL) }]) {
    const answer = await server.admin('PUT', 'add-service-account', { targetUser: 'shop', ...body });
    expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining('did you mean')]);
  }
});
