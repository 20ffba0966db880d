/** A cluster of real `mts server` processes, with fault injection for its machines and drives. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { S3Client } from '@aws-sdk/client-s3';

import { one as certificate } from '../fixtures/test-certificates.js';
import { wipe } from '../folders.js';
import { ACCESS_KEY, MTS, MTS_COMMAND, NO_MINIO_CONSOLE, SECRET_KEY, workersOf } from '../servers/server-process.js';
import { reservePort } from '../ports.js';
import { LoopbackHosts, NamespaceHosts, type Hosts } from './hosts.js';
import { until, WAIT_MS } from '../wait.js';

export interface ClusterOptions {
  readonly nodes: number;
  readonly drivesPerNode: number;
  /** Default: loopback addresses. */
  readonly network?: 'loopback' | 'namespaces';
  /** Only for namespaces, where no other test listens. Default: a reserved port. */
  readonly port?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Uses TLS for client requests and between nodes. */
  readonly isTls?: boolean;
  /** True if the test calls `setClock`. */
  readonly setsClocks?: boolean;
  /** The path of a MinIO binary to run instead of mts. */
  readonly minio?: string;
  /** Default: `WAIT_MS`. */
  readonly startLimitMs?: number;
}

/** The value of a request, or the status and code of its S3 error. */
export async function outcomeOf<T>(
  work: Promise<T>,
): Promise<{ readonly value?: T; readonly status?: number; readonly code?: string }> {
  try {
    return { value: await work, status: 200 };
  } catch (error) {
    const { name, $metadata } = error as { name: string; $metadata?: { httpStatusCode?: number } };
    return { code: name, ...($metadata?.httpStatusCode !== undefined && { status: $metadata.httpStatusCode }) };
  }
}

/** The option of Node.js that makes `Date.now` follow the offset in a file. */
function clockOption(file: string): string {
  const source = `import { existsSync, readFileSync } from 'node:fs';
    const [file, now] = [${JSON.stringify(file)}, Date.now];
    let [readMs, aheadMs] = [0, 0];
    Date.now = () => {
      if (now() - readMs > 100) [readMs, aheadMs] = [now(), existsSync(file) ? Number(readFileSync(file)) : 0];
      return now() + aheadMs;
    };`;
  return `--import=data:text/javascript;base64,${Buffer.from(source).toString('base64')}`;
}

export class TestCluster implements AsyncDisposable {
  readonly root = mkdtempSync(join(tmpdir(), 'mts-test-cluster-'));
  readonly nodes: readonly TestNode[];

  private constructor(
    readonly options: ClusterOptions,
    readonly hosts: Hosts,
    readonly port: number,
  ) {
    if (options.isTls === true) {
      mkdirSync(this.certificates);
      writeFileSync(join(this.certificates, 'public.crt'), certificate.cert);
      writeFileSync(join(this.certificates, 'private.key'), certificate.key);
    }
    this.nodes = Array.from({ length: options.nodes }, (_, index) => new TestNode(this, index + 1));
  }

  /** Nodes that run and serve. */
  static async start(options: ClusterOptions): Promise<TestCluster> {
    const cluster = await TestCluster.prepare(options);
    try {
      await cluster.startAll();
    } catch (error) {
      // The caller has no reference to the cluster yet, so end its processes here.
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** Nodes that do not run yet. */
  static async prepare(options: ClusterOptions): Promise<TestCluster> {
    const hosts = options.network === 'namespaces' ? new NamespaceHosts(options.nodes) : new LoopbackHosts();
    return new TestCluster(options, hosts, options.port ?? (await reservePort()));
  }

  async startAll(): Promise<void> {
    for (const node of this.nodes) node.launch();
    await Promise.all(this.nodes.map((node) => node.ready(this.options.startLimitMs)));
  }

  /** Folder with the certificate of all nodes, where they have one. */
  get certificates(): string {
    return join(this.root, 'certificates');
  }

  get scheme(): 'http' | 'https' {
    return this.options.isTls === true ? 'https' : 'http';
  }

  /** Returns the node of a machine. Machines are numbered from 1. */
  node(machine: number): TestNode {
    return this.nodes[machine - 1]!;
  }

  /** The drive arguments, which are the same on every node. They list the drives machine by machine, without ranges. */
  get args(): string[] {
    return this.nodes.flatMap((node) => node.drives.map((path) => `${this.scheme}://${node.host}:${this.port}${path}`));
  }

  get output(): string {
    return this.nodes.map((node) => `--- node ${node.machine}\n${node.output}`).join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.end('SIGKILL')));
    this.hosts.close();
    rmSync(this.root, { recursive: true, force: true });
  }
}

