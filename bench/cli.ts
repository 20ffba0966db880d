/**
 * Everyday commands of mts beside mc, rclone and s5cmd (MTS_MC, MTS_RCLONE, MTS_S5CMD), each with its defaults. The
 * server is MinIO (MTS_MINIO), or else mts, with one drive. All files are on tmpfs, so syncs cost nothing.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { MTS } from '../test/support/servers/server-process.js';
import { BenchServer, KEYS, MIB } from './server.js';
import { median } from './throughput/table.js';

const ROUNDS = 3;
const ROUND_TRIP_MS = 50;

type Verb = 'cp' | 'ls' | 'mirror';

interface Row {
  readonly name: string;
  readonly verb: Verb;
  /** Paths that begin with `bucket/` are on the server, the others in the benchmark's directory. */
  readonly paths: readonly string[];
  readonly isDistant?: boolean;
  /** Compared with `node -e 0` instead of mc. */
  readonly isStartUp?: boolean;
}

const TREES = { one: [1, 4096], few: [600, 4096], small: [3000, 4096], medium: [20, 10 * MIB], large: [1, 512 * MIB] };

const mirrors = (tree: string, what: string, isDistant = false): Row[] => [
  { name: `\`mirror\` up, ${what}`, verb: 'mirror', paths: [tree, 'bucket/out'], isDistant },
  { name: `\`mirror\` down, ${what}`, verb: 'mirror', paths: [`bucket/${tree}`, 'out'], isDistant },
];

const ROWS: readonly Row[] = [
  { name: '`ls`, one object', verb: 'ls', paths: ['bucket/one'], isStartUp: true },
  { name: '`cp` up, 4 KiB', verb: 'cp', paths: ['one/0/0', 'bucket/out/0'], isStartUp: true },
  { name: '`ls -r`, 3,000 objects', verb: 'ls', paths: ['bucket/small'] },
  ...mirrors('small', '3,000 x 4 KiB'),
  { name: '`mirror`, 3,000 unchanged files', verb: 'mirror', paths: ['small', 'bucket/small'] },
  ...mirrors('medium', '20 x 10 MiB'),
  { name: '`cp` up, 512 MiB', verb: 'cp', paths: ['large/0/0', 'bucket/out/0'] },
  { name: '`cp` down, 512 MiB', verb: 'cp', paths: ['bucket/large/0/0', 'out/0'] },
  ...mirrors('few', `600 x 4 KiB, ${ROUND_TRIP_MS} ms round trip`, true),
];

interface Client {
  readonly name: string;
  readonly program: string | undefined;
  /** Precedes a path on the server. */
  readonly remote: string;
  readonly args: (verb: Verb, paths: readonly string[]) => string[];
}

const mcArgs: Client['args'] = (verb, paths) => [verb, verb === 'ls' ? '-r' : '-q', ...paths];
const MTS_CLIENT: Client = {
  name: 'mts',
  program: process.env['MTS_EXECUTABLE'] ?? MTS,
  remote: 'bench/',
  args: mcArgs,
};
const CLIENTS: readonly Client[] = [
  MTS_CLIENT,
  { name: 'mc', program: process.env['MTS_MC'], remote: 'bench/', args: mcArgs },
  {
    name: 'rclone',
    program: process.env['MTS_RCLONE'],
    remote: ':s3,provider=Minio,env_auth:',
    args: (verb, paths) => [{ cp: 'copyto', ls: 'lsl', mirror: 'copy' }[verb], ...paths],
  },
  {
    name: 's5cmd',
    program: process.env['MTS_S5CMD'],
    remote: 's3://',
    args: (verb, [source = '', ...target]) =>
      verb === 'cp'
        ? ['cp', source, ...target]
        : [
            verb === 'ls' ? 'ls' : 'sync',
            `${source}/${source.startsWith('/') ? '' : '*'}`,
            ...target.map((path) => `${path}/`),
          ],
  },
];

function environment(home: string, port: number): NodeJS.ProcessEnv {
  const host = `127.0.0.1:${port}`;
  return {
    PATH: process.env['PATH'],
    HOME: home,
    MC_HOST_bench: `http://${KEYS.accessKey}:${KEYS.secretKey}@${host}`,
    AWS_ACCESS_KEY_ID: KEYS.accessKey,
    AWS_SECRET_ACCESS_KEY: KEYS.secretKey,
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    RCLONE_S3_ENDPOINT: `http://${host}`,
    S3_ENDPOINT_URL: `http://${host}`,
  };
}

