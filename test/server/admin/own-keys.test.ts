import { expect, it } from 'vitest';

import { AccessServer, keysOf, policyOf, type Keys } from '../../support/servers/access-fixture.js';

const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' };

async function addKey(server: AccessServer, name: string, targetUser: string, policy?: object): Promise<Keys> {
  const answer = await server.admin('PUT', 'add-service-account', { ...keysOf(name), targetUser, policy });
  expect(answer.ok, await answer.text()).toBe(true);
  return keysOf(name);
}

/** Returns the status of each admin call on another access key of the same user. The deletion comes last. */
async function statuses(server: AccessServer, keys: Keys): Promise<number[]> {
  const found: number[] = [];
  for (const [method, call] of [
    ['GET', 'list-service-accounts'],
    ['GET', 'list-access-keys-bulk?listType=all'],
    ['GET', 'info-service-account?accessKey=sibling'],
    ['GET', 'info-access-key?accessKey=sibling'],
    ['POST', 'revoke-tokens/builtin?fullRevoke=true'],
    ['DELETE', 'delete-service-account?accessKey=sibling'],
  ] as const)
    found.push(await server.status(keys, method, `/minio/admin/v3/${call}`));
  return found;
}

it('lets only unrestricted credentials of an enabled user manage its access keys', async () => {
  const server = await AccessServer.start();
  await server.addUser('ada', READ);
  await addKey(server, 'sibling', 'ada');
  const narrow = await addKey(server, 'narrow', 'ada', policyOf(READ));
  const whole = await addKey(server, 'whole', 'ada');
  const denied = Array.from({ length: 6 }, () => 403);

  expect(await statuses(server, narrow)).toEqual(denied);
  expect(await server.status(narrow, 'GET', '/minio/admin/v3/info-access-key')).toBe(200);
  await server.admin('PUT', 'set-user-status?accessKey=ada&status=disabled');
  expect(await statuses(server, whole)).toEqual(denied);
  await server.admin('PUT', 'set-user-status?accessKey=ada&status=enabled');
  expect(await statuses(server, whole)).toEqual([200, 200, 200, 200, 204, 204]);
});

it('does not let a restricted key of the root user delete other keys of the root user', async () => {
  const server = await AccessServer.start();
  await addKey(server, 'sibling', 'operator');
  expect(new Set(await statuses(server, await addKey(server, 'narrow', 'operator', policyOf(READ))))).toEqual(
    new Set([403]),
  );
});

it('does not let a restricted key that was created in the console end console sessions', async () => {
  const server = await AccessServer.start();
  const narrow = await addKey(server, 'narrow', 'operator', policyOf(READ));
  const revoke = '/minio/admin/v3/revoke-tokens/builtin';
  expect(await server.status(narrow, 'POST', revoke)).toBe(400);
  expect(await server.status(narrow, 'POST', `${revoke}?tokenRevokeType=console`)).toBe(403);
  expect((await server.admin('GET', 'list-users')).status).toBe(200);
  expect((await server.admin('POST', 'revoke-tokens/builtin')).status).toBe(204);
  expect((await server.admin('GET', 'list-users')).ok).toBe(false);
});