export class TestNode {
  readonly host: string;
  readonly drives: readonly string[];
  readonly client: S3Client;
  #child: ChildProcess | undefined;
  #output = '';
  #outputSinceLaunch = '';
  /** The main process and the request workers, while they are suspended. */
  #frozen: number[] = [];

  constructor(
    readonly cluster: TestCluster,
    readonly machine: number,
  ) {
    this.host = cluster.hosts.address(machine);
    this.drives = Array.from({ length: cluster.options.drivesPerNode }, (_, index) =>
      join(cluster.root, `m${machine}`, `e${index + 1}`),
    );
    this.client = new S3Client({
      endpoint: this.url,
      region: 'us-east-1',
      forcePathStyle: true,
      maxAttempts: 1,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
      // The certificate is not made for these addresses.
      requestHandler: { connectionTimeout: 5000, requestTimeout: 60_000, httpsAgent: { rejectUnauthorized: false } },
    });
  }

  get url(): string {
    return `${this.cluster.scheme}://${this.host}:${this.cluster.port}`;
  }

  /** The standard output and standard error of all runs of this node so far. */
  get output(): string {
    return this.#output;
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  get isRunning(): boolean {
    return this.#child !== undefined && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Starts the node's process without waiting until it is ready. */
  launch(
    more: {
      readonly args?: readonly string[];
      readonly env?: Readonly<Record<string, string>>;
      readonly before?: readonly string[];
      /** The path of another server to run, such as MinIO or an earlier release of mts. */
      readonly program?: string;
      /** With TLS: a certificate directory for this node alone. */
      readonly certificates?: string;
    } = {},
  ): void {
    const { isTls } = this.cluster.options;
    const other = more.program ?? this.cluster.options.minio;
    const program = other === undefined ? MTS_COMMAND : [other];
    const words = [
      ...this.cluster.hosts.on(this.machine),
      ...(more.before ?? []),
      ...program,
      'server',
      '--address',
      `${this.host}:${this.cluster.port}`,
      ...(isTls === true ? ['--certs-dir', more.certificates ?? this.cluster.certificates] : []),
      ...(more.args ?? this.cluster.args),
    ];
    const child = spawn(words[0]!, words.slice(1), {
      env: {
        ...process.env,
        MINIO_ROOT_USER: ACCESS_KEY,
        MINIO_ROOT_PASSWORD: SECRET_KEY,
        MINIO_CI_CD: '1',
        // Every machine with four cores has request workers, and they change the path of each request.
        MTS_REQUEST_WORKERS: '2',
        ...(other !== undefined && NO_MINIO_CONSOLE),
        ...(this.cluster.options.setsClocks === true && { NODE_OPTIONS: clockOption(this.#clockFile) }),
        ...this.cluster.options.env,
        ...more.env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#outputSinceLaunch = '';
    const keep = (chunk: Buffer): void => {
      this.#output += chunk.toString();
      if (child === this.#child) this.#outputSinceLaunch = (this.#outputSinceLaunch + chunk.toString()).slice(-200_000);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    this.#child = child;
  }

  /** Waits until the node serves S3 with enough drives for reads. */
  async ready(limitMs = WAIT_MS): Promise<void> {
    await until(
      async () => {
        if (!this.isRunning) throw new Error(`node ${this.machine} ended:\n${this.#output}`);
        return (await this.health('cluster/read')) === 200;
      },
      `node ${this.machine} serves`,
      { limitMs, details: () => this.cluster.output },
    );
  }

  async start(): Promise<void> {
    this.launch();
    await this.ready();
  }

  /** Returns the HTTP status of a health probe, or 0 if the node does not respond. */
  health(probe: string): Promise<number> {
    const request = this.cluster.scheme === 'https' ? httpsRequest : httpRequest;
    return new Promise((resolve) => {
      const asked = request(
        `${this.url}/minio/health/${probe}`,
        { agent: false, timeout: 3000, rejectUnauthorized: false },
        (response) => {
          response.resume();
          resolve(response.statusCode ?? 0);
        },
      );
      asked.on('timeout', () => asked.destroy());
      asked.on('error', () => resolve(0));
      asked.end();
    });
  }

  /**
   * Waits until this node sees the drives of all other nodes. It uses the maintenance probe, which in clusters of this
   * size passes only if all other drives are online.
   */
  seesOthers(limitMs = WAIT_MS): Promise<true> {
    return until(
      async () => (await this.health('cluster?maintenance=true')) === 200,
      `node ${this.machine} sees the others`,
      { limitMs, details: () => this.cluster.output },
    );
  }

  /** Runs a command with this node as the alias `local`. Returns the command's output if it failed. */
  mts(...words: string[]): Promise<string | undefined> {
    const env = { ...process.env, MC_HOST_local: this.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
    return new Promise((resolve) =>
      execFile(process.execPath, [MTS, ...words], { env }, (error) => resolve(error?.message)),
    );
  }

  /** The check that an operator makes before restarting the next node. */
  async isHealthy(): Promise<boolean> {
    return (await this.mts('cluster', 'status', 'local')) === undefined;
  }

  /** Waits for a line in the output of its latest launch, and returns the line. */
  waitForOutput(pattern: RegExp, limitMs = WAIT_MS): Promise<string> {
    return until(
      () => this.#outputSinceLaunch.split('\n').find((line) => pattern.test(line)),
      `node ${this.machine} says ${String(pattern)}`,
      { limitMs, details: () => this.cluster.output },
    );
  }

  /** Signals the process, waits until it exits, and returns its exit code. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    // The process stays registered so that it can be resumed, because a stopped process handles SIGTERM only then.
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
    const gone = new Promise<number | null>((resolve) => child.once('exit', resolve));
    child.kill(signal);
    if (signal === 'SIGKILL') for (const pid of this.#frozen.splice(0).slice(1)) process.kill(pid, signal);
    return gone;
  }

  /** Kills the process. Unlike a power failure, this keeps data that was not synced. */
  kill(): Promise<number | null> {
    return this.end('SIGKILL');
  }

  stop(): Promise<number | null> {
    return this.end('SIGTERM');
  }

  /** Suspends the process; its connections stay open. */
  freeze(): void {
    if (!this.isRunning) return;
    this.#frozen = [this.pid, ...workersOf(this)];
    for (const pid of this.#frozen) process.kill(pid, 'SIGSTOP');
  }

  thaw(): void {
    for (const pid of this.#frozen.splice(0)) process.kill(pid, 'SIGCONT');
  }

  /** Sets the node's wall clock ahead by `aheadMs`. The offset takes effect within 100 ms and survives restarts. */
  setClock(aheadMs: number): void {
    writeFileSync(this.#clockFile, String(Math.round(aheadMs)));
  }

  get #clockFile(): string {
    return join(this.cluster.root, `clock-${this.machine}`);
  }

  /** Returns the path of a drive. Drives are numbered from 1. */
  drive(number: number): string {
    return this.drives[number - 1]!;
  }

  wipe(number: number): void {
    wipe(this.drive(number));
  }

  has(number: number, path: string): boolean {
    return existsSync(join(this.drive(number), path));
  }

  rename(number: number, name: string): string {
    const path = join(this.drive(number), '..', name);
    renameSync(this.drive(number), path);
    return path;
  }

  copy(from: string, name: string): string {
    const path = join(from, '..', name);
    cpSync(from, path, { recursive: true });
    return path;
  }

  empty(number: number): void {
    this.wipe(number);
    mkdirSync(this.drive(number), { recursive: true });
  }
}
