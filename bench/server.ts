/**
 * PUT, GET, STAT, LIST and DELETE through a server process on four local drives, compared with the baseline from the
 * same run and, with MTS_BENCH_VS=http://ACCESS:SECRET@HOST:PORT, with another S3 server in alternating slices. Also
 * measures idle CPU and the CPU time per request, including the other server's if MTS_BENCH_VS_PID names its process.
 */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runPerf, type PerfEndpoint, type PerfOp, type PerfResult } from '../src/cli/operations/index.js';
import { MTS_COMMAND } from '../test/support/servers/server-process.js';
import { reservePort } from '../test/support/ports.js';
import { rawWrites, staticReads, type FloorRow } from './floor.js';

export const KEYS = { accessKey: 'bench-operator', secretKey: 'bench-operator-secret' };
export const MIB = 1024 * 1024;

/** Makes a server encrypt every object with SSE-S3. */
export const encryptionSettings = (): NodeJS.ProcessEnv => ({
  MINIO_KMS_SECRET_KEY: `bench:${randomBytes(32).toString('base64')}`,
  MINIO_KMS_AUTO_ENCRYPTION: 'on',
});

export interface Load {
  readonly op: PerfOp;
  readonly sizeBytes: number;
  readonly concurrency: number;
  readonly objects: number;
  readonly warmUpMs?: number;
}

const LOADS: readonly Load[] = [
  { op: 'put', sizeBytes: 10 * MIB, concurrency: 8, objects: 0 },
  { op: 'get', sizeBytes: 10 * MIB, concurrency: 8, objects: 40 },
  { op: 'put', sizeBytes: MIB, concurrency: 8, objects: 0 },
  { op: 'get', sizeBytes: MIB, concurrency: 8, objects: 200 },
  { op: 'put', sizeBytes: 4096, concurrency: 16, objects: 0 },
  { op: 'get', sizeBytes: 4096, concurrency: 16, objects: 2000 },
  { op: 'stat', sizeBytes: 4096, concurrency: 16, objects: 2000 },
  { op: 'list', sizeBytes: 4096, concurrency: 4, objects: 4000 },
  { op: 'delete', sizeBytes: 4096, concurrency: 16, objects: 4000 },
];

/** A server process on four drives below a directory. */
export class BenchServer {
  readonly #child: ChildProcess;

  private constructor(
    child: ChildProcess,
    readonly endpoint: PerfEndpoint,
  ) {
    this.#child = child;
  }

