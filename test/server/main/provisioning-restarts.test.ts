// @module-tag long
/** What a start with a provisioning file does after an operator has changed the server, and when it is refused. */
import { hash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer, type StartServerOptions } from '../../../src/server/main/start-server.js';
import { runMts } from '../../support/clients/mts.js';
import { temporaryFolder } from '../../support/folders.js';

const user = (accessKey: string, more: object = {}): object => ({ accessKey, secretKey: 'user-secret', ...more });
const policy = (name: string, Effect: string, action = 's3:GetObject'): object => ({
  name,
  policy: { Version: '2012-10-17', Statement: [{ Effect, Action: [action], Resource: ['arn:aws:s3:::*'] }] },
});
const cors = (...names: string[]): object => ({
  CORSRules: names.map((name) => ({ AllowedOrigins: [`https://${name}`], AllowedMethods: ['GET'] })),
});
const MIXED = {
  name: 'mixed',
  policy: {
    Version: '2012-10-17',
    Statement: [
      { Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::*'] },
      { Effect: 'Deny', Action: ['s3:PutObject'], Resource: ['arn:aws:s3:::*'] },
    ],
  },
};
const TEAM = { name: 'team', members: ['ann'], policies: ['mixed'] };
const ENCRYPTION = { Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }] };
const MORE = { buckets: [{ name: 'more' }] };

function deployment() {
  const folder = temporaryFolder('provisioning');
  const [drive, apply] = [join(String(folder), 'drive'), join(String(folder), 'file.json')];
  /** Starts with a file and runs commands. Returns the export, and the log messages about the file. */
  async function start(file: object, commands: readonly string[] = [], options: StartServerOptions = {}) {
    const logged: string[] = [];
    const to = (level: string) => (message: string) => void logged.push(`${level}: ${message.replace(apply, 'FILE')}`);
    const log = { info: to('info'), warn: to('warn'), error: to('error') };
    writeFileSync(apply, JSON.stringify(file));
    await using server = await startServer({ drives: [drive], apply, log, ...options });
    const alias = { MC_HOST_srv: server.url.replace('//', '//minioadmin:minioadmin@') };
    for (const command of commands) expect(await runMts(command.split(' '), alias)).toMatchObject({ code: 0 });
    const [state] = (await runMts(['export', '--json', 'srv'], alias)).objects;
    return { state, logged: logged.filter((line) => /FILE|mts apply|quota/.test(line)) };
  }
  return { start, drive, folder: String(folder), [Symbol.dispose]: () => folder[Symbol.dispose]() };
}