interface Cost {
  readonly seconds: number;
  readonly peakMb: number;
}

async function timed(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<Cost> {
  const startMs = performance.now();
  const child = spawn(program, args, { env, stdio: 'ignore' });
  let peakKb = 0;
  const sampling = setInterval(() => {
    const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
    peakKb = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? peakKb);
  }, 10);
  const [code] = (await once(child, 'exit').finally(() => clearInterval(sampling))) as [number | null];
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${code}`);
  return { seconds: (performance.now() - startMs) / 1000, peakMb: peakKb / 1024 };
}

/** A proxy that delays all data by half of the round trip. */
async function delayingProxy(port: number): Promise<{ readonly port: number } & Disposable> {
  const later = (action: () => unknown): void => void setTimeout(action, ROUND_TRIP_MS / 2);
  const relay = (from: Socket, to: Socket): void =>
    void from
      .setNoDelay()
      .on('data', (chunk) => later(() => to.write(chunk)))
      .on('close', () => later(() => to.end()))
      .on('error', () => to.destroy());
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    relay(client, server);
    relay(server, client);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return { port: (proxy.address() as AddressInfo).port, [Symbol.dispose]: () => void proxy.close() };
}

function writeTree(folder: string, count: number, sizeBytes: number): void {
  for (let index = 0; index < count; index++) {
    const parent = join(folder, String(index % 20));
    mkdirSync(parent, { recursive: true });
    for (let left = sizeBytes; left > 0; left -= MIB)
      appendFileSync(join(parent, String(index)), randomBytes(Math.min(left, MIB)));
  }
}

export async function run(): Promise<void> {
  const folder = mkdtempSync('/dev/shm/mts-bench-');
  try {
    await using server = await BenchServer.start(folder, process.env['MTS_MINIO'], {}, [join(folder, 'drive')]);
    const port = Number(server.endpoint.url.port);
    using proxy = await delayingProxy(port);
    await compare(folder, environment(folder, port), environment(folder, proxy.port));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function compare(folder: string, near: NodeJS.ProcessEnv, distant: NodeJS.ProcessEnv): Promise<void> {
  const measure = async ({ program = '', remote, args }: Client, { verb, paths, isDistant }: Row): Promise<Cost> => {
    const full = paths.map((path) => (path.startsWith('bucket/') ? remote + path : join(folder, path)));
    mkdirSync(join(folder, 'out'));
    const cost = await timed(program, args(verb, full), isDistant === true ? distant : near);
    rmSync(join(folder, 'out'), { recursive: true });
    if (paths[1]?.startsWith('bucket/out') === true)
      await timed(MTS, ['rm', '-r', '--force', 'bench/bucket/out'], near);
    return cost;
  };
  await timed(MTS, ['mb', 'bench/bucket'], near);
  for (const [name, [count = 0, sizeBytes = 0]] of Object.entries(TREES)) {
    writeTree(join(folder, name), count, sizeBytes);
    await measure(MTS_CLIENT, { name, verb: 'mirror', paths: [name, `bucket/${name}`] });
  }
  const clients = CLIENTS.filter(({ program }) => program !== undefined);
  console.log(`| Workload | ${clients.map(({ name }) => name).join(' | ')} | Ratio | Peak memory of mts |`);
  console.log(`${'|---'.repeat(clients.length + 3)}|`);
  for (const row of ROWS) {
    const costs = clients.map((): Cost[] => []);
    const nodeSeconds: number[] = [];
    for (let round = 0; round < (row.isStartUp === true ? 3 * ROUNDS : ROUNDS); round++) {
      for (const [index, client] of clients.entries()) costs[index]?.push(await measure(client, row));
      if (row.isStartUp === true) nodeSeconds.push((await timed(process.execPath, ['-e', '0'], near)).seconds);
    }
    const seconds = costs.map((all) => median(all.map((cost) => cost.seconds)));
    const baseline =
      row.isStartUp === true ? median(nodeSeconds) : seconds[clients.findIndex(({ name }) => name === 'mc')];
    const ratio = baseline === undefined ? '' : ((seconds[0] ?? NaN) / baseline).toFixed(2);
    const peakMb = Math.max(...(costs[0] ?? []).map((cost) => cost.peakMb));
    const cells = [row.name, ...seconds.map((value) => `${value.toFixed(2)} s`), ratio, `${peakMb.toFixed(0)} MB`];
    console.log(`| ${cells.join(' | ')} |`);
  }
}
