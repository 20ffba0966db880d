/**
 * Data that release 0.5 (commit 81334c52) wrote opens intact. Its server and commands made `released-format-6.tar.gz`.
 * Its provisioning record is tested in `released-provisioning.test.ts`.
 *
 * - `d{1...4}`: `photos/kept` was written with parity 1, and the other objects with 2. Three drives lost `lost`,
 *   `acknowledged` and the data of `truncated`. A heal listed them, the loss of `acknowledged` was accepted, and the
 *   scanner counted the rest. `losses.json` is the output of `cluster losses --json`. The user ada got the SSH keys
 *   `ada.key` and `revoked.key`, and the second was removed. `backup/tree` is a `mirror --preserve --links` of a
 *   directory.
 * - `files`: the same mirror to `current`. After the file was changed and the link removed, it ran with `--backup-dir
 *   old`.
 * - `objects`: `mirror --metadata-files` of a bucket to `current`, and with `--backup-dir old` after an overwrite.
 * - `old{1...2}` and `new{1...4}`: the server ran with these relative paths, and was stopped when a resize had moved 29
 *   of 40 keys. Each has two versions, and two have a delete marker. `versions.json` is the listing from before the
 *   resize.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';

import { allSets, openDeployment, parseDriveArguments } from '../../src/engine/cluster/index.js';
import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { openServer } from '../../src/server/main/server.js';
import { silentLog, SystemClock, systemRandom } from '../../src/shared/base/index.js';
import { systemHosts } from '../../src/shared/net/index.js';
import { sdkOf } from '../support/backups/programs.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { driveAt } from '../support/doubles/kept-threads.js';
import { storeOver } from '../support/drives/deployment.js';
import { temporaryFolder } from '../support/folders.js';
import { keysOf } from '../support/servers/access-fixture.js';
import { Session, sftpOptions, statusOf } from '../support/servers/sftp-fixture.js';
import { until } from '../support/wait.js';

const ARCHIVE = join(import.meta.dirname, '../support/fixtures/released-format-6.tar.gz');
const WORKING_DIRECTORY = process.cwd();
const DRIVES = 'd{1...4}';
const ADMIN = { accessKey: 'minioadmin', secretKey: 'minioadmin' };

let root: string & Disposable;

const at = (name: string): string => join(String(root), name);
const textOf = (name: string): string => readFileSync(at(name), 'utf8');

beforeEach(() => {
  root = temporaryFolder('format-6');
  execFileSync('tar', ['xpzf', ARCHIVE, '-C', String(root), '--strip-components=1']);
});
afterEach(() => {
  process.chdir(WORKING_DIRECTORY);
  root[Symbol.dispose]();
});

const mts = ({ url }: RunningServer, ...words: string[]): Promise<Ended> =>
  runMts(words, { MC_HOST_srv: url.replace('//', '//minioadmin:minioadmin@') });

it('cluster losses lists the same stored lost versions before and after a heal, and omits the loss that was acknowledged', async () => {
  await using server = await startServer({ drives: [at(DRIVES)] });
  const listed = textOf('losses.json')
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line));
  expect(listed).toMatchObject([
    { bucket: 'photos', key: 'lost', size: 4 },
    { bucket: 'photos', key: 'truncated', size: 1_000_000 },
  ]);
  expect(await mts(server, 'cluster', 'losses', '--json', 'srv')).toMatchObject({ code: 1, objects: listed });
  expect((await mts(server, 'heal', '-r', 'srv/photos')).stdout).toContain('Lost:\t2 versions');
  expect(await mts(server, 'cluster', 'losses', '--json', 'srv')).toMatchObject({ code: 1, objects: listed });
  expect((await mts(server, 'cluster', 'losses', '--keys', 'srv/photos')).stdout).toBe('lost\ntruncated\n');
});

it('the number of versions for each parity is read from the inventory that the scanner stored in format 6', async () => {
  // A server would replace the inventory with its first scan, so the store is opened without background work.
  const { pools } = await parseDriveArguments([at(DRIVES)], {
    listen: { host: undefined, port: 0 },
    hosts: systemHosts,
  });
  const opened = await openDeployment({
    clock: new SystemClock(),
    random: systemRandom,
    log: silentLog,
    layouts: pools,
    openDrive: ({ path }) => driveAt(path),
    makeFolder: async ({ path }) => void (await mkdir(path, { recursive: true })),
    removeFolder: ({ path }) => rmdir(path),
    allowRootDrive: true,
    standardClass: undefined,
    reducedClass: undefined,
    monitor: { intervalMs: 60_000, schedule: () => () => {} },
  });
  const store = storeOver(opened);
  try {
    await store.recover();
    expect(store.healing.storedParity(allSets(opened.deployment)[0]!)).toEqual({
      lowest: 1,
      counted: {
        atMs: 1_798_943_548_638,
        parities: [
          { parity: 1, isReduced: false, versions: 1, bytes: 'low parity'.length },
          // The five versions are `truncated`, and the file, the link and the two directories of `backup/tree`.
          { parity: 2, isReduced: false, versions: 5, bytes: 1_000_000 + 'first'.length + 'private/file'.length },
        ],
      },
    });
  } finally {
    await store.idle();
    await opened.close();
  }
});

it("accepts a user's SSH key, and refuses the one that was removed", async () => {
  const server = await openServer({
    ...ADMIN,
    drives: [at(DRIVES)],
    sftp: sftpOptions(),
    address: '127.0.0.1:0',
    allowRootDrive: true,
    environment: {},
    log: silentLog,
  });
  const logIn = (file: string): Promise<Session> =>
    Session.open({ sftpPort: server.frontEnds.sftp!.port }, keysOf('ada'), {
      privateKey: textOf(file),
      authHandler: ['publickey'],
    });
  try {
    expect(await (await logIn('ada.key')).text('/photos/kept')).toBe('low parity');
    expect(await statusOf(logIn('revoked.key'))).toContain('authentication methods failed');
  } finally {
    await server.close(0);
  }
});

it('a resize that release 0.5 began finishes with every version intact, and until then the server needs both the old and the new drives', async () => {
  // A job continues at its checkpoint only if the drive arguments are the same.
  process.chdir(String(root));
  const [old, wanted] = ['old{1...2}', 'new{1...4}'];
  const before = JSON.parse(textOf('versions.json'), (name, value: unknown) =>
    name === 'LastModified' ? new Date(value as string) : value,
  ) as object;
  for (const layout of [old, wanted]) await expect(startServer({ drives: [layout] })).rejects.toThrow('missing');
  {
    await using both = await startServer({ drives: [old, 'resize-to', wanted] });
    const ended = await until(async () => {
      const { objects } = await mts(both, 'admin', 'jobs', 'list', '--json', 'srv');
      const moves = objects.filter(({ kind }) => kind === 'decommission');
      return moves.every(({ state }) => state !== 'running') && moves;
    });
    expect(ended).toMatchObject([{ id: 'decommission-31030837', state: 'completed' }]);
    expect((await mts(both, 'cluster', 'resize', 'srv', wanted)).stdout).toContain('All data has moved');
  }

  await using server = await startServer({ drives: [wanted] });
  const s3 = sdkOf(server);
  onTestFinished(() => s3.destroy());
  const listing = await s3.listObjectVersions({ Bucket: 'data' });
  expect(listing).toMatchObject(before);
  expect(listing.DeleteMarkers).toMatchObject([{ Key: 'key10' }, { Key: 'key48' }]);
  expect(listing.Versions).toHaveLength(80);
  for (const [index, { Key = '', VersionId }] of listing.Versions!.entries()) {
    const written = `${index % 2 === 0 ? 'second' : 'first'} ${Key}`.repeat(/^key[24]9$/.test(Key) ? 30_000 : 1);
    const { Body } = await s3.getObject({ Bucket: 'data', Key, VersionId });
    expect((await Body!.transformToString()) === written, `${Key} ${VersionId}`).toBe(true);
  }
});

it('restores links, modes and times from a bucket and from a backup directory', async () => {
  await using server = await startServer({ drives: [at(DRIVES)] });
  for (const [name, source] of Object.entries({ bucket: 'srv/backup/tree', directory: at('files/old') })) {
    expect(await mts(server, 'mirror', '--preserve', '--links', source, at(name))).toMatchObject({ code: 0 });
    expect(readlinkSync(at(`${name}/link`))).toBe('private/file');
    expect(textOf(`${name}/private/file`)).toBe('first');
    const mtime = new Date('2001-02-03T04:05:06Z');
    expect(statSync(at(`${name}/private/file`))).toMatchObject({ mode: 0o100_640, mtime });
    expect(statSync(at(`${name}/private`))).toMatchObject({ mode: 0o40_750, mtime });
  }
});

it('restores the headers, metadata and tags of objects from their metadata files', async () => {
  await using server = await startServer();
  const s3 = sdkOf(server);
  onTestFinished(() => s3.destroy());
  await s3.createBucket({ Bucket: 'site' });
  expect(await mts(server, 'mirror', at('objects'), 'srv/site')).toMatchObject({ code: 0 });
  const editions = { 'current/page': 'second', 'old/page': 'first' };
  expect((await s3.listObjectsV2({ Bucket: 'site' })).Contents?.map(({ Key }) => Key)).toEqual(Object.keys(editions));
  for (const [Key, edition] of Object.entries(editions)) {
    const object = await s3.getObject({ Bucket: 'site', Key });
    expect(await object.Body!.transformToString()).toBe(`${edition} page`);
    expect(object).toMatchObject({ ContentType: 'text/html', CacheControl: 'no-cache', Metadata: { edition } });
    expect((await s3.getObjectTagging({ Bucket: 'site', Key })).TagSet).toEqual([{ Key: 'edition', Value: edition }]);
  }
});

it("rm --older-than measures the age of a backup from when it entered the backup directory, not from the file's modification time", async () => {
  // The files are from 2001 and 2002. In a backup directory of 0.5, their age counts from the unpacking of the archive.
  expect(await runMts(['rm', '-r', '--force', '--older-than', '3650d', at('files')], {})).toMatchObject({ code: 0 });
  expect(existsSync(at('files/current/private/file'))).toBe(false);
  expect(textOf('files/old/link')).toBe('first');
});
