/**
 * Data that release 0.6 (commit f75e3f6b) wrote opens intact. Its server and commands made `released-format-7.tar.gz`.
 * Its provisioning record is tested in `released-provisioning.test.ts`, and its sites in `released-sites.test.ts`.
 *
 * - `d{1...4}`: the bucket `vault` has object lock. `report` has two tagged versions, the second under legal hold;
 *   `sealed` is encrypted with SSE-S3; `large` has part files; `deleted` has a delete marker. `versions.jsonl` lists
 *   them. The user ada got a second secret key, and the user bob was removed.
 * - `files`: three editions of one file, dated 2001 to 2003, were mirrored to `current` with `--backup-dir old`.
 * - `small{1...2}`: the drives that a finished resize to `/srv/large{1...4}` has left behind.
 * - `old{1...2}` and `new{1...2}`: the server ran with these relative paths, and was stopped while it decommissioned
 *   the first pool. 32 of the 40 keys are in both pools, and are marked in the old one as moving. Each key has two
 *   versions, and two have a delete marker. `before-decommission.jsonl` is the listing from before.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { sdkOf } from '../support/backups/programs.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';

const ARCHIVE = join(import.meta.dirname, '../support/fixtures/released-format-7.tar.gz');
const WORKING_DIRECTORY = process.cwd();
const ADMIN = { accessKey: 'minioadmin', secretKey: 'minioadmin' };
const WITH_KMS = {
  MINIO_CI_CD: '1',
  MINIO_ROOT_USER: ADMIN.accessKey,
  MINIO_ROOT_PASSWORD: ADMIN.secretKey,
  MINIO_KMS_SECRET_KEY: `fixture:${Buffer.alloc(32, 'k').toString('base64')}`,
};

type Server = Pick<RunningServer, 'url'>;

let root: string & Disposable;

const at = (name: string): string => join(String(root), name);

beforeEach(() => {
  root = temporaryFolder('format-7');
  execFileSync('tar', ['xpzf', ARCHIVE, '-C', String(root), '--strip-components=1']);
});
afterEach(() => {
  process.chdir(WORKING_DIRECTORY);
  root[Symbol.dispose]();
});

const startWithKms = (...flags: string[]): Promise<ServerProcess> =>
  ServerProcess.start([at('d{1...4}')], WITH_KMS, { flags });

const mtsAs = (credentials: string, { url }: Server, ...words: string[]): Promise<Ended> =>
  runMts(words, { MC_HOST_srv: url.replace('//', `//${credentials}@`) });
const mts = (server: Server, ...words: string[]): Promise<Ended> => mtsAs('minioadmin:minioadmin', server, ...words);

/** Compares a bucket's versions with the listing that release 0.6 printed, except for the server's URL. */
async function expectVersions(server: Server, bucket: string, file: string): Promise<void> {
  const listed = readFileSync(at(file), 'utf8').trim().split('\n');
  const { objects } = await mts(server, 'ls', '-r', '--versions', '--json', `srv/${bucket}`);
  expect(objects).toEqual(listed.map((line) => ({ ...(JSON.parse(line) as object), url: `${server.url}/${bucket}/` })));
}

it('every version keeps its content, tags, legal hold and encryption', async () => {
  await using server = await startWithKms();
  await expectVersions(server, 'vault', 'versions.jsonl');
  const s3 = sdkOf({ url: server.url, ...ADMIN });
  onTestFinished(() => s3.destroy());
  const found: object[] = [];
  for (const { Key, VersionId } of (await s3.listObjectVersions({ Bucket: 'vault' })).Versions!) {
    const version = { Bucket: 'vault', Key, VersionId };
    const { Body, ObjectLockLegalHoldStatus: hold, ServerSideEncryption: encryption } = await s3.getObject(version);
    const tag = (await s3.getObjectTagging(version)).TagSet?.[0]?.Value;
    found.push({ text: await Body!.transformToString(), tag, hold, encryption });
  }
  expect(found).toEqual([
    { text: 'deleted' },
    { text: 'large\n'.repeat(100_000) },
    { text: 'second', tag: 'second', hold: 'ON' },
    { text: 'first', tag: 'first' },
    { text: 'secret', encryption: 'AES256' },
  ]);
  expect(await mts(server, 'heal', '-r', '--scan', 'deep', 'srv')).toMatchObject({ code: 0 });
});

it('only the current secret key works, and a start with a provisioning file does not bring back the retired ones', async () => {
  const retired = { ada: 'retired-secret', bob: 'removed-secret' };
  const users = Object.entries(retired).map(([accessKey, secretKey]) => ({
    accessKey,
    secretKey,
    policies: ['readonly'],
  }));
  writeFileSync(at('outdated.json'), JSON.stringify({ users }));
  await using server = await startWithKms('--apply', at('outdated.json'));
  const read = async (credentials: string): Promise<string> =>
    (await mtsAs(credentials, server, 'cat', 'srv/vault/report')).stdout;
  expect(await read('ada:current-secret')).toBe('second');
  expect([await read('ada:retired-secret'), await read('bob:removed-secret')]).toEqual(['', '']);
});

it('a decommission that release 0.6 began finishes with every version intact', async () => {
  // A job continues at its checkpoint only if the drive arguments are the same.
  process.chdir(String(root));
  {
    await using both = await startServer({ drives: ['old{1...2}', 'new{1...2}'] });
    await expectVersions(both, 'data', 'before-decommission.jsonl');
    const ended = await until(async () => {
      const { objects } = await mts(both, 'admin', 'jobs', 'list', '--json', 'srv');
      const moves = objects.filter(({ kind }) => kind === 'decommission');
      return moves.every(({ state }) => state !== 'running') && moves;
    });
    expect(ended).toMatchObject([{ state: 'completed' }]);
  }

  await using server = await startServer({ drives: ['new{1...2}'] });
  await expectVersions(server, 'data', 'before-decommission.jsonl');
  const s3 = sdkOf(server);
  onTestFinished(() => s3.destroy());
  const { Versions = [] } = await s3.listObjectVersions({ Bucket: 'data' });
  expect(Versions).toHaveLength(80);
  for (const [index, { Key, VersionId }] of Versions.entries()) {
    const { Body } = await s3.getObject({ Bucket: 'data', Key, VersionId });
    expect(await Body!.transformToString()).toBe(`${index % 2 === 0 ? 'second' : 'first'} ${Key}`);
  }
});

it('a start on the drives that a resize has left behind fails, and names the new drives', async () => {
  await expect(startServer({ drives: [at('small{1...2}')] })).rejects.toMatchObject({
    hint: 'start the server with "/srv/large{1...4}"',
  });
});

it('rm --older-than measures the age of a backup from the time that release 0.6 recorded for it', async () => {
  const backupsAfterRemoving = async (before: string): Promise<string[]> => {
    const age = `${Math.floor((Date.now() - Date.parse(before)) / 1000)}s`;
    expect(await runMts(['rm', '-r', '--force', '--older-than', age, at('files/old')], {})).toMatchObject({ code: 0 });
    const names = readdirSync(at('files'), { recursive: true, encoding: 'utf8' });
    return names
      .filter((name) => name.startsWith('old/notes'))
      .map((name) => readFileSync(at(`files/${name}`), 'utf8'));
  };
  // Both backups were made at 14:38.
  expect((await backupsAfterRemoving('2027-01-08T14:37:00Z')).sort()).toEqual(['edition 1', 'edition 2']);
  expect(await backupsAfterRemoving('2027-01-08T14:39:00Z')).toEqual([]);
});
