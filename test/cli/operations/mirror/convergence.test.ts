// @module-tag long
/** `mirror --watch` under random changes and outages. `MTS_TEST_PROGRAM` selects another build's `bin/run.js`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import * as aws from '@aws-sdk/client-s3';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, type TestContext } from 'vitest';
import { startServer, type RunningServer } from '../../../../src/server/main/index.js';
import { MTS } from '../../../support/servers/server-process.js';
import { scaled } from '../../../support/soak.js';

const WAIT = { timeout: Number(process.env['MTS_TEST_WAIT_MS'] ?? 90_000), interval: 250 };
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);

let server: RunningServer;
let client: aws.S3Client;
let root: string;

beforeAll(async () => {
  server = await startServer();
  const credentials = { accessKeyId: server.accessKey, secretAccessKey: server.secretKey };
  client = new aws.S3Client({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
  root = fs.mkdtempSync(join(tmpdir(), 'mts-test-convergence-'));
});
afterAll(async () => {
  client.destroy();
  await server.close();
  fs.rmSync(root, { recursive: true, force: true });
});

interface Tree {
  readonly argument: string;
  /** The content of each file or object. */
  read(): Promise<Record<string, string>> | Record<string, string>;
  write(name: string, text: string): unknown;
  /** Removes a file or a directory. */
  remove(name: string): unknown;
  rename(from: string, to: string): unknown;
}

const isWithin = (name: string, top: string): boolean => `${name}/`.startsWith(`${top}/`);

function directory(top: string): Tree {
  fs.mkdirSync(top);
  const prepare = (name: string): string => {
    fs.mkdirSync(dirname(join(top, name)), { recursive: true });
    return join(top, name);
  };
  return {
    argument: top,
    read: () =>
      Object.fromEntries(
        fs
          .readdirSync(top, { recursive: true, withFileTypes: true })
          .filter((entry) => entry.isFile())
          .map((entry) => join(entry.parentPath, entry.name))
          .map((path) => [relative(top, path), fs.readFileSync(path, 'utf8')]),
      ),
    write: (name, text) => fs.writeFileSync(prepare(name), text),
    remove: (name) => fs.existsSync(join(top, name)) && fs.rmSync(join(top, name), { recursive: true }),
    rename: (from, to) => fs.renameSync(join(top, from), prepare(to)),
  };
}

async function bucket(Bucket: string): Promise<Tree> {
  await client.send(new aws.CreateBucketCommand({ Bucket }));
  const keys = async (): Promise<string[]> =>
    ((await client.send(new aws.ListObjectsV2Command({ Bucket }))).Contents ?? []).map(({ Key = '' }) => Key);
  const get = async (Key: string): Promise<string> =>
    (await (await client.send(new aws.GetObjectCommand({ Bucket, Key }))).Body?.transformToString()) ?? '';
  const write = (Key: string, Body: string): Promise<unknown> =>
    client.send(new aws.PutObjectCommand({ Bucket, Key, Body: Buffer.from(Body) }));
  const remove = async (name: string): Promise<void> => {
    for (const Key of await keys())
      if (isWithin(Key, name)) await client.send(new aws.DeleteObjectCommand({ Bucket, Key }));
  };
  return {
    argument: `loc/${Bucket}`,
    read: async () => {
      const contents: Record<string, string> = {};
      for (const key of await keys()) if (!key.endsWith('/')) contents[key] = await get(key);
      return contents;
    },
    write,
    remove,
    rename: async (from, to) => {
      for (const key of await keys()) if (isWithin(key, from)) await write(to + key.slice(from.length), await get(key));
      await remove(from);
    },
  };
}

