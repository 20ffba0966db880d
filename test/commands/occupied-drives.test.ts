// @module-tag long
/** Which directories without format.json the server and `format rebuild` take for drives of a deployment. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';

import { provenanceOf } from '../../src/engine/cluster/identity/provenance.js';
import { setChooser } from '../../src/engine/cluster/index.js';
import { LocalDrive } from '../../src/engine/drive/index.js';
import { startServer } from '../../src/server/main/index.js';
import {
  decodeVersion,
  encodeVersion,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
} from '../../src/shared/format/index.js';
import { formatFile, prepare, treeOf } from '../support/drives/rebuild-harness.js';
import { temporaryFolder } from '../support/folders.js';
import { reservePort } from '../support/ports.js';
import { ACCESS_KEY, MTS_COMMAND, SECRET_KEY, WITHOUT_ROOT_FILE_ACCESS } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';

const Bucket = 'backups';
const KEYS = ['a', 'b/c'];
const FOREIGN = /objects of another deployment.*backups\/a/;
const UNREADABLE = /4 contains objects \(backups\/a\) that cannot be read/;
const credentials = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };

let root: string & Disposable;
const at = (name: string): string => join(root.toString(), 'work', name);
const original = (): string => join(root.toString(), 'original');

async function serve(drives: string, work: (s3: S3) => Promise<unknown> = () => Promise.resolve()): Promise<void> {
  const server = await startServer({ drives: [at(drives)], ...credentials });
  try {
    const keys = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
    await work(new S3({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials: keys }));
  } finally {
    await server.close();
  }
}

const upload = (s3: S3): Promise<unknown> => Promise.all(KEYS.map((Key) => s3.putObject({ Bucket, Key, Body: Key })));

beforeAll(async () => {
  root = temporaryFolder('occupied');
  for (const drives of ['d{1...4}', 'other{1...4}'])
    await serve(drives, (s3) => s3.createBucket({ Bucket }).then(() => upload(s3)));
  renameSync(at(''), original());
});
beforeEach(() => {
  rmSync(at(''), { recursive: true, force: true });
  cpSync(original(), at(''), { recursive: true });
});
afterAll(() => root[Symbol.dispose]());

/** Replaces the directory `place` with `drive`, and removes its format.json. */
function mount(drive: string, place: string): void {
  rmSync(at(place), { recursive: true, force: true });
  renameSync(at(drive), at(place));
  rmSync(formatFile(at(place)));
}

function startNode(port: number, layout: readonly string[]): { output: string } {
  const environment = { MINIO_ROOT_USER: ACCESS_KEY, MINIO_ROOT_PASSWORD: SECRET_KEY, MTS_REQUEST_WORKERS: '1' };
  const [command, ...words] = [...WITHOUT_ROOT_FILE_ACCESS, ...MTS_COMMAND, 'server', '--address', `127.0.0.1:${port}`];
  const child = spawn(command, [...words, ...layout], { env: { ...process.env, ...environment } });
  const [node, exit] = [{ output: '' }, once(child, 'exit')];
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (node.output += chunk.toString()));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exit;
  });
  return node;
}

it('the server refuses a drive of another deployment that has the same bucket and keys', async () => {
  mount('other4', 'd4');
  const before = treeOf(at('d4'));
  await serve('d{1...4}');
  await expect(prepare({ drives: [at('d4')], from: [at('d{1...3}')] })).rejects.toThrow(FOREIGN);
  expect(treeOf(at('d4'))).toBe(before);

  // The error message advises moving the foreign data into a hidden directory.
  mkdirSync(at('d4/.kept'));
  for (const name of [Bucket, '.minio.sys']) renameSync(at(`d4/${name}`), at(`d4/.kept/${name}`));
  await serve('d{1...4}');
  expect(existsSync(formatFile(at('d4')))).toBe(true);
});

it('the server takes back and heals its own drive on which every object is outdated', async () => {
  cpSync(at('d4'), at('stale'), { recursive: true });
  await serve('d{1...4}', async (s3) => {
    await upload(s3);
    await s3.putObject({ Bucket, Key: 'later', Body: 'x' });
  });
  mount('stale', 'd4');
  expect((await prepare({ drives: [at('d4')], from: [at('d{1...3}')] })).drives).toHaveLength(1);
  await serve('d{1...4}', () => until(() => existsSync(at(`d4/${Bucket}/later/xl.meta`))));
});