  /**
   * @param minio path of a MinIO binary to run instead of mts
   * @param certificates directory of a certificate, with which it serves TLS
   */
  static async start(
    folder: string,
    minio?: string,
    settings: NodeJS.ProcessEnv = {},
    drives = [1, 2, 3, 4].map((n) => join(folder, `d${n}`)),
    certificates?: string,
  ): Promise<BenchServer> {
    const port = await reservePort();
    const program = minio === undefined ? MTS_COMMAND : [minio];
    const flags = [
      '--address',
      `127.0.0.1:${port}`,
      ...(certificates === undefined ? [] : ['--certs-dir', certificates]),
    ];
    const [command = '', ...args] = [...program, 'server', '--quiet', ...flags, ...drives];
    const child = spawn(command, args, {
      // A real MinIO refuses drives of the root device without MINIO_CI_CD.
      env: {
        ...process.env,
        MINIO_ROOT_USER: KEYS.accessKey,
        MINIO_ROOT_PASSWORD: KEYS.secretKey,
        MINIO_CI_CD: '1',
        ...settings,
      },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const url = `${certificates === undefined ? 'http' : 'https'}://127.0.0.1:${port}`;
    for (let i = 0; i < 200 && !(await isHealthy(url)); i++) await sleep(50);
    return new BenchServer(child, endpointOf(minio === undefined ? 'mts' : 'MinIO', new URL(url), KEYS));
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** CPU time so far, of all its processes. */
  get cpuMs(): number {
    return processesOf(this.pid).reduce((sum, pid) => sum + cpuMs(`/proc/${pid}/stat`), 0);
  }

  get peakMb(): number {
    return peakMb(this.pid);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const gone = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#child.kill('SIGTERM');
    await gone;
  }
}

function isHealthy(url: string): Promise<boolean> {
  const get = url.startsWith('https:') ? httpsGet : httpGet;
  return new Promise((resolve) => {
    get(`${url}/minio/health/cluster`, { agent: false, rejectUnauthorized: false })
      .on('response', (response) => resolve(response.resume().statusCode === 200))
      .on('error', () => resolve(false));
  });
}

export function endpointOf(name: string, url: URL, keys: typeof KEYS): PerfEndpoint {
  return { name, url: new URL(url.origin), region: 'us-east-1', tls: () => ({ rejectUnauthorized: true }), ...keys };
}

function otherEndpoint(): PerfEndpoint | undefined {
  const given = process.env['MTS_BENCH_VS'];
  if (given === undefined) return undefined;
  const url = new URL(given);
  return endpointOf('other', url, {
    accessKey: decodeURIComponent(url.username),
    secretKey: decodeURIComponent(url.password),
  });
}

/** CPU time during the slices of one endpoint. */
interface Spent {
  /** CPU time of the server. */
  serverMs: number;
  /** Of that, in its main process, and in that process's event loop. */
  mainMs: number;
  loopMs: number;
  /** Total of all cores, for all processes. */
  allMs: number;
  idleMs: number;
}

/** Measures the CPU time of servers under load, using the stages that a load run reports. */
class ProcessorTime {
  readonly #spent = new Map<string, Spent>();
  #running: { readonly name: string; readonly start: Spent } | undefined;

  /** @param pids endpoint's name -> process */
  constructor(private readonly pids: ReadonlyMap<string, number>) {}

  stage(text: string): void {
    if (this.#running !== undefined) {
      const { name, start } = this.#running;
      const now = this.#read(name);
      const spent = this.#spent.get(name) ?? { serverMs: 0, mainMs: 0, loopMs: 0, allMs: 0, idleMs: 0 };
      for (const key of ['serverMs', 'mainMs', 'loopMs', 'allMs', 'idleMs'] as const)
        spent[key] += now[key] - start[key];
      this.#spent.set(name, spent);
    }
    const name = text.slice(0, Math.max(0, text.indexOf(':')));
    this.#running = text.includes(', slice ') && this.pids.has(name) ? { name, start: this.#read(name) } : undefined;
  }

  spent(name: string): Spent | undefined {
    return this.#spent.get(name);
  }

  /** Since the start of the process and of the machine; the kernel counts in hundredths of a second. */
  #read(name: string): Spent {
    const pid = this.pids.get(name) ?? 0;
    // user, nice, system, idle, iowait, irq, softirq, steal
    const all = (/^cpu +(.*)$/m.exec(readFileSync('/proc/stat', 'utf8'))?.[1] ?? '').split(' ').slice(0, 8).map(Number);
    return {
      serverMs: processesOf(pid).reduce((sum, one) => sum + cpuMs(`/proc/${one}/stat`), 0),
      mainMs: cpuMs(`/proc/${pid}/stat`),
      loopMs: cpuMs(`/proc/${pid}/task/${pid}/stat`),
      allMs: 10 * all.reduce((sum, ticks) => sum + ticks, 0),
      idleMs: 10 * ((all[3] ?? 0) + (all[4] ?? 0)),
    };
  }
}

/** A server's main process and its request workers. */
function processesOf(pid: number): number[] {
  return [pid, ...(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []).map(Number)];
}

function sumOverProcesses(pid: number, file: string, field: RegExp): number {
  const read = (one: number): number => Number(field.exec(readFileSync(`/proc/${one}/${file}`, 'utf8'))?.[1] ?? 0);
  return processesOf(pid).reduce((sum, one) => sum + read(one), 0);
}

/** The highest resident memory of a server so far, summed over its processes. */
export const peakMb = (pid: number): number => Math.round(sumOverProcesses(pid, 'status', /VmHWM:\s+(\d+)/) / 1024);

/** The bytes that a server has read so far, from files and sockets. */
export const readBytes = (pid: number): number => sumOverProcesses(pid, 'io', /rchar: (\d+)/);

/** User and system time. */
function cpuMs(statFile: string): number {
  const fields = readFileSync(statFile, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

export interface CpuUse {
  /** CPU time per request, of all processes of the server. */
  readonly requestMs: number;
  /** Shares of that time, 0 to 1: of the main process, and of its event loop. */
  readonly mainShare: number;
  readonly loopShare: number;
  /** The share of all cores that was idle. */
  readonly idle: number;
}

export interface ServerRow {
  readonly load: Load;
  readonly result: PerfResult;
  /** For each endpoint whose process is known. */
  readonly processor: readonly (CpuUse | undefined)[];
  readonly floor?: FloorRow;
}

/**
 * One load at one or, in alternating slices, two endpoints.
 * @param pids endpoint's name -> process, where it is known
 */
export async function* measure(
  endpoints: readonly PerfEndpoint[],
  pids: ReadonlyMap<string, number>,
  load: Load,
  durationMs: number,
): AsyncGenerator<ServerRow, void> {
  const time = new ProcessorTime(pids);
  const options = {
    ...load,
    ops: [load.op],
    durationMs,
    signal: new AbortController().signal,
    onStage: (text: string) => time.stage(text),
  };
  for await (const result of runPerf(endpoints, options)) {
    time.stage('');
    const processor = result.rows.map(({ endpoint, requests }) => {
      const spent = time.spent(endpoint);
      return (
        spent && {
          requestMs: spent.serverMs / requests,
          mainShare: spent.mainMs / spent.serverMs,
          loopShare: spent.loopMs / spent.serverMs,
          idle: spent.idleMs / spent.allMs,
        }
      );
    });
    yield { load, result, processor };
  }
}

/** Runs all loads for `durationMs` each; prints a row as each is done. */
export async function run(durationMs: number, print: (row: ServerRow) => void): Promise<{ readonly peakMb: number }> {
  const folder = mkdtempSync(join(process.env['MTS_BENCH_DIR'] ?? tmpdir(), 'mts-bench-'));
  const server = await BenchServer.start(folder);
  const other = otherEndpoint();
  const only = process.env['MTS_BENCH_ONLY']?.split(',');
  const otherPid = process.env['MTS_BENCH_VS_PID'];
  const pids = new Map([
    ['mts', server.pid],
    ...(otherPid === undefined ? [] : [['other', Number(otherPid)] as const]),
  ]);
  try {
    for (const load of LOADS) {
      if (only && !only.includes(load.op)) continue;
      execFileSync('sync');
      const floor =
        load.op === 'put'
          ? await rawWrites(folder, load.sizeBytes, load.concurrency, durationMs / 2)
          : load.op === 'get'
            ? await staticReads(folder, load.sizeBytes, load.concurrency, durationMs / 2)
            : undefined;
      const endpoints = other ? [server.endpoint, other] : [server.endpoint];
      for await (const row of measure(endpoints, pids, load, durationMs)) print({ ...row, ...(floor && { floor }) });
    }
    return { peakMb: server.peakMb };
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true });
  }
}
