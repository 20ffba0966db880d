/** What the server reports about access to a bucket agrees with the requests that it allows. */
import { expect, it } from 'vitest';

import { Visitor } from '../../support/clients/visitor.js';
import { generator } from '../../support/fuzzing.js';
import { AccessServer, policyOf, ROOT } from '../../support/servers/access-fixture.js';
import { scaled } from '../../support/soak.js';

const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::ada-files/*' };

it(
  'the server reports full access or no access to a bucket only if every real request is allowed or denied accordingly',
  { timeout: 600_000 },
  async () => {
    const server = await AccessServer.start();
    const ada = await server.addUser('ada', READ);
    await server.status(ROOT, 'PUT', '/ada-files');
    const next = generator(Number(process.env['MTS_TEST_SEED'] ?? 1));
    const pick = <T>(...items: T[]): T => items[Math.floor(next() * items.length)]!;
    const statement = (
      Effect: string,
      bucket = pick('ada-files', '*', 'a?a*', '*s', '${aws:username}-files', 'ada'),
    ): object => ({
      Effect,
      [pick('Action', 'Action', 'NotAction')]: pick('s3:*', '*', 's3:Get*', 's3:*Object', 's3:ListBucket'),
      [pick('Resource', 'Resource', 'Resource', 'NotResource')]: pick(
        [''],
        ['/*'],
        ['', '/*'],
        ['', '/in/*'],
        ['/*.jpg'],
      ).map((end) => `arn:aws:s3:::${bucket}${end}`),
      Condition: pick(undefined, undefined, undefined, { Bool: { 'aws:SecureTransport': pick('true', 'false') } }),
    });
    const seen = new Set<string>();
    for (let round = 0; round < scaled(20, 500); round++) {
      const own = policyOf(statement('Allow'), statement(pick('Allow', 'Deny')));
      const ofBucket = policyOf({
        ...statement(pick('Allow', 'Deny'), 'ada-files'),
        Principal: { AWS: pick('*', 'ada', 'eve') },
      });
      // If a policy is invalid, the previous one stays.
      await server.admin('PUT', 'add-canned-policy?name=ada', own);
      await server.status(ROOT, 'PUT', '/ada-files?policy', { body: JSON.stringify(ofBucket) });
      const response = await server.admin('GET', 'mts/bucket-access?bucket=ada-files');
      const { holders } = (await response.json()) as { holders: Record<string, string>[] };
      for (const kind of ['user', 'anonymous'])
        for (const [action, method] of Object.entries({ list: 'GET', write: 'PUT', read: 'GET', delete: 'DELETE' })) {
          const reach = holders.find((holder) => holder['kind'] === kind)?.[action] ?? 'none';
          seen.add(reach);
          if (reach === 'some') continue;
          const path = `/ada-files/${action === 'list' ? '' : pick('a', 'in/a', 'a.jpg', 'news')}`;
          if (action === 'read') await server.status(ROOT, 'PUT', path);
          const status =
            kind === 'user'
              ? await server.status(ada, method, path)
              : (await fetch(server.url + path, { method })).status;
          expect(status === 403 ? 'none' : 'all', JSON.stringify([kind, method, path, own, ofBucket])).toBe(reach);
        }
    }
    expect(seen.size).toBe(3);

    await server.addUser('eve', { Effect: 'Allow', Action: ['admin:GetPolicy', 'admin:ListGroups'] });
    const eve = new Visitor(server.url);
    await eve.logIn('eve', 'eve-secret');
    expect((await eve.call('admin/mts/bucket-access?bucket=ada-files')).status).toBe(403);
    expect((await server.admin('GET', 'mts/bucket-access?bucket=absent')).status).toBe(404);
  },
);

it('the policy simulator accepts a bucket given as an ARN, and refuses text that cannot be a bucket name', async () => {
  const server = await AccessServer.start();
  await server.addUser('ada', READ);
  const simulate = (bucket: string): Promise<Response> =>
    server.admin('POST', 'mts/simulate-policy', { user: 'ada', request: { action: 's3:GetObject', bucket, key: 'a' } });
  expect(await (await simulate('arn:aws:s3:::ada-files')).json()).toMatchObject({ allowed: true });
  for (const bucket of ['s3:', 'https:', ' ada-files', 'ada-*', 'arn:aws:s3::ada-files', '${aws:username}', ''])
    expect((await simulate(bucket)).status, bucket).toBe(400);
});