it('the server refuses a drive of a replication target, although its versions have the same IDs and times', async () => {
  for (const name of ['.minio.sys', `${Bucket}/b`]) rmSync(at(`d4/${name}`), { recursive: true });
  const request = { drives: [at('d4')], from: [at('d{1...3}')] };
  expect((await prepare(request)).drives).toHaveLength(1);
  const file = at(`d4/${Bucket}/a/xl.meta`);
  const meta = parseXlMeta(readFileSync(file));
  const versions = meta.versions.map((entry) => {
    const replica = { ...decodeVersion(entry), dataDir: randomUUID() };
    return encodeVersion(replica, { shardIndex: entryShardIndex(entry) });
  });
  writeFileSync(file, serializeXlMeta({ ...meta, versions }));
  await expect(prepare(request)).rejects.toThrow(FOREIGN);
});

it('the server takes back its own large drive although it has no system data and its first keys have all expired', async () => {
  rmSync(at('d4/.minio.sys'), { recursive: true });
  for (let key = 0; key < 300; key++) cpSync(at(`d4/${Bucket}/a`), at(`d4/${Bucket}/0-${key}`), { recursive: true });
  await serve('d{1...4}');
  expect(existsSync(formatFile(at('d4')))).toBe(true);
});

it('the server recognizes a drive as its own if 16 of its keys hash to its erasure set, but only with a hash that uses the deployment ID', async () => {
  const format = { deploymentId: randomUUID(), sets: [[], []], algorithm: 'SIPMOD+PARITY' } as const;
  const kindOf = async (algorithm: 'SIPMOD+PARITY' | 'CRCMOD', count: number, setIndex: number): Promise<string> => {
    const setIndexOf = setChooser(algorithm, format.deploymentId, 2);
    const keys = Array.from({ length: 400 }, (_, key) => `key${key}`).filter((key) => setIndexOf(key) === 0);
    const path = at(randomUUID());
    for (const key of keys.slice(0, count)) cpSync(at(`d4/${Bucket}/a`), join(path, Bucket, key), { recursive: true });
    const drive = new LocalDrive(path, { isReadOnly: true });
    onTestFinished(() => drive.close());
    return (
      await provenanceOf(drive, { size: 4, witnesses: [], place: { format: { ...format, algorithm }, setIndex } })
    ).kind;
  };
  expect(await kindOf('SIPMOD+PARITY', 16, 0)).toBe('own');
  expect(await kindOf('SIPMOD+PARITY', 15, 0)).toBe('unmatched');
  expect(await kindOf('SIPMOD+PARITY', 16, 1)).toBe('unmatched');
  expect(await kindOf('CRCMOD', 16, 0)).toBe('unmatched');
});

it('format rebuild restores a whole erasure set from its own drives, but refuses drives with a bucket that the other sets lack', async () => {
  const deploymentId = randomUUID();
  const sets = [1, 2].map(() => [1, 2, 3, 4].map(() => randomUUID()));
  const setIndex = setChooser('SIPMOD+PARITY', deploymentId, 2)('a');
  const format = JSON.parse(readFileSync(formatFile(at('d1')), 'utf8')) as { xl: object };
  for (const [slot, id] of sets[1 - setIndex]!.entries()) {
    const xl = { ...format.xl, this: id, sets };
    writeFileSync(formatFile(at(`d${slot + 1}`)), JSON.stringify({ ...format, id: deploymentId, xl }));
    for (const name of ['.minio.sys', `${Bucket}/b`]) rmSync(at(`other${slot + 1}/${name}`), { recursive: true });
  }
  const request = { drives: [at('other{1...4}')], from: [at('d{1...4}')] };
  expect((await prepare(request)).drives).toHaveLength(4);
  for (const drive of [1, 2, 3, 4])
    cpSync(at(`other${drive}/${Bucket}`), at(`other${drive}/more`), { recursive: true });
  await expect(prepare(request)).rejects.toThrow(FOREIGN);
  for (const drive of [1, 2, 3, 4]) rmSync(at(`other${drive}/more`), { recursive: true });
  for (const drive of [1, 2, 3, 4]) renameSync(at(`d${drive}/${Bucket}`), at(`d${drive}/photos`));
  await expect(prepare(request)).rejects.toThrow(FOREIGN);
});

