// @module-tag system
/** Commands that ask on a terminal, or warn, when they can see that data or access is at risk. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import type { S3 } from '../../src/shared/client/index.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { onTerminal } from '../support/clients/pseudo-terminal.js';
import { clientOf, hostOf } from '../support/clients/tiers.js';
import { answer, withServer, type Reply } from '../support/doubles/fake-server.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { newSshKey } from '../support/servers/sftp-fixture.js';

const QUESTION = /\(y\/N\)/;
const folder = temporaryFolder('guards');
const at = (name: string): string => join(folder.toString(), name);
let server: RunningServer;
let s3: S3;

beforeAll(async () => {
  server = await startServer();
  s3 = clientOf(server);
});
afterAll(async () => {
  s3.transport.close();
  await server.close();
  folder[Symbol.dispose]();
});

const aliases = (): Record<string, string> => ({ MC_HOST_a: hostOf(server) });
const inScript = (line: string, environment = aliases()): Promise<Ended> => runMts(line.split(' '), environment);
/** An unexpected question is answered with the default, which is no. */
const typed = (line: string, keys = '\r', environment = aliases()): ReturnType<typeof onTerminal> =>
  onTerminal(line.split(' '), [[QUESTION, keys]], environment);
const containing = (text: string): string => expect.stringContaining(text) as string;

describe('undo', () => {
  beforeAll(async () => {
    await s3.createBucket('kept');
    await s3.setVersioning('kept', 'Enabled');
  });
  const exists = (key: string): Promise<boolean> => s3.head('kept', key).then(Boolean, () => false);

  it('restores a deleted object without a question, and asks before a second run deletes it', async () => {
    await s3.put('kept', 'report', Buffer.from('a'));
    await s3.delete('kept', 'report');
    expect(await typed('undo a/kept/report')).toMatchObject({ code: 0 });
    expect(await typed('undo a/kept/report')).toEqual({ code: 1, screen: containing('the only version') });
    expect(await exists('report')).toBe(true);
    expect(await typed('undo a/kept/report', 'y\r')).toMatchObject({ code: 0 });
    expect(await exists('report')).toBe(false);
  });

  it('asks no question with --dry-run, --action or --force', async () => {
    for (const text of ['a', 'b', 'c']) await s3.put('kept', 'upload', Buffer.from(text));
    for (const flag of ['--dry-run', '--action PUT', '--force'])
      expect(await typed(`undo ${flag} a/kept/upload`), flag).toMatchObject({ code: 0 });
    expect(await inScript('undo --force a/kept/upload')).toMatchObject({ code: 0, stderr: '' });
    expect(await exists('upload')).toBe(false);
  });
});

it('admin user add names the SSH keys that a new secret key does not revoke', async () => {
  for (const secret of ['first-secret', 'second-secret'])
    expect(await inScript(`admin user add a ada ${secret}`)).toMatchObject({ code: 0, stderr: '' });
  writeFileSync(at('key.pub'), newSshKey().public);
  await inScript(`admin user sshkey add a ada ${at('key.pub')}`);
  const { stdout, stderr } = await inScript('admin user add a ada third-secret');
  expect(stdout).toBe('Added user `ada` successfully.\n');
  const [, removal = ''] = /still has 1 SSH key.*\n +mts (.*)/.exec(stderr) ?? [];
  expect(await inScript(removal.replaceAll("'", ''))).toMatchObject({ code: 0, stdout: containing('Removed SSH key') });
});

it('convert refuses a source that a server can write to', async () => {
  const line = `convert ${at('old')} ${at('new')}`;
  await using old = await ServerProcess.start([at('old')]);
  await old.mts('mb', 'srv/data');
  const stderr = containing(`in use by a running server (process ${old.pid})`);
  expect(await inScript(`${line} --dry-run`)).toMatchObject({ code: 0 });
  expect(await inScript(line)).toMatchObject({ code: 1, stderr });
  expect(existsSync(at('new'))).toBe(false);
  await old.end();
  await using _reader = await ServerProcess.start([at('old')], {}, { flags: ['--read-only'], probe: 'cluster/read' });
  expect(await inScript(line)).toMatchObject({ code: 0, stderr: '' });
});

