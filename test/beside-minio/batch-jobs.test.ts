/** Runs generated batch jobs on mts and on a real MinIO, and compares what they leave on both ends. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { CreateBucketCommand, PutBucketVersioningCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { BatchCalls } from '../../src/shared/client/batch/index.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { clientOf, hostOf, SOON } from '../support/clients/tiers.js';
import {
  apply,
  contentsOf,
  scenarioOf,
  type Bucket,
  type Contents,
  type Scenario,
  type Stored,
} from './batch-scenarios.js';
import { MINIO } from './servers.js';

const KEYS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(1, 200) }, (_, index) => FIRST_SEED + index);

interface Server {
  readonly name: string;
  readonly process: ServerProcess;
  readonly s3: S3Client;
}

const folder = temporaryFolder('batch-jobs');
let mts: Server;
let minio: Server;
/** The remote server of every batch job. */
let other: Server;

async function start(name: string, launch: { program?: string }): Promise<Server> {
  const env = {
    MINIO_CI_CD: '1',
    _MINIO_BATCH_REPLICATION_WORKERS: '1',
    _MINIO_BATCH_EXPIRATION_WORKERS: '1',
  };
  const server = await ServerProcess.start([join(folder.toString(), name)], env, launch);
  const s3 = new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    requestChecksumCalculation: 'WHEN_REQUIRED',
  });
  return { name, process: server, s3 };
}

beforeAll(async () => {
  const real = { program: MINIO };
  [mts, minio, other] = await Promise.all([start('mts', {}), start('minio', real), start('other', real)]);
});

afterAll(async () => {
  for (const { s3 } of [mts, minio, other]) s3.destroy();
  await Promise.all([mts, minio, other].map((server) => server.process.end('SIGKILL')));
  folder[Symbol.dispose]();
});

async function runJob(server: Server, definition: object): Promise<void> {
  const client = clientOf({ url: server.process.url, ...KEYS });
  const calls = new BatchCalls(client);
  const { id } = await calls.start(JSON.stringify(definition));
  const hasEnded = async (): Promise<boolean> => {
    const { complete, failed } = (await calls.status(id)).LastMetric;
    return complete || failed;
  };
  await expect.poll(hasEnded, SOON).toBe(true);
  const { LastMetric, failures = [] } = await calls.status(id).finally(() => client.transport.close());
  expect([server.name, LastMetric.complete, failures]).toEqual([server.name, true, []]);
}

function jobOf({ kind, type, prefix, targetPrefix, filter, rules }: Scenario, source: Bucket, target: Bucket): object {
  if (kind === 'expire') return { expire: { apiVersion: 'v1', bucket: source.name, prefix, rules } };
  const remote = { type, endpoint: other.process.url, credentials: KEYS };
  return {
    replicate: {
      apiVersion: 'v1',
      source: { type: 'minio', bucket: source.name, prefix, ...(kind === 'pull' && remote) },
      target: { type: 'minio', bucket: target.name, prefix: targetPrefix, ...(kind === 'push' && remote) },
      flags: { filter },
    },
  };
}

const enableVersioning = ({ s3, name }: Bucket): Promise<unknown> =>
  s3.send(new PutBucketVersioningCommand({ Bucket: name, VersioningConfiguration: { Status: 'Enabled' } }));

async function addReplication(server: Server, source: Bucket, target: Bucket): Promise<void> {
  const env = {
    HOME: join(folder.toString(), `mc-${server.name}`),
    MC_HOST_s: hostOf({ url: server.process.url, ...KEYS }),
  };
  const remote = `${hostOf({ url: other.process.url, ...KEYS })}/${target.name}`;
  const words = ['replicate', 'add', `s/${source.name}`, '--remote-bucket', remote, '--sync'];
  await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', words, { env });
}

interface Round {
  readonly source: Contents;
  readonly targetBefore: Contents;
  readonly target: Contents;
}

const folderOf = ({ kind, targetPrefix }: Scenario): string =>
  kind === 'expire' || targetPrefix === '' ? '' : 'copy/';