it('the server formats a replacement drive that has unreadable directories such as lost+found, unless one of them has a valid bucket name', async () => {
  const usual = ['lost+found', '.zfs', '.snapshots', '.Trash-1000', 'System Volume Information', '$RECYCLE.BIN'];
  rmSync(at('d4'), { recursive: true });
  for (const name of [...usual, 'snapshots']) mkdirSync(at(`d4/${name}`), { recursive: true });
  for (const name of [...usual, 'snapshots']) chmodSync(at(`d4/${name}`), 0);
  onTestFinished(() => readdirSync(at('d4')).forEach((name) => chmodSync(at(`d4/${name}`), 0o700)));
  const node = startNode(await reservePort(), [at('d{1...4}')]);
  const details = (): string => node.output;
  await until(() => /cannot read its directory snapshots.*rename it to \.snapshots/.test(node.output), 'the refusal', {
    details,
  });
  expect(existsSync(formatFile(at('d4')))).toBe(false);
  renameSync(at('d4/snapshots'), at('d4/.renamed'));
  await until(() => existsSync(formatFile(at('d4'))), 'the drive is formatted', { details });
});

it('the server does not format a new deployment if one drive holds shards of objects that cannot be read from the given drives', async () => {
  for (const name of ['1', '2', '3']) mkdirSync(at(`new${name}`));
  mount('other4', 'new4');
  await expect(serve('new{1...4}')).rejects.toThrow(UNREADABLE);
  await expect(serve('new4')).rejects.toThrow(UNREADABLE);
  expect(readdirSync(at('new1'))).toEqual([]);

  for (const name of ['1', '2', '3', '4']) rmSync(at(`d${name}/.minio.sys`), { recursive: true });
  await serve('d{1...4}', (s3) => s3.headObject({ Bucket, Key: 'a' }));
});

it.each([
  ['running', 3],
  ['waiting', 1],
])(
  "format rebuild accepts the deployment's own drive and refuses a foreign one, by comparing its objects with those of a %s peer",
  async (_, count) => {
    const port = await reservePort();
    const layout = [1, 2, 3, 4].map((drive) => `http://127.0.0.${drive <= count ? 1 : 2}:${port}${at(`d${drive}`)}`);
    const peer = startNode(port, layout);
    const request = { drives: [at('d4')], from: [`http://127.0.0.1:${port}`], host: '127.0.0.2', credentials };
    rmSync(formatFile(at('d4')));
    let failure: unknown;
    const isPlanned = (): Promise<boolean> =>
      prepare(request)
        .then(Boolean, (error: unknown) => void (failure = error))
        .then(Boolean);
    await until(isPlanned, 'a plan', { details: () => `${String(failure)}\n${peer.output}` });
    expect((await prepare(request)).warnings.filter((warning) => warning.includes(Bucket))).toEqual([]);
    mount('other4', 'd4');
    await expect(prepare(request)).rejects.toThrow(FOREIGN);
  },
);

it.each([
  ['objects', 'n4', UNREADABLE],
  ['a nested drive', 'n4/old', /contains the drive .*n4\/old/],
])('no drive of a new pool is formatted while the directory of another node holds %s', async (kind, place, refusal) => {
  for (const name of ['1', '2', '3', '4']) mkdirSync(at(`n${name}`));
  if (kind === 'objects') mount('other4', place);
  else renameSync(at('other4'), at(place));
  const before = treeOf(at('n4'));
  const ports = [await reservePort(), await reservePort()];
  const layout = [1, 2, 3, 4].map((drive) => `http://127.0.0.1:${ports[drive <= 2 ? 0 : 1]}${at(`n${drive}`)}`);
  const nodes = ports.map((port) => startNode(port, layout));
  await until(() => nodes.some(({ output }) => refusal.test(output)) || existsSync(formatFile(at('n1'))), 'a decision');
  expect([existsSync(formatFile(at('n1'))), treeOf(at('n4'))]).toEqual([false, before]);
});
