// @module-tag long
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { expect, it, vi } from 'vitest';

import { Admin } from '../../../src/shared/client/admin/admin.js';
import { S3 } from '../../../src/shared/client/index.js';
import { assess } from '../../../src/cli/doctor/migration/assess.js';
import { serverInventory } from '../../../src/cli/doctor/migration/from-server.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { findingsOf, runFix } from '../../support/clients/run-doctor.js';
import { temporaryFolder } from '../../support/folders.js';
import { WAIT_MS } from '../../support/wait.js';

const allow = (Action: string, ...names: string[]): object => ({
  Effect: 'Allow',
  Action,
  Resource: names.map((name) => `arn:aws:s3:::${name}`),
});
const CORRECTED = '{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::shop/*","arn:aws:s3:::shop"]}';

it('doctor names the policies that grant less on mts than on MinIO, and its remedies either correct them or set MTS_POLICY_EVALUATION=minio', async () => {
  const server = await AccessServer.start();
  const app = await server.addUser('app', allow('s3:*', 'shop/*'));
  await server.addUser('ordinary', allow('s3:*', 'shop', 'shop/*'), allow('s3:GetObject', 'docs/*'));
  await server.addUser('chief', allow('*', '*'));
  const monitor = await server.addUser('monitor', { Effect: 'Allow', Action: 'admin:ServerInfo' });
  await server.admin('PUT', 'add-service-account', { ...keysOf('tenant'), policy: policyOf(allow('*', 'shop/*')) });
  expect(await server.status(app, 'PUT', '/shop')).toBe(200);
  const denial = { ...allow('s3:PutObject', 'shop/frozen/*'), Effect: 'Deny', Principal: '*' };
  await server.status(ROOT, 'PUT', '/shop?policy', { body: JSON.stringify(policyOf(denial)) });

  const statuses = async (): Promise<number[]> => [
    await server.status(app, 'PUT', '/shop/key', { body: 'x' }),
    await server.status(app, 'PUT', '/shop/key?acl', { headers: { 'x-amz-acl': 'private' } }),
    await server.status(app, 'GET', '/shop?versioning'),
    await server.status(app, 'DELETE', '/shop?lifecycle'),
    await server.status(app, 'PUT', '/shop/frozen/key', { body: 'x' }),
    await server.status(keysOf('tenant'), 'GET', '/minio/admin/v3/export-iam'),
  ];
  const findings = async (keys: Keys = ROOT) =>
    (await findingsOf({ url: server.url, ...keys })).filter(({ check }) => check.startsWith('polic'));
  const logged = (): string[] => server.logged.filter((line) => line.includes('less'));

  await server.restart();
  await vi.waitFor(() => expect(logged()).toHaveLength(3), WAIT_MS);
  expect(logged().find((line) => line.startsWith('policy "app"'))).toContain(CORRECTED);
  expect(await statuses()).toEqual([200, 200, 200, 403, 403, 403]);
  expect(await findings()).toMatchObject([
    { subject: 'app', advice: expect.stringContaining(CORRECTED) as string },
    { subject: 'tenant', advice: expect.stringContaining(CORRECTED) as string },
    { subject: 'shop', advice: expect.stringContaining('"aws:principaltype":["Anonymous"]') as string },
  ]);
  expect(await findings(monitor)).toMatchObject([{ problem: expect.stringMatching(/may not read .*: 3$/) as string }]);

  const s3 = new S3({ name: 'srv', url: server.url, ...ROOT, api: 's3v4', path: 'on', source: '' });
  const features = assess(await serverInventory(new Admin(s3), new AbortController().signal));
  s3.transport.close();
  const narrowed = features.filter(({ note }) => note.includes('Corrected statement'));
  expect(narrowed.flatMap(({ usedBy }) => usedBy).sort()).toEqual(['app', 'shop', 'tenant']);

  await server.restart({ MTS_POLICY_EVALUATION: 'minio' });
  expect(await statuses()).toEqual([200, 200, 200, 204, 200, 200]);
  expect((await findings()).map(({ check }) => check)).toEqual([
    'policies',
    'policies',
    'policies',
    'policy-evaluation',
  ]);

  using folder = temporaryFolder('doctor-policies');
  const cwd = String(folder);
  const operator = { url: server.url, ...ROOT };
  const found = await findings();
  for (const finding of found.slice(0, 3)) {
    const statements = finding.advice.match(/\{"Effect".*\}/g) ?? [];
    writeFileSync(join(cwd, 'corrected'), `{"Version":"2012-10-17","Statement":[${statements.join()}]}`);
    // The editor must open the current policy, and not an empty file or the policy of an earlier finding.
    const prelude = 'rm -f policy.json; vi() { grep -q shop/ "$1" && cp corrected "$1"; }';
    await runFix(operator, finding, { prelude, cwd });
  }
  // The shell functions below make the remedy edit this file instead of /etc/default/mts, and skip its restart.
  const settings = join(cwd, 'mts');
  writeFileSync(settings, 'MTS_POLICY_EVALUATION=minio\n');
  const prelude = 'sed() { command sed "$1" "$2" "${3##*/}"; }; systemctl() { :; }';
  await runFix(operator, found[3]!, { prelude, cwd });
  await server.restart(parseEnv(readFileSync(settings, 'utf8')) as Record<string, string>);
  expect(await findings()).toEqual([]);
  expect((await statuses()).slice(0, 5)).toEqual([200, 200, 200, 204, 200]);
});

it('the server refuses to start with an unknown value of MTS_POLICY_EVALUATION', async () => {
  await expect(AccessServer.start({ MTS_POLICY_EVALUATION: 'on' })).rejects.toThrow('MTS_POLICY_EVALUATION is invalid');
});