it.each<[string, object, string[], object, object]>([
  [
    'detaches the policies that it does not list, except a Deny that was attached by hand',
    { policies: [policy('deny', 'Deny')], users: [user('ann', { policies: ['readwrite', 'writeonly'] })] },
    ['admin policy attach srv readonly deny --user ann'],
    { users: [user('ann', { policies: ['writeonly'] })] },
    { users: [{ policies: ['deny', 'writeonly'] }] },
  ],
  [
    'keeps only the denials of a policy with both effects that was attached or detached by hand',
    { policies: [MIXED], users: [user('ann', { policies: [] }), user('bob', { policies: ['mixed'] })] },
    ['admin policy attach srv mixed --user ann', 'admin policy detach srv mixed --user bob'],
    { users: [user('ann', { policies: [] }), user('bob', { policies: ['mixed'] })] },
    {
      policies: [MIXED, policy('mts-denials-of-mixed', 'Deny', 's3:PutObject')],
      users: [{ policies: ['mts-denials-of-mixed'] }, { policies: ['mts-denials-of-mixed'] }],
    },
  ],
  [
    'keeps the denials of a group for a member who was added or removed by hand',
    { policies: [MIXED], users: [user('ann'), user('bob')], groups: [TEAM] },
    ['admin group add srv team bob', 'admin group remove srv team ann'],
    { groups: [TEAM] },
    {
      users: [{ policies: ['mts-denials-of-mixed'] }, { policies: ['mts-denials-of-mixed'] }],
      groups: [{ members: [] }],
    },
  ],
  [
    'takes away beside an unknown policy, adds nothing to its holders, and applies the rest',
    { users: [user('ann', { policies: ['readwrite'] })] },
    [],
    {
      users: [user('ann', { policies: ['readonly', 'typo'] }), user('bob', { policies: ['typo'] }), user('cat')],
    },
    { users: [{ accessKey: 'ann', policies: [] }, { accessKey: 'cat' }] },
  ],
  [
    'skips the entries that the server refuses, and applies the rest',
    { buckets: [{ name: 'files' }], users: [user('ann', { policies: ['readwrite'] })] },
    [],
    {
      buckets: [
        { name: 'files', encryption: ENCRYPTION, tags: { a: 'b' } },
        { name: 'secret', encryption: ENCRYPTION },
      ],
      users: [user('minioadmin'), user('ann', { policies: [] }), { accessKey: 'bob' }, user('cat')],
      accessKeys: [user('KEY', { user: 'ann', expiration: '2999-01-01' })],
    },
    {
      buckets: [{ name: 'files', tags: { a: 'b' } }],
      users: [{ accessKey: 'ann', policies: [] }, { accessKey: 'cat' }],
    },
  ],
  [
    'replaces a list that no file has declared before',
    { users: [user('ann')] },
    ['admin policy attach srv readonly --user ann'],
    { users: [user('ann', { policies: ['writeonly'] })] },
    { users: [{ policies: ['writeonly'] }] },
  ],
  [
    'leaves a user disabled when their secret key changes',
    { users: [user('ann', { status: 'enabled' })] },
    ['admin user disable srv ann'],
    { users: [user('ann', { status: 'enabled', secretKey: 'another-secret' })] },
    { users: [{ status: 'disabled' }] },
  ],
  [
    'does not restore a removed access key when only its description changes',
    { users: [user('ann')], accessKeys: [user('KEY', { user: 'ann' }), user('OTHER', { user: 'ann' })] },
    ['admin accesskey remove srv KEY'],
    { accessKeys: [user('KEY', { user: 'ann', description: 'new' }), user('NEW', { user: 'ann' })] },
    { accessKeys: [{ accessKey: 'NEW' }, { accessKey: 'OTHER' }] },
  ],
  [
    'does not restore a removed bucket',
    { buckets: [{ name: 'changed', tags: { a: 'b' } }, { name: 'same' }] },
    ['rb srv/changed', 'rb srv/same'],
    { buckets: [{ name: 'changed', tags: { a: 'b' }, quota: { size: 1024 } }, { name: 'same' }, { name: 'new' }] },
    { buckets: [{ name: 'new' }] },
  ],
  [
    'restores a removed Deny for a new user who has it',
    { policies: [policy('deny', 'Deny'), policy('unused', 'Deny')] },
    ['admin policy remove srv deny', 'admin policy remove srv unused'],
    { policies: [policy('deny', 'Deny'), policy('unused', 'Deny')], users: [user('ann', { policies: ['deny'] })] },
    { policies: [{ name: 'deny' }, { name: 'unused' }], users: [{ policies: ['deny'] }] },
  ],
  [
    'attaches a removed policy again once it only denies',
    { policies: [policy('own', 'Allow')], users: [user('ann', { policies: ['own'] })] },
    ['admin policy detach srv own --user ann', 'admin policy remove srv own'],
    { policies: [policy('own', 'Deny')], users: [user('ann', { policies: ['own'] })] },
    { policies: [{ name: 'own' }], users: [{ policies: ['own'] }] },
  ],
  [
    'does not attach a detached policy again when the file changes it',
    { policies: [policy('own', 'Deny')], users: [user('ann', { policies: ['own'] })] },
    ['admin policy detach srv own --user ann'],
    { policies: [policy('own', 'Allow')], users: [user('ann', { policies: ['own'] })] },
    { users: [{ policies: [] }] },
  ],
  [
    'does not restore a removed group, or the policy that was detached from another',
    {
      users: [user('ann'), user('bob')],
      groups: [
        { name: 'gone', members: [] },
        { name: 'team', members: ['ann'], policies: ['readonly'] },
      ],
    },
    ['admin group remove srv gone', 'admin policy detach srv readonly --group team'],
    {
      groups: [
        { name: 'gone', members: [] },
        { name: 'team', members: ['ann', 'bob'], policies: ['readonly'] },
      ],
    },
    { groups: [{ name: 'team', members: ['ann', 'bob'], policies: [] }] },
  ],
  [
    'applies another order of CORS rules',
    { buckets: [{ name: 'web', cors: cors('a', 'b') }] },
    [],
    { buckets: [{ name: 'web', cors: cors('b', 'a') }] },
    { buckets: [{ cors: cors('b', 'a') }] },
  ],
])('a changed file %s', async (_, first, commands, second, state) => {
  using server = deployment();
  await server.start(first, commands);
  expect((await server.start(second)).state).toMatchObject(state);
});

