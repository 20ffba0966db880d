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
const ENCRYPTION = { Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }] };
const MORE = { buckets: [{ name: 'more' }] };

function deployment() {
  const folder = temporaryFolder('provisioning');
  const [drive, apply] = [join(String(folder), 'drive'), join(String(folder), 'file.json')];
  /**
   * Starts a server with a provisioning file and runs mts commands. Returns the output of `mts export`, and the log
   * messages about the file.
   */
  async function start(file: object, commands: readonly string[] = [], options: StartServerOptions = {}) {
    const logged: string[] = [];
    const to = (level: string) => (message: string) => void logged.push(`${level}: ${message.replace(apply, 'FILE')}`);
    const log = { info: to('info'), warn: to('warn'), error: to('error') };
    writeFileSync(apply, JSON.stringify(file));
    await using server = await startServer({ drives: [drive], apply, log, ...options });
    const alias = { MC_HOST_srv: server.url.replace('//', '//minioadmin:minioadmin@') };
    for (const command of commands) expect(await runMts(command.split(' '), alias)).toMatchObject({ code: 0 });
    const [state] = (await runMts(['export', '--json', 'srv'], alias)).objects;
    return { state, logged: logged.filter((line) => /FILE|mts apply|quota|Deny/.test(line)) };
  }
  return { start, drive, folder: String(folder), [Symbol.dispose]: () => folder[Symbol.dispose]() };
}

it.each<[string, object, string[], object, object]>([
  [
    'only takes away in a list with an unknown policy, and applies the other fields and entries',
    { policies: [policy('deny', 'Deny')], users: [user('ann', { policies: ['deny', 'readwrite'] })] },
    [],
    {
      users: [user('ann', { policies: ['readonly', 'typo'], status: 'disabled' }), user('bob', { policies: ['typo'] })],
    },
    {
      users: [
        { status: 'disabled', policies: ['deny'] },
        { accessKey: 'bob', policies: [] },
      ],
    },
  ],
  [
    'only disables an access key that belongs to another user',
    { users: [user('ann'), user('bob')], accessKeys: [user('KEY', { user: 'ann', description: 'old' })] },
    [],
    { accessKeys: [user('KEY', { user: 'bob', description: 'new', status: 'disabled' })] },
    { accessKeys: [{ user: 'ann', description: 'old', status: 'disabled' }] },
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
    'leaves a group disabled, and changes its policies',
    { users: [user('ann')], groups: [{ name: 'team', members: ['ann'], status: 'enabled' }] },
    ['admin group disable srv team'],
    { groups: [{ name: 'team', status: 'enabled', policies: ['readonly'] }] },
    { groups: [{ status: 'disabled', policies: ['readonly'] }] },
  ],
  [
    'applies another order of CORS rules',
    { buckets: [{ name: 'web', cors: cors('a', 'b') }] },
    [],
    { buckets: [{ name: 'web', cors: cors('b', 'a') }] },
    { buckets: [{ cors: cors('b', 'a') }] },
  ],
])(
  'a restart with an edited provisioning file applies the changes that are valid and safe: it %s',
  async (_, first, commands, second, state) => {
    using server = deployment();
    await server.start(first, commands);
    expect((await server.start(second)).state).toMatchObject(state);
  },
);

it('logs the changes that the provisioning file makes, including the removal of a Deny', async () => {
  using server = deployment();
  const file = { policies: [policy('deny', 'Deny')], users: [user('ann', { policies: [] })] };
  expect((await server.start(file)).logged).toEqual(['info: applied FILE: 2 changes']);
  expect((await server.start(file, ['admin policy attach srv deny --user ann'])).logged).toEqual([
    'info: applied FILE: 0 changes',
  ]);
  expect((await server.start(file)).logged).toEqual([
    'warn: The Deny of policy deny ends for user ann, because the file does not list it.',
    'info: FILE updates user ann',
    'info: applied FILE: 1 change',
  ]);
});

it('a start applies skipped entries of an unchanged provisioning file once the cause is corrected', async () => {
  using server = deployment();
  await server.start(MORE);
  const path = join(server.folder, 'own.json');
  writeFileSync(path, JSON.stringify((policy('', 'Allow') as { policy: object }).policy));
  const file = { users: [user('ann', { policies: ['own'] })] };
  await server.start(file, [`admin policy create srv own ${path}`]);
  expect((await server.start(file)).state).toMatchObject({ users: [{ policies: ['own'] }] });
});

it('a start replaces a large Deny policy along with other changes, although its old and new text together exceed the size limit', async () => {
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

it('a read-only server starts with a provisioning file, and reports what it has not applied', async () => {
  using server = deployment();
  await server.start({});
  expect((await server.start(MORE, [], { readOnly: true })).logged).toEqual([
    'warn: FILE is not applied, because the server is read-only',
    'warn: bucket more does not match FILE: it does not exist; the server is read-only',
  ]);
});

it('a start reports differences but applies nothing while the provisioning record of an earlier release is unreadable', async () => {
  using server = deployment();
  await server.start(MORE);
  const system = join(server.drive, '.minio.sys');
  cpSync(join(system, 'buckets/more/.metadata.bin'), join(system, 'mts/startup-file.json'), { recursive: true });
  expect((await server.start({ users: [user('ann')] })).state).not.toHaveProperty('users');
  await server.start(MORE);
  expect((await server.start({ users: [user('ann')] })).state).toHaveProperty('users');
});

it("a start does not set a user's secret key while the list of their retired secret keys is unreadable, but can still remove the user", async () => {
  using server = deployment();
  await server.start({ ...MORE, users: [user('ann')] }, ['admin user add srv ann second-secret']);
  const [system, shards] = ['', 'mts/retired-secrets'].map((path) => join(server.drive, '.minio.sys', path));
  for (const shard of readdirSync(shards!))
    cpSync(join(system!, 'buckets/more/.metadata.bin'), join(shards!, shard), { recursive: true });
  await server.start({}, ['admin user remove srv ann']);
  const { state } = await server.start({ users: [user('ann', { secretKey: 'second-secret' }), user('bob')] });
  expect(state).toMatchObject({ users: [{ accessKey: 'bob' }] });
});

it('a start keeps neither a removed secret key nor its plain digest on the drives', async () => {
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
