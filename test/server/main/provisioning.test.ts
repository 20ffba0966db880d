/** The provisioning file of a starting server. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { startServer, type RunningServer } from '../../../src/server/main/start-server.js';
import { silentLog, type Log } from '../../../src/shared/base/index.js';
import { runMts } from '../../support/clients/mts.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { temporaryFolder } from '../../support/folders.js';
import { until } from '../../support/wait.js';

const user = (accessKey: string, ...policies: string[]): object => ({ accessKey, secretKey: 'user-secret', policies });
const KEY = { accessKey: 'leaked', user: 'ann', secretKey: 'key-secret' };
const FIRST = { buckets: [{ name: 'files' }], users: [user('ann', 'readwrite'), user('bob')], accessKeys: [KEY] };

function start(folder: string, file: object, log: Log = silentLog): Promise<RunningServer> {
  writeFileSync(join(folder, 'file.json'), JSON.stringify(file));
  return startServer({ drives: [join(folder, 'drive')], apply: join(folder, 'file.json'), log });
}

/** Starts a server with a provisioning file, runs mts commands, and returns the output of `mts export`. */
const restarting =
  (folder: string) =>
  async (file: object, ...commands: string[]): Promise<Record<string, unknown>> => {
    await using server = await start(folder, file);
    const alias = { MC_HOST_srv: server.url.replace('//', '//minioadmin:minioadmin@') };
    for (const command of commands) expect(await runMts(command.split(' '), alias)).toMatchObject({ code: 0 });
    return (await runMts(['export', '--json', 'srv'], alias)).objects[0]!;
  };

it('a start undoes manual changes, but restores a removed account only once the provisioning file gives it a new secret key', async () => {
  using folder = temporaryFolder('provisioning');
  const restart = restarting(String(folder));
  await restart(
    FIRST,
    'admin accesskey remove srv leaked',
    'admin user remove srv bob',
    'admin policy detach srv readwrite --user ann',
    'rb srv/files',
  );
  const second = await restart(FIRST);
  expect(second).toMatchObject({
    buckets: [{ name: 'files' }],
    users: [{ accessKey: 'ann', policies: ['readwrite'] }],
  });
  expect(second).not.toHaveProperty('accessKeys');

  const third = await restart({ users: [user('ann')], accessKeys: [{ ...KEY, secretKey: 'renewed-secret' }] });
  expect(third).toMatchObject({ users: [{ policies: [] }], accessKeys: [{ accessKey: 'leaked' }] });
});

it.each(['info', 'remove'])(
  'a start restores the group membership of a removed user only if the provisioning file gives them a new secret key: after "group %s"',
  async (verb) => {
    using folder = temporaryFolder('provisioning');
    const restart = restarting(String(folder));
    const group = (name: string): object => ({ name, members: ['ann', 'bob'], policies: ['readonly'] });
    await restart(
      { users: [user('ann'), user('bob')], groups: [group('limited')] },
      'admin user remove srv ann',
      'admin user remove srv bob',
      `admin group ${verb} srv limited`,
    );
    const users = [user('ann'), { ...user('bob'), secretKey: 'renewed-secret' }];
    const state = await restart({ users, groups: [group('limited'), group('new')], accessKeys: [KEY] });
    expect(state).toMatchObject({
      users: [{ accessKey: 'bob' }],
      groups: [{ members: ['bob'], policies: ['readonly'] }, { members: ['bob'] }],
    });
    expect(state).not.toHaveProperty('accessKeys');
  },
);

it('a start with a provisioning file warns of the entries that it skips because their user was removed', async () => {
  using folder = temporaryFolder('provisioning');
  await restarting(String(folder))(FIRST, 'admin user remove srv ann');
  const warn = vi.fn<Log['warn']>();
  await (await start(String(folder), { ...FIRST, buckets: [{ name: 'more' }] }, { ...silentLog, warn })).close();
  expect(warn.mock.calls.flatMap(([message]) => /^(.*) does not match/.exec(message)?.[1] ?? []).sort()).toEqual([
    'access key leaked',
    'user ann',
  ]);
});

it('a start with a provisioning file does not restore a removed user whom mts apply had created', async () => {
  using folder = temporaryFolder('provisioning');
  const [restart, path] = [restarting(String(folder)), join(String(folder), 'next.json')];
  writeFileSync(path, JSON.stringify(FIRST));
  const revoked = await restart({}, `apply srv ${path}`, 'admin user remove srv bob');
  expect((await restart({ ...FIRST, buckets: [{ name: 'more' }] }))['users']).toEqual(revoked['users']);
});

it('the server does not start with an invalid provisioning file, or on empty drives with a file that cannot be applied', async () => {
  using folder = temporaryFolder('provisioning');
  await expect(start(String(folder), { bukets: [] })).rejects.toThrow('did you mean "buckets"');
  expect(existsSync(join(String(folder), 'drive'))).toBe(false);
  await expect(start(String(folder), { users: [user('ann', 'readonyl')] })).rejects.toThrow('did you mean "readonly"');
});

it(
  'a cluster with root access disabled applies the provisioning file once, and no node is ready before that',
  { tags: ['long'] },
  async () => {
    using folder = temporaryFolder('provisioning');
    const env = { MTS_APPLY_FILE: join(String(folder), 'file.json'), MINIO_API_ROOT_ACCESS: 'off' };
    writeFileSync(env.MTS_APPLY_FILE, JSON.stringify(FIRST));
    await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2, env });
    cluster.node(1).launch();
    await until(async () => (await cluster.node(1).health('live')) === 200);
    expect(await cluster.node(1).health('ready')).toBe(503);
    cluster.node(2).launch();
    for (const node of cluster.nodes) {
      await until(async () => (await node.health('ready')) === 200);
      expect(
        await runMts(['ls', 'srv/files'], { MC_HOST_srv: node.url.replace('//', '//leaked:key-secret@') }),
      ).toMatchObject({ code: 0 });
    }
    expect(cluster.output.match(/\d changes/g)?.sort()).toEqual(['0 changes', '4 changes']);
  },
);