it('logs whether the file is applied or unchanged', async () => {
  using server = deployment();
  const file = { buckets: [{ name: 'files', quota: { rate: 1 } }], users: [user('ann')] };
  const logs: string[][] = [];
  for (const next of [file, file, MORE, file]) logs.push((await server.start(next)).logged);
  expect(logs).toEqual([
    [expect.stringMatching(/^warn: Bucket files: quota.rate/), 'info: applied FILE: 2 changes'],
    ['info: FILE is already applied'],
    ['info: applied FILE: 1 change'],
    [expect.stringMatching(/^warn: Bucket files: quota.rate/), 'info: applied FILE: 0 changes'],
  ]);
});

it('reports the hold policy of an interrupted run that a skipped file does not finish', async () => {
  using server = deployment();
  const path = join(server.folder, 'hold.json');
  writeFileSync(path, JSON.stringify((policy('', 'Deny') as { policy: object }).policy));
  await server.start(MORE, [`admin policy create srv mts-apply-in-progress ${path}`]);
  expect((await server.start(MORE)).logged.at(-1)).toMatch(/^error: a file is not completely applied/);
});

it('replaces a large Deny beside other changes, although both versions together exceed the size limit', async () => {
  using server = deployment();
  const denying = (prefix: string): object => {
    const Resource = Array.from({ length: 400 }, (_, index) => `arn:aws:s3:::files/${prefix}/${index}`).sort();
    return { Version: '2012-10-17', Statement: [{ Effect: 'Deny', Principal: '*', Action: 's3:GetObject', Resource }] };
  };
  const file = (prefix: string, attached: string): object => ({
    buckets: [{ name: 'files', policy: denying(prefix) }],
    users: [user('ann', { policies: [attached] })],
  });
  await server.start(file('old-prefix', 'readonly'));
  const { state } = await server.start(file('new-prefix', 'writeonly'));
  expect(state).toMatchObject({ users: [{ policies: ['writeonly'] }] });
  expect(new Set(JSON.stringify(state).match(/\w+-prefix/g))).toEqual(new Set(['new-prefix']));
});

it('starts read-only with a file, and reports what it has not applied', async () => {
  using server = deployment();
  await server.start({});
  expect((await server.start(MORE, [], { readOnly: true })).logged).toEqual([
    'warn: FILE is not applied, because the server is read-only',
    'warn: bucket more does not match FILE: the file declares it, but it does not exist',
  ]);
});

it('only revokes access if the record of the previous file is unreadable', async () => {
  using server = deployment();
  await server.start({ ...MORE, users: [user('ann', { policies: ['readwrite'] })] });
  const system = join(server.drive, '.minio.sys');
  cpSync(join(system, 'buckets/more/.metadata.bin'), join(system, 'mts/startup-file.json'), { recursive: true });
  const { state, logged } = await server.start({ users: [user('ann', { policies: ['readonly'] }), user('bob')] });
  expect(state).toMatchObject({ users: [{ accessKey: 'ann', policies: [] }] });
  expect(logged[0]).toMatch(/^error: FILE only takes away/);
});

it('sets no secret key whose list of retired ones is unreadable, and still removes its user', async () => {
  using server = deployment();
  await server.start({ ...MORE, users: [user('ann')] }, ['admin user add srv ann second-secret']);
  const [system, shards] = ['', 'mts/retired-secrets'].map((path) => join(server.drive, '.minio.sys', path));
  for (const shard of readdirSync(shards!))
    cpSync(join(system!, 'buckets/more/.metadata.bin'), join(shards!, shard), { recursive: true });
  await server.start({}, ['admin user remove srv ann']);
  const { state } = await server.start({ users: [user('ann', { secretKey: 'second-secret' }), user('bob')] });
  expect(state).toMatchObject({ users: [{ accessKey: 'bob' }] });
});

it('keeps neither a removed secret key nor its plain digest on the drives', async () => {
  using server = deployment();
  await server.start({ users: [user('ann')] }, ['admin user remove srv ann']);
  const stored = readdirSync(join(server.drive, '.minio.sys/mts'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
    .join();
  expect(stored).toContain('"digests"');
  for (const text of ['user-secret', '"user-secret"'])
    for (const form of [text, hash('sha256', text, 'hex'), hash('sha256', text, 'base64url').slice(0, 22)])
      expect(stored).not.toContain(form);
});