it('a second convert fails if a user that the first one copied has been disabled on the source in the meantime', async () => {
  const line = `convert ${at('used')} ${at('outdated')}`;
  const change = async (...commands: string[]): Promise<void> => {
    await using old = await ServerProcess.start([at('used')]);
    for (const command of commands) await old.mts(...command.split(' '));
    await old.end();
  };
  await change('admin user add srv ada first-secret');
  expect(await inScript(line)).toMatchObject({ code: 0 });
  await change('admin user disable srv ada', 'mb srv/data');
  expect(await inScript(line)).toMatchObject({ code: 1, stderr: containing('users/ada/identity.json') });
});

describe('admin replicate remove', () => {
  const peer = (name: string, more: object = {}): object => ({
    name,
    online: true,
    pendingChanges: 0,
    errors: [],
    ...more,
  });
  const status = (peers: readonly object[], queued = 0, incomplete: readonly object[] = []): Reply => {
    const mts = { peers, incomplete };
    return answer(200, JSON.stringify({ Enabled: true, Metrics: { queued: { curr: { count: queued } } }, mts }));
  };
  const removed = answer(200, JSON.stringify({ status: 'Requested site(s) were removed successfully.' }));
  const withStatus = (
    reply: Reply,
    use: (environment: Record<string, string>, removals: () => number) => Promise<void>,
    info = answer(200, '{"enabled":true}'),
  ) =>
    withServer(
      [
        (asked, response) =>
          (asked.method === 'PUT' ? removed : asked.url.includes('/status') ? reply : info)(asked, response),
      ],
      (client, asked) =>
        use({ MC_HOST_a: hostOf(client.alias) }, () => asked.filter(({ method }) => method === 'PUT').length),
    );
  const lagging = peer('b', { pendingChanges: 2 });

  it('prompts on a terminal if a site still has changes to receive', () =>
    withStatus(status([lagging]), async (environment, removals) => {
      const line = 'admin replicate remove a b --force';
      expect(await typed(line, '\r', environment)).toEqual({ code: 1, screen: containing('b lacks 2 changes') });
      expect(removals()).toBe(0);
      expect(await typed(line, 'y\r', environment)).toMatchObject({ code: 0 });
      expect(removals()).toBe(1);
    }));

  it('prompts on a terminal if MinIO does not show whether a remaining site is online', () => {
    const sites = ['a', 'b', 'c'].map((name) => ({ name, deploymentID: name }));
    return withStatus(
      answer(403),
      async (environment, removals) => {
        const screen = containing('the state of sites b, c is unknown');
        expect(await typed('admin replicate remove a b --force', '\r', environment)).toEqual({ code: 1, screen });
        expect(removals()).toBe(0);
        expect(await typed('admin replicate remove a b c --force', '\r', environment)).toMatchObject({ code: 0 });
      },
      answer(200, JSON.stringify({ enabled: true, name: 'a', sites })),
    );
  });

  it.each([
    ['settings that a site lacks', '--all', status([lagging, peer('c')]), 'b lacks 2 changes'],
    ['the site of the alias', 'own', status([lagging]), 'b lacks 2 changes'],
    ['queued objects', 'b', status([peer('b')], 3), 'has 3 changes of objects'],
    ['an incomplete bucket', 'b', status([peer('b')], 0, [{ bucket: 'x', site: 'own', awaited: ['b'] }]), 'x on own'],
    ['sites that are in sync', '--all', status([peer('b')]), ''],
    ['an offline site', 'b', status([{ ...lagging, online: false }], 3), ''],
    ['the backlog of a site that stays', 'c', status([lagging, peer('c')], 3), ''],
    ['a status that the caller may not read', 'b', answer(403), ''],
  ])(
    'removes sites without a prompt in a script, and warns only if unreplicated changes would be left behind: %s',
    (_, sites, reply, warning) =>
      withStatus(reply, async (environment, removals) => {
        const ended = await inScript(`admin replicate remove a ${sites} --force`, environment);
        expect(ended).toMatchObject({ code: 0, stderr: warning && containing(warning) });
        expect(removals()).toBe(1);
      }),
  );
});