/** A proxy between the mirror and the server, which drops all connections during an outage. */
async function network({ onTestFinished }: TestContext): Promise<{ port: number; setDown(isDown: boolean): void }> {
  const sockets = new Set<Socket>();
  let isDown = false;
  const proxy = createServer((near) => {
    if (isDown) return void near.destroy();
    const far = connect(Number(new URL(server.url).port), '127.0.0.1');
    for (const [from, to] of [[near, far] as const, [far, near] as const]) {
      sockets.add(from);
      from.on('error', () => {}).on('close', () => to.destroy());
      from.pipe(to);
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const setDown = (value: boolean): void => {
    isDown = value;
    if (isDown) for (const socket of sockets) socket.destroy();
  };
  return { port: (proxy.address() as AddressInfo).port, setDown };
}

// Few names, so that files and directories often replace each other.
const name = fc.array(fc.constantFrom('a', 'a-', 'é b'), { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
const change = fc.record({
  kind: fc.constantFrom('write', 'write', 'write', 'remove', 'rename', 'rotate'),
  from: name,
  to: name,
  text: fc.constantFrom('', 'one', 'two', 'longer'),
});
type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

async function apply(tree: Tree, { kind, from, to, text }: Change): Promise<void> {
  const files = Object.keys(await tree.read());
  const clear = (path: string): unknown => tree.remove(files.find((file) => isWithin(path, file)) ?? path);
  if (kind === 'remove') return void (await tree.remove(from));
  if (kind !== 'write' && files.some((file) => isWithin(file, from)) && !isWithin(from, to) && !isWithin(to, from)) {
    await clear(to);
    await tree.rename(from, to);
    if (kind === 'rotate') await tree.write(`${from}/a`, text);
  } else {
    await clear(from);
    await tree.write(from, text);
  }
}

const cases = Array.from({ length: scaled(1, 10) }, (_, index) => FIRST_SEED + index).flatMap((seed) =>
  ['directory bucket', 'bucket directory', 'bucket bucket', 'directory directory'].map((kinds) => ({ seed, kinds })),
);

it.concurrent.for(cases)(
  'mirror --watch makes the target equal to the source after random changes and outages: $kinds, seed $seed',
  { timeout: 600_000 },
  async (each, context) => {
    const id = `${each.kinds.replace(' ', '-')}-${each.seed}`;
    const [source, target] = (await Promise.all(
      each.kinds
        .split(' ')
        .map(async (kind, at) => (kind === 'bucket' ? bucket(`${id}-${at}`) : directory(join(root, `${id}-${at}`)))),
    )) as [Tree, Tree];
    const link = await network(context);
    await source.write('round', 'start');
    const words = [
      'mirror',
      '--watch',
      '--overwrite',
      '--remove',
      '-C',
      join(root, id),
      source.argument,
      target.argument,
    ];
    const child = spawn(process.execPath, [MTS, ...words], {
      env: { ...process.env, MC_HOST_loc: `http://${server.accessKey}:${server.secretKey}@127.0.0.1:${link.port}` },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const closed = once(child, 'close');
    context.onTestFinished(async () => {
      child.kill('SIGKILL');
      await closed;
    });
    let errors = '';
    child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
    const converged = async (when: string): Promise<void> => {
      await context.expect.poll(async () => target.read(), { ...WAIT, message: when }).toEqual(await source.read());
    };
    await converged('at the start');
    const rounds = fc.sample(fc.array(change, { minLength: 6, maxLength: 12 }), {
      seed: each.seed,
      numRuns: scaled(3, 24),
    });
    for (const [index, changes] of rounds.entries()) {
      const isOutage = index % 6 === 4;
      const [before, isLocal] = [errors.length, !each.kinds.includes('bucket')];
      if (isOutage) link.setDown(true);
      for (const one of changes) await apply(source, one);
      await source.write('round', String(index));
      if (isOutage) {
        if (isLocal) fs.renameSync(source.argument, `${source.argument}.offline`);
        await context.expect
          .poll(() => errors.length, { ...WAIT, message: 'report of the outage' })
          .toBeGreaterThan(before);
        if (isLocal) fs.renameSync(`${source.argument}.offline`, source.argument);
        link.setDown(false);
      }
      await converged(`after round ${index}${isOutage ? ', an outage' : ''}`);
    }
    expect(child.exitCode).toBeNull();
  },
);
