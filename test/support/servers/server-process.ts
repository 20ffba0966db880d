import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { reservePort } from '../ports.js';
import { WAIT_MS } from '../wait.js';
import { runMts } from '../clients/mts.js';

export const ACCESS_KEY = 'test-operator';
export const SECRET_KEY = 'test-operator-secret';
/** The `bin/run.js` of this checkout, or that of another build if MTS_TEST_PROGRAM names it. */
export const MTS = process.env['MTS_TEST_PROGRAM'] ?? join(import.meta.dirname, '../../../bin/run.js');
const executable = process.env['MTS_EXECUTABLE'];
/** Starts mts: the single executable that MTS_EXECUTABLE names, or else `MTS`. */
export const MTS_COMMAND: readonly [string, ...string[]] = executable ? [executable] : [process.execPath, MTS];
/** A command prefix that subjects root to file permissions. */
export const WITHOUT_ROOT_FILE_ACCESS: readonly string[] =
  process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-dac_override,-dac_read_search'] : [];

/** MinIO picks an ephemeral port for its console and listens later, on all addresses. It exits if the port is taken. */
export const NO_MINIO_CONSOLE = { MINIO_BROWSER: 'off' };

/** Process IDs of a server's request workers. */
export function workersOf({ pid }: { readonly pid: number }): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
}

/** True if the process has a part file of an unfinished write open. */
export function writesPartFile(pid: number): boolean {
  try {
    const files = readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`);
    return files.some((fd) => existsSync(fd) && /\/\.minio\.sys\/tmp\/.*\/part\.\d+$/.test(readlinkSync(fd)));
  } catch {
    // The process has exited, or has closed a file meanwhile.
    return false;
  }
}

/** The files of unfinished transactions on these drives. */
export const stagedOn = (drives: readonly string[]): string[] =>
  drives.flatMap((drive) => readdirSync(join(drive, '.minio.sys/tmp')));

interface Launch {
  /** A fixed port, for drive URLs that name one. */
  readonly port?: number;
  /** The address to listen on; empty for all. Default `127.0.0.1`. */
  readonly host?: string;
  /** Another server that takes the same arguments. */
  readonly program?: string;
  /** Folder with its certificate: it serves TLS. */
  readonly certificates?: string;
  /** Further command-line flags. */
  readonly flags?: readonly string[];
  /** The health probe to wait for. Use `cluster/read` for a server that starts without accepting writes. */
  readonly probe?: 'cluster' | 'cluster/read';
  /** Starts a reverse proxy for the server's port. `url` is then that of the proxy. */
  readonly proxy?: ReverseProxy | undefined;
}

export type ReverseProxy = (port: number) => Promise<AsyncDisposable & { readonly port: number }>;

/** `mts server` as a process of its own, on drives that outlive it. */
export class ServerProcess implements AsyncDisposable {
  #child: ChildProcess | undefined;
  #output = '';
  #proxy: Awaited<ReturnType<ReverseProxy>> | undefined;

  private constructor(
    readonly drives: readonly string[],
    readonly host: string,
    readonly port: number,
    readonly env: Readonly<Record<string, string>>,
    readonly program: readonly [string, ...string[]],
    readonly certificates: string | undefined,
    readonly flags: readonly string[],
  ) {}

  static async start(
    drives: readonly string[],
    env: Readonly<Record<string, string>> = {},
    { host = '127.0.0.1', port, program, certificates, flags = [], proxy, probe }: Launch = {},
  ): Promise<ServerProcess> {
    const server = new ServerProcess(
      drives,
      host,
      port ?? (await reservePort()),
      env,
      program === undefined ? MTS_COMMAND : [program],
      certificates,
      flags,
    );
    await server.start(probe).catch(async (error: unknown) => {
      // The caller never gets this server. Left running, it would slow down all later tests.
      await server.end('SIGKILL');
      throw error;
    });
    server.#proxy = await proxy?.(server.port);
    return server;
  }

  get url(): string {
    return `${this.certificates === undefined ? 'http' : 'https'}://127.0.0.1:${(this.#proxy ?? this).port}`;
  }

  get pid(): number {
    if (this.#child?.pid === undefined) throw new Error('the server does not run');
    return this.#child.pid;
  }

  /** What it printed so far, both streams. */
  get output(): string {
    return this.#output;
  }

  async start(probe: 'cluster' | 'cluster/read' = 'cluster'): Promise<void> {
    const [command, ...args] = this.program;
    const flags = ['--address', `${this.host}:${this.port}`, ...this.flags];
    if (this.certificates !== undefined) flags.push('--certs-dir', this.certificates);
    const child = spawn(command, [...args, 'server', ...flags, ...this.drives], {
      env: {
        ...process.env,
        MINIO_ROOT_USER: ACCESS_KEY,
        MINIO_ROOT_PASSWORD: SECRET_KEY,
        ...(command !== process.execPath && NO_MINIO_CONSOLE),
        ...this.env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    const keep = (chunk: Buffer): void => {
      this.#output = (this.#output + chunk.toString()).slice(-100_000);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    const deadline = Date.now() + WAIT_MS;
    while (Date.now() < deadline) {
      if (child.exitCode !== null) break;
      const response = await fetch(`${this.url}/minio/health/${probe}`).catch(() => undefined);
      if (response?.status === 200) return;
      await sleep(50);
    }
    throw new Error(`the server did not become ready:\n${this.#output}`);
  }

  /** Runs a command for which this server is `srv`. Throws where it fails. */
  async mts(...words: readonly string[]): Promise<void> {
    const { code, stdout, stderr } = await runMts(words, {
      MC_HOST_srv: this.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
    });
    if (code !== 0)
      throw Object.assign(new Error(`mts ${words.join(' ')} failed:\n${stdout}${stderr}`), { code, stdout, stderr });
  }

  /** Ends it with a signal and waits until it is gone; gives its exit code. */
  async end(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
    const gone = new Promise<number | null>((resolve) => child.once('exit', resolve));
    child.kill(signal);
    return gone;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end('SIGKILL');
    await this.#proxy?.[Symbol.asyncDispose]();
  }
}