async function play(server: Server, seed: number, scenario: Scenario): Promise<Round[]> {
  const { kind, sourceVersioning } = scenario;
  const source = { s3: (kind === 'pull' ? other : server).s3, name: `source-${server.name}-${seed}` };
  const target = { s3: (kind === 'pull' ? server : other).s3, name: `target-${server.name}-${seed}` };
  for (const { s3, name } of [source, target]) await s3.send(new CreateBucketCommand({ Bucket: name }));
  await apply(target, scenario.earlyOnTarget, folderOf(scenario));
  if (scenario.isTargetVersioned) await enableVersioning(target);
  if (sourceVersioning === 'always') await enableVersioning(source);
  if (kind === 'expire') await addReplication(server, source, target);
  await apply(source, scenario.earlyOnSource);
  if (sourceVersioning === 'late') await enableVersioning(source);
  const rounds: Round[] = [];
  const settle = async (): Promise<void> => {
    if (kind !== 'expire') return;
    // Both servers replicate in the background. This write is queued after their pending replications.
    await apply(source, [{ action: 'put', key: 'z', body: 'one', label: 'red', checksum: undefined }]);
    const ids = idsOf(await contentsOf(source));
    await expect.poll(async () => idsOf(await contentsOf(target)), SOON).toEqual(expect.arrayContaining(ids));
  };
  for (const writes of scenario.rounds) {
    await apply(source, writes);
    await settle();
    const targetBefore = await contentsOf(target);
    await runJob(server, jobOf(scenario, source, target));
    await settle();
    rounds.push({ source: await contentsOf(source), targetBefore, target: await contentsOf(target) });
  }
  return rounds;
}

const idsOf = (contents: Contents): string[] =>
  Object.entries(contents).flatMap(([key, versions]) => versions.map(({ id }) => `${key} ${id}`));

/**
 * The versions of each key, without version IDs and without the parts that MinIO gets wrong: MinIO copies unchanged
 * objects again, removes the delete markers of an earlier push, and drops tags in a pull. Delete markers and tags are
 * compared with the source instead.
 */
function histories(contents: Contents, depth = Infinity): Record<string, string[]> {
  return Object.fromEntries(
    Object.entries(contents).flatMap(([key, versions]) => {
      const texts = versions.flatMap(({ body, labels }) => (body === undefined ? [] : `${body} ${labels}`));
      return texts.length === 0
        ? []
        : [[key, texts.filter((text, index) => text !== texts[index - 1]).slice(0, depth)]];
    }),
  );
}

const withoutIds = (versions: readonly Stored[]): Stored[] => versions.map((version) => ({ ...version, id: '' }));

it.each(SEEDS)('a generated batch job on mts leaves the same contents as MinIO, seed %i', async (seed) => {
  const scenario = scenarioOf(seed);
  const { kind, type, sourceVersioning, isTargetVersioned } = scenario;
  const [actual, expected] = await Promise.all([play(mts, seed, scenario), play(minio, seed, scenario)]);
  const keepsIds = kind !== 'expire' && type === 'minio';
  // MinIO then replaces the null version of a versioned target, which mts keeps. Only the current objects are equal.
  const isLossy =
    kind === 'pull' ? !keepsIds || sourceVersioning !== 'always' : keepsIds && sourceVersioning === 'late';
  const depth = isLossy ? 1 : Infinity;
  for (const [index, { source, targetBefore, target }] of actual.entries()) {
    const label = `${kind}, round ${index}`;
    expect(histories(source), `source of ${label}`).toEqual(histories(expected[index]!.source));
    expect(histories(target, depth), `target of ${label}`).toEqual(histories(expected[index]!.target, depth));
    if (isTargetVersioned)
      for (const [key, versions] of Object.entries(targetBefore))
        expect(target[key], `earlier versions of ${key} after ${label}`).toEqual(expect.arrayContaining(versions));
    if (kind === 'expire') {
      const counts = (contents: Contents): unknown =>
        Object.entries(contents)
          .map(([key, { length }]) => [key, length])
          .sort();
      expect(counts(source), `versions and markers after ${label}`).toEqual(counts(expected[index]!.source));
      continue;
    }
    for (const [key, versions] of Object.entries(source)) {
      const [before = [], after = []] = [targetBefore, target].map((contents) => contents[folderOf(scenario) + key]);
      const added = after.filter((version) => !before.some((old) => isDeepStrictEqual(old, version)));
      expect(withoutIds(versions), `copies of ${key} after ${label}`).toEqual(
        expect.arrayContaining(withoutIds(added)),
      );
      if (keepsIds && added.length > 0 && Object.keys(scenario.filter).length === 0)
        expect(after).toEqual(expect.arrayContaining(versions.filter(({ id }) => id !== 'null')));
    }
  }
});
