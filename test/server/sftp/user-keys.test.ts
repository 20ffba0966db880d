// @module-tag long
/** The SSH public keys of built-in users. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { expect, it } from 'vitest';

import { runMts, type Ended } from '../../support/clients/mts.js';
import { keysOf, policyOf, ROOT, type AccessServer } from '../../support/servers/access-fixture.js';
import { newSshKey, Session, startSftp, statusOf, testFolder } from '../../support/servers/sftp-fixture.js';
import { WAIT_MS } from '../../support/wait.js';

const KEY = newSshKey();
const FINGERPRINT = `SHA256:${createHash('sha256').update(KEY.public.split(' ')[1]!, 'base64').digest('base64').slice(0, -1)}`;
const ALL = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };

const aliasOf = ({ url }: AccessServer): string => url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`);
const mts = (server: AccessServer, line: string): Promise<Ended> =>
  runMts(line.split(' '), { MC_HOST_t: aliasOf(server) });
const logIn = (server: AccessServer): Promise<Session> =>
  Session.open(server, keysOf('ada'), { privateKey: KEY.private, authHandler: ['publickey'] });
const logsIn = async (server: AccessServer): Promise<boolean> => (await statusOf(logIn(server))) === 'ok';
const addKey = (server: AccessServer, user: string, publicKey = KEY.public, by = ROOT): Promise<number> =>
  server.status(by, 'PUT', `/minio/admin/v3/mts/ssh-keys?accessKey=${user}`, { body: JSON.stringify({ publicKey }) });

it('an SSH key logs in from when it is added until it is removed, is exported, and is removed with its user', async () => {
  const server = await startSftp();
  const [file, archive] = [join(testFolder(), 'key.pub'), join(testFolder(), 'iam.zip')];
  await server.addUser('ada', ALL);
  expect(await logsIn(server)).toBe(false);
  writeFileSync(file, `${KEY.public}\r\n`);
  await addKey(server, 'ada');
  expect(await mts(server, `admin user sshkey add t ada ${file}`)).toMatchObject({ code: 0 });
  expect((await mts(server, 'admin user sshkey list t ada')).stdout).toBe(
    `${FINGERPRINT} ecdsa-sha2-nistp256 ada@laptop\n`,
  );
  await mts(server, `admin cluster iam export t --output ${archive}`);
  const session = await logIn(server);
  expect(await session.names('/')).toEqual(['docs/']);
  for (const code of [0, 1])
    expect(await mts(server, `admin user sshkey remove t ada ${FINGERPRINT}`)).toMatchObject({ code });
  await session.closed;
  expect(await logsIn(server)).toBe(false);
  for (const [line, isAccepted] of [
    [`admin cluster iam export t --output ${archive}.revoked`, false],
    [`admin cluster iam import t ${archive}`, true],
    [`admin cluster iam import t ${archive}.revoked`, false],
    [`admin cluster iam import t ${archive}`, true],
    ['admin user add t ada another-secret', true],
    ['admin user disable t ada', false],
    ['admin user remove t ada', false],
    ['admin user add t ada another-secret', false],
    [`admin cluster iam import t ${archive}`, true],
  ] as const) {
    expect(await mts(server, line)).toMatchObject({ code: 0 });
    expect(await logsIn(server), line).toBe(isAccepted);
  }
  await server.restart({}, keysOf('ada'));
  expect(await logsIn(server), 'as a root user with the same name').toBe(false);
});

it('an SSH key cannot be added to gain permissions, and must be a plain, strong key', async () => {
  const server = await startSftp();
  const creating = { Effect: 'Allow', Action: 'admin:CreateUser' };
  const reading = { ...ALL, Action: 's3:GetObject' };
  const [ada, helpdesk] = [
    await server.addUser('ada', ALL, creating),
    await server.addUser('helpdesk', reading, creating),
  ];
  const [bob, app] = [await server.addUser('bob', reading), keysOf('app')];
  await server.admin('PUT', 'add-service-account', { ...app, targetUser: 'ada', policy: policyOf(creating) });
  for (const [by, user] of [
    [helpdesk, 'ada'],
    [app, 'ada'],
    [bob, 'bob'],
    [ada, ROOT.accessKey],
    [ROOT, 'app'],
    [ROOT, 'absent'],
  ] as const)
    expect([400, 403, 404], `${by.accessKey} for ${user}`).toContain(await addKey(server, user, KEY.public, by));
  const weak = ssh2.utils.generateKeyPairSync('rsa', { bits: 1024 }).public;
  const { public: line } = KEY;
  for (const text of [
    '',
    KEY.private,
    weak,
    `restrict ${line}`,
    `${line}\n${line}`,
    line.slice(0, 90),
    line + 'x'.repeat(4096),
  ])
    expect(await addKey(server, 'ada', text), text).toBe(400);
  expect(await logsIn(server)).toBe(false);
  for (let count = 1; count <= 33; count++)
    expect(await addKey(server, 'bob', newSshKey().public, helpdesk)).toBe(count <= 32 ? 200 : 400);
});

it('an SSH key is added and removed on all replicated sites', async () => {
  const [one, other] = [await startSftp(), await startSftp()];
  await other.status(ROOT, 'DELETE', '/docs');
  await one.addUser('ada', ALL);
  await addKey(one, 'ada');
  const aliases = { MC_HOST_one: aliasOf(one), MC_HOST_other: aliasOf(other) };
  expect(await runMts(['admin', 'replicate', 'add', 'one', 'other'], aliases)).toMatchObject({ code: 0 });
  await expect.poll(() => logsIn(other), { timeout: WAIT_MS }).toBe(true);
  await mts(other, `admin user sshkey remove t ada ${FINGERPRINT}`);
  await expect.poll(() => logsIn(one), { timeout: WAIT_MS }).toBe(false);
  await addKey(other, 'ada');
  await expect.poll(() => logsIn(one), { timeout: WAIT_MS }).toBe(true);
});

it("a disabled user's access key is disconnected, and cannot log in", async () => {
  const server = await startSftp();
  await server.addUser('ada', ALL);
  await server.admin('PUT', 'add-service-account', { ...keysOf('app'), targetUser: 'ada' });
  const session = await Session.open(server, keysOf('app'));
  await server.admin('PUT', 'set-user-status?accessKey=ada&status=disabled');
  await session.closed;
  await expect(Session.open(server, keysOf('app'))).rejects.toThrow(/authentication methods failed/);
});
