// @module-tag long
/** What a start with a provisioning file does after an operator has changed the server, and when it is refused. */
import { cpSync, writeFileSync } from 'node:fs';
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
    'keeps a policy that was attached by hand, which may be a Deny, and detaches one that the file drops',
    { users: [user('ann', { policies: ['readwrite', 'writeonly'] })] },
    ['admin policy attach srv readonly --user ann'],
    { users: [user('ann', { policies: ['writeonly'] })] },
    { users: [{ policies: ['readonly', 'writeonly'] }] },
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
    'restores a removed bucket only if its entry changes',
    { buckets: [{ name: 'changed', tags: { a: 'b' } }, { name: 'same' }] },
    ['rb srv/changed', 'rb srv/same'],
    { buckets: [{ name: 'changed', tags: { a: 'b' }, quota: { size: 1024 } }, { name: 'same' }] },
    { buckets: [{ name: 'changed', tags: { a: 'b' }, quota: { size: 1024 } }] },
  ],
  [
    'restores a removed Deny for a new user who has it',
    { policies: [policy('deny', 'Deny'), policy('unused', 'Deny')] },
    ['admin policy remove srv deny', 'admin policy remove srv unused'],
    { policies: [policy('deny', 'Deny'), policy('unused', 'Deny')], users: [user('ann', { policies: ['deny'] })] },
    { policies: [{ name: 'deny' }], users: [{ policies: ['deny'] }] },
  ],
  [
    'attaches a removed policy again once the file changes it',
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

it('logs whether the file is applied, was applied last, or was applied before another', async () => {
  using server = deployment();
  const file = { buckets: [{ name: 'files', quota: { rate: 1 } }], users: [user('ann')] };
  const logs: string[][] = [];
  for (const next of [file, file, MORE, file]) logs.push((await server.start(next)).logged);
  expect(logs).toEqual([
    [expect.stringMatching(/^warn: Bucket files: quota.rate/), 'info: applied FILE: 2 changes'],
    ['info: FILE is already applied'],
    ['info: applied FILE: 1 change'],
    [expect.stringMatching(/^warn: FILE is skipped, because it was applied before another/)],
  ]);
});

it('reports the hold policy of an interrupted run that a skipped file does not finish', async () => {
  using server = deployment();
  const path = join(server.folder, 'hold.json');
  writeFileSync(path, JSON.stringify((policy('', 'Deny') as { policy: object }).policy));
  await server.start(MORE, [`admin policy create srv mts-apply-in-progress ${path}`]);
  expect((await server.start(MORE)).logged.at(-1)).toMatch(/^error: another file is not completely applied/);
});

it('does not start read-only with a file', async () => {
  using server = deployment();
  await server.start({});
  await expect(server.start(MORE, [], { readOnly: true })).rejects.toThrow('a read-only server cannot apply');
});

it('does not take an unreadable record for an empty one, which would restore what was revoked', async () => {
  using server = deployment();
  await server.start(MORE);
  const system = join(server.drive, '.minio.sys');
  cpSync(join(system, 'buckets/more/.metadata.bin'), join(system, 'mts/provisioning.json'), { recursive: true });
  await expect(server.start(MORE)).rejects.toThrow(/was not applied completely: .*provisioning.json/);
});
