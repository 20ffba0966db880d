// @module-tag long
import { expect, it, vi } from 'vitest';

import { AccessServer, keysOf, policyOf, ROOT } from '../support/servers/access-fixture.js';
import { runMts, spawnMts, type Ended } from '../support/clients/mts.js';
import { WAIT_MS } from '../support/wait.js';

const OFFICE = {
  Effect: 'Allow',
  Action: ['s3:GetObject'],
  Resource: ['arn:aws:s3:::shop/*'],
  Condition: { IpAddress: { 'aws:SourceIp': ['10.0.0.0/8'] } },
};

it('admin policy simulate and admin trace name the policy statement or the unmet condition behind a decision', async () => {
  const server = await AccessServer.start();
  const ada = await server.addUser('ada', OFFICE);
  await server.status(ROOT, 'PUT', '/shop');
  await server.admin('PUT', 'update-group-members', { group: 'staff', members: ['ada'] });
  await server.admin('POST', 'idp/builtin/policy/attach', { policies: ['diagnostics'], group: 'staff' });
  const environment = { MC_HOST_loc: server.url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`) };
  const simulate = (line: string): Promise<Ended> => runMts(`admin policy simulate ${line}`.split(' '), environment);
  const unmet =
    's3:GetObject on shop/a is denied: no policy of the requester allows it; Statement[0] of the policy "ada" would, but ' +
    'its condition IpAddress on aws:SourceIp is not met.';

  expect(await simulate('loc/shop/a --user ada --action s3:GetObject')).toMatchObject({
    code: 2,
    stdout: `Denied: ${unmet}\n${JSON.stringify(OFFICE, undefined, 2)}\n`,
  });
  expect(
    await simulate('loc/shop/a --json --user ada --action s3:GetObject --condition aws:SourceIp=10.0.0.7'),
  ).toMatchObject({
    code: 0,
    objects: [{ allowed: true, statement: { kind: 'policy', name: 'ada', position: 0, document: OFFICE } }],
  });
  expect((await simulate('loc --group staff --action admin:ServerInfo')).stdout).toContain(
    'of the policy "diagnostics"',
  );

  const trace = spawnMts(['admin', 'trace', 'loc'], environment);
  let output = '';
  trace.stdout?.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const isTraced = async (): Promise<void> => {
    await server.status(ada, 'GET', '/shop/a');
    expect(output).toContain(unmet);
  };
  await vi.waitFor(isTraced, { timeout: WAIT_MS, interval: 200 }).finally(() => trace.kill());
});

it('the policy simulator refuses impossible requests, and callers who may not read the simulated user', async () => {
  const server = await AccessServer.start();
  const ada = await server.addUser('ada', OFFICE, { Effect: 'Allow', Action: 'admin:GetPolicy' });
  await server.admin('PUT', 'add-service-account', { ...keysOf('app'), targetUser: 'ada', policy: policyOf(OFFICE) });
  const request = { action: 's3:GetObject', bucket: 'shop', key: 'a' };
  const ask = async (subject: object, change: object = {}): Promise<string> =>
    (await server.admin('POST', 'mts/simulate-policy', { ...subject, request: { ...request, ...change } })).text();
  const user = { user: 'ada' };
  expect(await ask({})).toContain('exactly one of');
  expect(await ask({ user: 'eve' })).toContain('does not exist');
  expect(await ask({ group: 'eve' })).toContain('does not exist');
  expect(await ask(user, { action: 's3:GetObjekt' })).toContain('did you mean');
  expect(await ask(user, { key: '' })).toContain('needs an object key');
  expect(await ask(user, { conditions: { 's3:prefix': ['a'] } })).toContain('does not exist for s3:GetObject');
  for (const [name, value] of Object.entries({
    'aws:SourceIp': '10.0.0.0/8',
    'aws:SecureTransport': 'yes',
    'aws:CurrentTime': '2026-01-31',
    'aws:EpochTime': 'noon',
  }))
    expect(await ask(user, { conditions: { [name]: [value] } })).toContain(`The condition key ${name} takes`);
  expect(await ask(user, { action: 's3:ListBucket' })).toContain('s3:prefix');
  await server.admin('PUT', 'update-group-members', { group: 'staff', members: [] });
  await server.admin('PUT', 'set-group-status?group=staff&status=disabled');
  expect(await ask({ group: 'staff' })).toContain('disabled');
  expect(await ask({ user: ROOT.accessKey })).toContain('the root user is not subject to policies');
  expect(await ask({ accessKey: 'app' }, { action: 's3:PutObject' })).toContain('the policy of the access key');
  const body = JSON.stringify({ ...user, request });
  expect(await server.status(ada, 'POST', '/minio/admin/v3/mts/simulate-policy', { body })).toBe(403);
  await server.admin('PUT', 'set-user-status?accessKey=ada&status=disabled');
  expect(await ask(user)).toContain('disabled');
  expect(await ask({ accessKey: 'app' })).toContain('"allowed":false');
});
