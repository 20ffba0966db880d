// @module-tag long
/** Tests the commands for users, access keys and policies against a server in this process. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { S3 } from '../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { temporaryFolder } from '../support/folders.js';
import { runMts, type Ended } from '../support/clients/mts.js';

const folder = temporaryFolder('identities');
let admin: AdminFixture;
let root: S3;
const clientOf = (accessKey: string, secretKey: string): S3 =>
  new S3({ name: 'loc', url: admin.server.url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });

beforeAll(async () => {
  admin = await openAdmin(1);
  root = clientOf(admin.server.accessKey, admin.server.secretKey);
  await root.createBucket('site');
  await root.request({ method: 'PUT', bucket: 'site', key: 'index.html', body: Buffer.from('hello') });
});
afterAll(async () => {
  root.transport.close();
  await admin.close();
  folder[Symbol.dispose]();
});

function file(name: string, text: string): string {
  const path = join(folder.toString(), name);
  writeFileSync(path, text);
  return path;
}

const run = (...words: string[]): Promise<Ended> =>
  runMts(words, {
    MC_HOST_loc: admin.server.url.replace('://', `://${admin.server.accessKey}:${admin.server.secretKey}@`),
  });

const POLICY = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::site/*'] }],
});

it('the CLI creates an access key with fewer permissions than its user, and deletes it with the user', async () => {
  const secret = file('secret', 'alice12345\n');
  expect(await run('admin', 'user', 'add', 'loc', 'alice', '--secret-key-file', secret)).toMatchObject({
    code: 0,
    stdout: 'Added user `alice` successfully.\n',
  });
  await run('admin', 'policy', 'attach', 'loc', 'readwrite', '--user', 'alice');
  const policy = file('policy.json', POLICY);
  const made = await run('admin', 'accesskey', 'create', '--json', 'loc', 'alice', '--policy', policy, '--name', 'web');
  const { accessKey, secretKey } = made.objects[0] as { accessKey: string; secretKey: string };
  const application = clientOf(accessKey, secretKey);
  const read = () => application.request({ method: 'GET', bucket: 'site', key: 'index.html' });
  (await read()).body.resume();
  await expect(
    application.request({ method: 'PUT', bucket: 'site', key: 'x', body: Buffer.from('x') }),
  ).rejects.toMatchObject({ code: 'AccessDenied' });
  const removed = await run('admin', 'user', 'remove', 'loc', 'alice');
  expect(removed.stdout).toContain(`${accessKey} (web)`);
  await expect(read()).rejects.toMatchObject({ code: 'InvalidAccessKeyId' });
  application.transport.close();
});

it('the CLI names the holders of a policy that cannot be removed, and the error in an invalid policy', async () => {
  await run('admin', 'user', 'add', 'loc', 'bob', 'bob1234567');
  await run('admin', 'group', 'add', 'loc', 'staff', 'bob');
  await run('admin', 'policy', 'create', 'loc', 'reader', file('reader.json', POLICY));
  await run('admin', 'policy', 'attach', 'loc', 'reader', '--group', 'staff');
  const [policy, group, broken] = await Promise.all([
    run('admin', 'policy', 'remove', 'loc', 'reader'),
    run('admin', 'group', 'rm', 'loc', 'staff'),
    run('admin', 'policy', 'create', 'loc', 'broken', file('broken.json', '{\n  "Statement": [{]\n}')),
  ]);
  expect(policy).toMatchObject({ code: 1 });
  expect(policy.stderr).toContain('The policy is attached to group staff.');
  expect(group).toMatchObject({ code: 1 });
  expect(group.stderr).toContain('`staff` still has members: bob.');
  expect(broken).toMatchObject({ code: 1 });
  expect(broken.stderr).toMatch(/line 2: invalid JSON: .*\(column 18\)/);
});

it('enables and disables anonymous access to a bucket', async () => {
  const everybody = async (): Promise<number> => (await fetch(`${admin.server.url}/site/index.html`)).status;
  expect(await everybody()).toBe(403);
  expect((await run('anonymous', 'set', 'download', 'loc/site')).stdout).toBe(
    'Access permission for `loc/site` is set to `download`\n',
  );
  expect(await everybody()).toBe(200);
  expect((await run('anonymous', 'links', 'loc/site')).stdout).toBe(`${admin.server.url}/site/index.html\n`);
  await run('anonymous', 'set', 'private', 'loc/site');
  expect(await everybody()).toBe(403);
});
