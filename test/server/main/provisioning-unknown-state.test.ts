// @module-tag long
/** A start with a provisioning file grants nothing on the basis of a record or a peer site that may be out of date. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer, type RunningServer, type StartServerOptions } from '../../../src/server/main/start-server.js';
import { runMts } from '../../support/clients/mts.js';
import { temporaryFolder } from '../../support/folders.js';
import { reservePort } from '../../support/ports.js';
import { until } from '../../support/wait.js';

const user = (accessKey: string, policies: string[] = [], secretKey = 'user-secret'): object => ({
  accessKey,
  secretKey,
  policies,
});
const urlOf = ({ url, accessKey, secretKey }: RunningServer): string =>
  url.replace('//', `//${accessKey}:${secretKey}@`);

async function mts(servers: Readonly<Record<string, RunningServer>>, command: string): Promise<unknown> {
  const aliases = Object.entries(servers).map(([name, server]) => [`MC_HOST_${name}`, urlOf(server)] as const);
  const result = await runMts([...command.split(' '), '--json'], Object.fromEntries(aliases));
  expect(result).toMatchObject({ code: 0 });
  return result.objects[0];
}

function deployment() {
  const folder = temporaryFolder('provisioning');
  const [drive, apply] = [join(String(folder), 'drive'), join(String(folder), 'file.json')];
  function open(file: object, options: StartServerOptions = {}): Promise<RunningServer> {
    writeFileSync(apply, JSON.stringify(file));
    return startServer({ drives: [drive], apply, ...options });
  }
  /** Starts with a file, runs commands, and returns the export. */
  async function start(file: object, commands: readonly string[] = [], options?: StartServerOptions) {
    await using srv = await open(file, options);
    for (const command of commands) await mts({ srv }, command);
    return await mts({ srv }, 'export srv');
  }
  /** Leaves the drive as MinIO or release 0.5 would, which do not record the secret keys that they remove. */
  const forgetRetired = (): void => rmSync(join(drive, '.minio.sys/mts/retired-secrets'), { recursive: true });
  return { open, start, forgetRetired, drive, apply, [Symbol.dispose]: () => folder[Symbol.dispose]() };
}

const NEW_ROOT = { accessKey: 'minioadmin', secretKey: 'another-root-secret' };

it('keeps a revocation on an entry that a start had skipped and "mts apply" has created', async () => {
  using server = deployment();
  await server.start({});
  const own = join(server.drive, '../own.json');
  const Statement = [{ Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' }];
  writeFileSync(own, JSON.stringify({ Version: '2012-10-17', Statement }));
  const users = [user('ann', ['own', 'readwrite'])];
  await server.start({ users }, [
    `admin policy create srv own ${own}`,
    `apply srv ${server.apply}`,
    'admin policy detach srv readwrite --user ann',
  ]);
  expect(await server.start({ users, buckets: [{ name: 'more' }] })).toMatchObject({ users: [{ policies: ['own'] }] });
});

it('creates a skipped bucket once an edit corrects it', async () => {
  using server = deployment();
  const encryption = { Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }] };
  await server.start({});
  await server.start({ buckets: [{ name: 'files', encryption }] });
  await server.start({ buckets: [{ name: 'files', encryption }], users: [user('ann')] });
  expect(await server.start({ buckets: [{ name: 'files' }] })).toMatchObject({ buckets: [{ name: 'files' }] });
});

it('does not restore a user that another server removed, when the root password changes with an edit', async () => {
  using server = deployment();
  await server.start({ users: [user('ann'), user('bob')] }, ['admin user remove srv ann']);
  server.forgetRetired();
  for (const added of ['cat', 'dan']) {
    const state = await server.start({ users: [user('ann'), user('bob'), user(added)] }, [], NEW_ROOT);
    expect(JSON.stringify(state)).not.toContain('"ann"');
    expect(JSON.stringify(state)).toContain(`"${added}"`);
  }
  expect(JSON.stringify(await server.start({ users: [user('ann', [], 'new-secret')] }, [], NEW_ROOT))).toContain(
    '"ann"',
  );
});

it.each(['before', 'with'])(
  'does not restore a secret key that another server replaced, if the root password changes %s an edit',
  async (when) => {
    using server = deployment();
    const file = { users: [user('ann', ['readwrite'])] };
    await server.start(file, ['admin user add srv ann second-secret']);
    server.forgetRetired();
    if (when === 'before') await server.start(file, [], NEW_ROOT);
    await using srv = await server.open({ ...file, buckets: [{ name: 'more' }] }, NEW_ROOT);
    await mts({ ann: { ...srv, accessKey: 'ann', secretKey: 'second-secret' } }, 'ls ann');
  },
);

it.each([3, 40])(
  'rotates secret keys together with the root password, but restores none that another server replaced (%i users)',
  async (count) => {
    using server = deployment();
    const names = Array.from({ length: count - 1 }, (_, index) => `user${index}`);
    const fileWith = (secret: string): object => ({
      users: [user('ann', ['readwrite']), ...names.map((name) => user(name, ['readwrite'], secret))],
    });
    await server.start(fileWith('first-secret'), ['admin user add srv ann second-secret']);
    server.forgetRetired();
    await using srv = await server.open(fileWith('rotated-secret'), NEW_ROOT);
    await mts({ ann: { ...srv, accessKey: 'ann', secretKey: 'second-secret' } }, 'ls ann');
    // In the large file, two users share a digest with ann and are skipped with her.
    for (const accessKey of names.slice(count === 3 ? 0 : 2))
      await mts({ other: { ...srv, accessKey, secretKey: 'rotated-secret' } }, 'ls other');
  },
);

it('creates a removed user with a new secret key, when the root password changes with that edit', async () => {
  using server = deployment();
  await server.start({ users: [user('ann')] }, ['admin user remove srv ann']);
  expect(await server.start({ users: [user('ann', [], 'new-secret')] }, [], NEW_ROOT)).toMatchObject({
    users: [{ accessKey: 'ann' }],
  });
});

it('revokes access and creates buckets while a peer site is offline, but overwrites no revocation with a grant', async () => {
  using server = deployment();
  const [port, peerPort] = [await reservePort(), await reservePort()];
  const openPeer = (): Promise<RunningServer> => startServer({ drives: [`${server.drive}-peer`], port: peerPort });
  {
    await using one = await server.open({ users: [user('ann', ['readwrite']), user('bob', ['readwrite'])] }, { port });
    await using two = await openPeer();
    await mts({ one, two }, 'admin replicate add one two');
    await until(
      async () => JSON.stringify(await mts({ two }, 'export two')).match(/"readwrite"\]/g)?.length === 2,
      'the users',
    );
    await mts({ two }, 'admin policy detach two readwrite --user ann');
  }
  const edited = { buckets: [{ name: 'more' }], users: [user('ann', ['readonly', 'readwrite']), user('bob')] };
  await using one = await server.open(edited, { port });
  expect(await mts({ one }, 'export one')).toMatchObject({
    buckets: [{ name: 'more' }],
    users: [{}, { policies: [] }],
  });
  await using two = await openPeer();
  for (const srv of [one, two])
    await until(
      async () => !JSON.stringify(await mts({ srv }, 'export srv')).includes('"readwrite"]'),
      'both revocations',
    );
});
