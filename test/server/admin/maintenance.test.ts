// @module-tag long
/** `drive offline` and `drive online` on a single node with four drives, of which writes need three. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { inspectMetadata } from '../../../src/cli/offline/inspect/metadata-report.js';
import { startServer } from '../../../src/server/main/index.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { Operator } from '../../support/cluster/maintenance.js';
import { temporaryFolder } from '../../support/folders.js';
import { until } from '../../support/wait.js';

const STATE = '.minio.sys/mts/maintenance.json';
type Four = [string, string, string, string];

function fourDrives(): Four {
  const root = temporaryFolder('maintenance');
  onTestFinished(() => root[Symbol.dispose]());
  return [1, 2, 3, 4].map((number) => join(String(root), `drive${number}`)) as Four;
}

async function open(drives: readonly string[]) {
  const server = await startServer({ drives });
  const operator = new Operator(server.url, server.accessKey, server.secretKey);
  const close = (): Promise<void> => (operator[Symbol.dispose](), server.close());
  onTestFinished(close);
  const offline = (drive: string) => operator.calls.apply({ action: 'offline', drive });
  const online = (drive: string) => operator.calls.apply({ action: 'online', drive });
  return { server, operator, offline, online, close };
}

it('a drive that an operator took offline gets no writes, blocks taking a second drive offline, and gets the missed writes once it is online again', async () => {
  const drives = fourDrives();
  const [first, second] = drives;
  const { operator, offline, online } = await open(drives);
  await operator.s3.createBucket('photos');
  expect(await operator.calls.plan({ action: 'offline', drive: first })).toEqual({
    obstacles: [],
    isUnchanged: false,
    sets: [{ pool: 0, set: 0, readFailuresLeft: 1, writeFailuresLeft: 0 }],
  });
  expect(await operator.outOfService()).toEqual([]);
  expect(await offline(first)).toMatchObject({ files: 'released', unconfirmed: [] });
  await operator.s3.put('photos', 'missed', Buffer.from('text'));
  expect(readdirSync(join(first, 'photos'))).toEqual([]);
  expect(await inspectMetadata(join(second, STATE))).toMatchObject({
    kind: 'maintenance state',
    content: { entries: [{ kind: 'drive', name: first, by: 'minioadmin' }] },
  });
  await expect(offline(second)).rejects.toMatchObject({
    code: 'XMinioAdminMaintenanceRefused',
    message: expect.stringContaining(`drive ${first} was taken offline`) as string,
  });
  expect(await online(first)).toMatchObject({ isUnchanged: false, found: { disk: 'same' } });
  await operator.untilAllowed({ action: 'offline', drive: second });
  expect(readdirSync(join(first, 'photos'))).toEqual(['missed']);
  const changes = await until(async () => {
    const { events } = await operator.admin.history({ kinds: ['admin'], drive: first });
    return events.length >= 2 && events;
  });
  expect(changes).toMatchObject(
    ['DriveOffline', 'DriveOnline'].map((action) => ({ action, user: 'minioadmin', count: 1 })),
  );
});

it('of concurrent requests to take different drives offline, only one succeeds if the erasure set can spare only one drive', async () => {
  const drives = fourDrives();
  const { offline } = await open(drives);
  const outcomes = await Promise.allSettled(drives.map(offline));
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
});

it('a drive that has failed can be taken offline even if the set has no drive to spare', async () => {
  const drives = fourDrives();
  const { operator, offline } = await open(drives);
  await offline(drives[0]);
  renameSync(drives[1], `${drives[1]}.away`);
  await operator.untilAllowed({ action: 'offline', drive: drives[1] });
  expect((await offline(drives[1])).files).toBe('released');
});

it('a drive that an operator took offline stays offline after a restart, and once it is online again, an outdated maintenance state file does not take it offline', async () => {
  const drives = fourDrives();
  const [first, second] = drives;
  const before = await open(drives);
  await before.offline(first);
  await before.close();
  const stale = readFileSync(join(second, STATE));
  const restarted = await open(drives);
  expect(await restarted.operator.outOfService()).toEqual([first]);
  await restarted.online(first);
  await restarted.close();
  for (const drive of drives.slice(0, 3)) writeFileSync(join(drive, STATE), stale);
  expect(await (await open(drives)).operator.outOfService()).toEqual([]);
});

it('bringing a drive online refuses a disk of another deployment and ignores the maintenance state on that disk, but rebuilds an empty disk', async () => {
  const drives = fourDrives();
  const [first, second] = drives;
  const other = await open(drives);
  await other.offline(first);
  await other.close();
  renameSync(second, `${second}.foreign`);
  for (const drive of drives) rmSync(drive, { recursive: true, force: true });

  const before = await open(drives);
  await before.operator.s3.createBucket('photos');
  await before.operator.s3.put('photos', 'kept', Buffer.from('text'));
  await before.offline(second);
  rmSync(second, { recursive: true });
  cpSync(`${second}.foreign`, second, { recursive: true });
  expect((await before.online(second)).found).toEqual({
    disk: 'unusable',
    remark: expect.stringContaining('belongs to deployment') as string,
  });
  await before.close();
  const { operator, offline, online } = await open(drives);
  expect(await operator.outOfService()).toEqual([]);
  await offline(second);
  rmSync(second, { recursive: true });
  mkdirSync(second);
  expect((await online(second)).found?.disk).toBe('empty');
  await until(() => existsSync(join(second, 'photos/kept/xl.meta')));
});

it('maintenance calls are refused for an unknown drive or node, an invalid duration, a cordon of the only node, and a user without admin:ServiceStop', async () => {
  const drives = fourDrives();
  const { server, operator, offline } = await open(drives);
  const node = new URL(server.url).host;
  const invalid = { code: 'XMinioAdminInvalidArgument' };
  await expect(offline('/elsewhere')).rejects.toMatchObject(invalid);
  await expect(operator.calls.apply({ action: 'uncordon', node: 'other:9000' })).rejects.toMatchObject(invalid);
  for (const forMs of [0, -1, 31 * 86_400_000])
    await expect(operator.calls.apply({ action: 'cordon', node, forMs })).rejects.toMatchObject(invalid);
  expect((await operator.calls.plan({ action: 'cordon', node })).obstacles).toMatchObject([{ kind: 'layout' }]);

  const { users, policies } = new Identities(operator.s3);
  await users.add('watcher', 'watcher-secret');
  await policies.attach(['diagnostics'], { user: 'watcher' });
  using watcher = new Operator(server.url, 'watcher', 'watcher-secret');
  for (const action of ['offline', 'online'] as const)
    await expect(watcher.calls.apply({ action, drive: drives[0] })).rejects.toMatchObject({ code: 'AccessDenied' });
  for (const action of ['cordon', 'uncordon'] as const)
    await expect(watcher.calls.apply({ action, node })).rejects.toMatchObject({ code: 'AccessDenied' });
});
