/** A server that starts without the KMS key of some IAM documents. */
import { expect, it } from 'vitest';

import { AccessServer, policyOf, ROOT } from '../../support/servers/access-fixture.js';

const KMS = { MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}` };
const ALLOW = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };
const denial = (key: string): object =>
  policyOf({ Effect: 'Deny', Action: 's3:*', Resource: `arn:aws:s3:::files/${key}` });

it('a server denies the users of a policy that it cannot decrypt, until it has the key or the policy is replaced', async () => {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/files');
  await server.status(ROOT, 'PUT', '/files/secret', { body: 'secret' });
  await server.status(ROOT, 'PUT', '/files/open', { body: 'open' });
  const [ada, bob] = [await server.addUser('ada', ALLOW), await server.addUser('bob', ALLOW)];
  await server.admin('PUT', 'add-canned-policy?name=no-secrets', denial('other'));
  await server.admin('POST', 'idp/builtin/policy/attach', { user: 'ada', policies: ['no-secrets'] });
  const statuses = (): Promise<number[]> =>
    Promise.all([
      server.status(ada, 'GET', '/files/secret'),
      server.status(ada, 'GET', '/files/open'),
      server.status(bob, 'GET', '/files/secret'),
    ]);

  // Only the documents that are written from now on are encrypted.
  await server.restart(KMS);
  await server.admin('PUT', 'add-canned-policy?name=no-secrets', denial('secret'));
  await server.restart();
  expect(await statuses()).toEqual([403, 403, 200]);
  await server.restart(KMS);
  expect(await statuses()).toEqual([403, 200, 200]);
  await server.restart();
  await server.admin('PUT', 'add-canned-policy?name=no-secrets', denial('secret'));
  expect(await statuses()).toEqual([403, 200, 200]);
});
