/**
 * Everyday commands of mts beside mc, rclone and s5cmd (MTS_MC, MTS_RCLONE, MTS_S5CMD), each with its defaults. The
 * server is MinIO (MTS_MINIO), or else mts, with one drive. All files are on tmpfs, so syncs cost nothing.
 * MTS_BENCH_ONLY selects rows.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { MTS } from '../test/support/servers/server-process.js';
import { writeCertificate } from './certificate.js';
import { BenchServer, KEYS, MIB } from './server.js';
import { median, selectRows } from './throughput/table.js';

const ROUNDS = 3;
const ROUND_TRIP_MS = 50;
const MC = process.env['MTS_MC'];

type Verb = 'cp' | 'ls' | 'mirror';

/** How a client reaches its server. */
type Route = 'near' | 'distant' | 'tls';

interface Row {
  readonly id: string;
  readonly name: string;
  readonly verb: Verb;
  /** Paths that begin with `bucket/` are on the server, the others in the benchmark's directory. */
  readonly paths: readonly string[];
  /** Default: `near`. */
  readonly route?: Route;
  /** Compared with `node -e 0` instead of mc. */
  readonly isStartUp?: boolean;
  /** mts verifies MD5 and mc does not, so a second line gives the same job: the other clients followed by `md5sum`. */
  readonly verifiesMd5?: boolean;
}

const TREES = { one: [1, 4096], few: [600, 4096], small: [3000, 4096], medium: [20, 10 * MIB], large: [1, 512 * MIB] };

const mirrors = (tree: string, what: string, route: Route = 'near'): [up: Row, down: Row] => [
  { id: `up-${tree}`, name: `\`mirror\` up, ${what}`, verb: 'mirror', paths: [tree, 'bucket/out'], route },
  { id: `down-${tree}`, name: `\`mirror\` down, ${what}`, verb: 'mirror', paths: [`bucket/${tree}`, 'out'], route },
];
const [MEDIUM_UP, MEDIUM_DOWN] = mirrors('medium', '20 x 10 MiB');
const alsoWithTls = (row: Row): Row[] => [row, { ...row, id: `tls-${row.id}`, name: `${row.name}, TLS`, route: 'tls' }];

const ROWS: readonly Row[] = [
  { id: 'ls-one', name: '`ls`, one object', verb: 'ls', paths: ['bucket/one'], isStartUp: true },
  { id: 'up-one', name: '`cp` up, 4 KiB', verb: 'cp', paths: ['one/0/0', 'bucket/out/0'], isStartUp: true },
  { id: 'ls-small', name: '`ls -r`, 3,000 objects', verb: 'ls', paths: ['bucket/small'] },
  ...mirrors('small', '3,000 x 4 KiB'),
  { id: 'unchanged-small', name: '`mirror`, 3,000 unchanged files', verb: 'mirror', paths: ['small', 'bucket/small'] },
  MEDIUM_UP,
  ...alsoWithTls(MEDIUM_DOWN),
  { id: 'up-large', name: '`cp` up, 512 MiB', verb: 'cp', paths: ['large/0/0', 'bucket/out/0'] },
  ...alsoWithTls({
    id: 'down-large',
    name: '`cp` down, 512 MiB',
    verb: 'cp',
    paths: ['bucket/large/0/0', 'out/0'],
    verifiesMd5: true,
  }),
  ...mirrors('few', `600 x 4 KiB, ${ROUND_TRIP_MS} ms round trip`, 'distant'),
];

interface Client {
  readonly name: string;
  readonly program: string | undefined;
  /** Precedes a path on the server. */
  readonly remote: string;
  readonly args: (verb: Verb, paths: readonly string[]) => string[];
}

const mcArgs: Client['args'] = (verb, paths) => [verb, verb === 'ls' ? '-r' : '-q', ...paths];
const CLIENTS: readonly Client[] = [
  { name: 'mts', program: process.env['MTS_EXECUTABLE'] ?? MTS, remote: 'bench/', args: mcArgs },
  { name: 'mc', program: MC, remote: 'bench/', args: mcArgs },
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

function environment(home: string, { protocol, host, origin }: URL): NodeJS.ProcessEnv {
  return {
    PATH: process.env['PATH'],
    HOME: home,
    MC_HOST_bench: `${protocol}//${KEYS.accessKey}:${KEYS.secretKey}@${host}`,
    AWS_ACCESS_KEY_ID: KEYS.accessKey,
    AWS_SECRET_ACCESS_KEY: KEYS.secretKey,
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    RCLONE_S3_ENDPOINT: origin,
    S3_ENDPOINT_URL: origin,
    ...(protocol === 'https:' && { SSL_CERT_FILE: join(home, 'certificates', 'public.crt') }),
  };
}

interface Cost {
  readonly seconds: number;
  readonly peakMb: number;
  /** The time of the `md5sum` that followed the command, if one did. */
  readonly md5sumSeconds?: number;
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
  const ids = ROWS.map(({ id }) => id);
  const selected = selectRows(ids, process.env['MTS_BENCH_ONLY']);
  const rows = ROWS.filter(({ id }) => selected.has(id));
  const minio = process.env['MTS_MINIO'];
  const folder = mkdtempSync('/dev/shm/mts-bench-');
  try {
    const certificates = join(folder, 'certificates');
    writeCertificate(certificates, ['127.0.0.1']);
    await using server = await BenchServer.start(folder, minio, {}, [join(folder, 'drive')]);
    await using tlsServer = await BenchServer.start(folder, minio, {}, [join(folder, 'tls-drive')], certificates);
    using proxy = await delayingProxy(Number(server.endpoint.url.port));
    await compare(folder, rows, {
      near: environment(folder, server.endpoint.url),
      distant: environment(folder, new URL(`http://127.0.0.1:${proxy.port}`)),
      tls: environment(folder, tlsServer.endpoint.url),
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Writes the trees that the rows read, and uploads them. mc uploads the large object, which gets no checksum. */
async function seed(folder: string, rows: readonly Row[], env: NodeJS.ProcessEnv): Promise<void> {
  await timed(MTS, ['mb', 'bench/bucket'], env);
  for (const [name, [count = 0, sizeBytes = 0]] of Object.entries(TREES)) {
    if (!rows.some(({ paths }) => paths[0]?.split('/').includes(name))) continue;
    const tree = join(folder, name);
    if (!existsSync(tree)) writeTree(tree, count, sizeBytes);
    await timed(name === 'large' ? (MC ?? MTS) : MTS, ['mirror', '-q', tree, `bench/bucket/${name}`], env);
  }
}

async function compare(folder: string, rows: readonly Row[], routes: Record<Route, NodeJS.ProcessEnv>): Promise<void> {
  const { near } = routes;
  const measure = async ({ name, program = '', remote, args }: Client, row: Row): Promise<Cost> => {
    const { verb, paths, route, verifiesMd5 } = row;
    const full = paths.map((path) => (path.startsWith('bucket/') ? remote + path : join(folder, path)));
    mkdirSync(join(folder, 'out'));
    const cost = await timed(program, args(verb, full), routes[route ?? 'near']);
    const md5sum = verifiesMd5 === true && name !== 'mts' ? await timed('md5sum', full.slice(1), near) : undefined;
    rmSync(join(folder, 'out'), { recursive: true });
    if (paths[1]?.startsWith('bucket/out') === true)
      await timed(MTS, ['rm', '-r', '--force', 'bench/bucket/out'], near);
    return md5sum === undefined ? cost : { ...cost, md5sumSeconds: md5sum.seconds };
  };
  const tlsRows = rows.filter(({ route }) => route === 'tls');
  await seed(folder, rows, near);
  await seed(folder, tlsRows, routes.tls);
  const clients = CLIENTS.filter(({ program }) => program !== undefined);
  const mcIndex = clients.findIndex(({ name }) => name === 'mc');
  console.log(`| Workload | ${clients.map(({ name }) => name).join(' | ')} | Ratio | Peak memory of mts |`);
  console.log(`${'|---'.repeat(clients.length + 3)}|`);
  for (const row of rows) {
    const costs = clients.map((): Cost[] => []);
    const nodeSeconds: number[] = [];
    for (let round = 0; round < (row.isStartUp === true ? 3 * ROUNDS : ROUNDS); round++) {
      for (const [index, client] of clients.entries()) costs[index]?.push(await measure(client, row));
      if (row.isStartUp === true) nodeSeconds.push((await timed(process.execPath, ['-e', '0'], near)).seconds);
    }
    const print = (name: string, secondsOf: (cost: Cost) => number): void => {
      const seconds = costs.map((all) => median(all.map(secondsOf)));
      const baseline = row.isStartUp === true ? median(nodeSeconds) : seconds[mcIndex];
      const ratio = baseline === undefined ? '' : ((seconds[0] ?? NaN) / baseline).toFixed(2);
      const peakMb = Math.max(...(costs[0] ?? []).map((cost) => cost.peakMb));
      const cells = [name, ...seconds.map((value) => `${value.toFixed(2)} s`), ratio, `${peakMb.toFixed(0)} MB`];
      console.log(`| ${cells.join(' | ')} |`);
    };
    print(row.name, ({ seconds }) => seconds);
    if (row.verifiesMd5 === true)
      print(`${row.name}; \`md5sum\` follows all but mts`, ({ seconds, md5sumSeconds = 0 }) => seconds + md5sumSeconds);
  }
}
