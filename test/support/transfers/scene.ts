/** The stores, proxies and processes of one case, and the means by which faults act on them. */
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { hasRemoteSource, hasRemoteTarget, type Case } from './case.js';
import { Cli, type Launch } from './cli.js';
import { FROM, Subject, subjectsOf, TO } from './model.js';
import { Proxy, type Exchange, type Interference, type Rule } from './proxy.js';
import { Random } from './random.js';
import { Bucket, Directory, type Store } from './stores.js';

export class Scene {
  readonly random: Random;
  readonly subjects: Subject[];
  /** Files outside the selection, whose names resemble it. */
  readonly bystanders = { source: new Map<string, Buffer>(), target: new Map<string, Buffer>() };
  source!: Store;
  target!: Store;
  readonly proxies: Proxy[] = [];
  /** The command under test, from its start. */
  cli!: Cli;
  readonly processes: Cli[] = [];
  readonly problems: string[] = [];

  // Faults set the following, which apply to the first run only.
  rules: Rule[] = [];
  launch: Pick<Launch, 'wrapper' | 'stdout'> = {};
  readonly flags: string[] = [];
  /** Starts with the command. The checks wait for it. */
  alongside: (() => Promise<void>) | undefined;
  /** `pipe` has received more than half of its input, and the rest waits for this. */
  duringInput: (() => Promise<void>) | undefined;
  /** The file that receives standard output. */
  outputPath: string | undefined;
  /** Runs before a failed command is repeated. */
  repair: (() => void | Promise<void>) | undefined;
  /** Whether a failed run may keep temporary files and multipart uploads for the next one. */
  mayResume = false;
  /** Whether the command may refuse its flags, if it then changes nothing. */
  mayRefuse = false;
  /** Which invariants no client can keep under this fault. */
  readonly exempt = new Set<'open uploads' | 'noncurrent versions' | 'first repetition'>();
  /** False if the command never reached the point of the fault. */
  hasStruck = false;

  readonly cleanups: (() => void | Promise<void>)[] = [];
  peakOpenFiles = 0;
  readonly #seen = new Map<string, number>();
  readonly #env: Record<string, string>;

  constructor(
    readonly spec: Case,
    readonly root: string,
  ) {
    this.random = new Random(`scene ${spec.seed}`);
    this.subjects = subjectsOf(spec, this.random.fork('subjects'));
    this.#env = { PATH: process.env['PATH']!, HOME: join(root, 'home'), AWS_EC2_METADATA_DISABLED: 'true' };
  }

  get largest(): Subject {
    return this.subjects.findLast(({ states }) => states[0] !== undefined)!;
  }

  async build(ports: readonly [number, number]): Promise<void> {
    const { spec, random, bystanders } = this;
    fs.mkdirSync(this.#env['HOME']!, { recursive: true });
    const known = new Map<string, Buffer>();
    const storeOf = async (side: string, isRemote: boolean, server: 0 | 1): Promise<Store> => {
      if (!isRemote) return new Directory(join(this.root, side));
      const alias = server === 0 ? 'one' : 'two';
      if (this.#env[`MC_HOST_${alias}`] === undefined) await this.#addProxy(alias, ports[server]);
      const bucket = await new Bucket(alias, `${side}-${spec.seed}`, ports[server], known).create(spec.isVersioned);
      this.cleanups.push(() => bucket.destroy());
      return bucket;
    };
    this.source = await storeOf('source', hasRemoteSource(spec), 0);
    this.target = await storeOf('target', hasRemoteTarget(spec), spec.route === 'server-copy' ? 0 : 1);
    if (this.target instanceof Directory) fs.mkdirSync(this.target.argument(TO));
    bystanders.source.set(`${FROM}-archive/kept`, random.bytes(30));
    bystanders.target.set(`${TO}-archive/kept`, random.bytes(30));
    if (spec.isRecursive && spec.command !== 'rm') {
      const extra = new Subject('2025/extra.txt', undefined);
      extra.old = random.bytes(30);
      this.subjects.unshift(extra);
    }
    for (const side of ['source', 'target'] as const)
      for (const [name, content] of bystanders[side]) await this[side].put(name, content);
    for (const { source, target, latest, old } of this.subjects) {
      const hasHistory = spec.isVersioned && this.source instanceof Bucket && spec.size !== 'many';
      if (latest !== undefined && hasHistory) await this.source.put(source, random.bytes(30));
      if (latest !== undefined) await this.source.put(source, latest, spec.layout);
      if (old !== undefined) await this.target.put(target, old);
    }
  }

  async #addProxy(alias: string, port: number): Promise<void> {
    const proxy = new Proxy(port, this.spec.isTls, (exchange) => {
      if (this.spec.size === 'many') this.peakOpenFiles = Math.max(this.peakOpenFiles, this.cli.openFiles(this.root));
      const plan = this.rules.reduce<Interference>((all, rule) => ({ ...all, ...(rule(exchange) || {}) }), {});
      this.hasStruck ||= Object.keys(plan).length > 0;
      return plan;
    });
    this.proxies.push(proxy);
    this.#env[`MC_HOST_${alias}`] = (await proxy.listen(this.spec.fault.restartsProxy)).replace(
      '//',
      `//${ACCESS_KEY}:${SECRET_KEY}@`,
    );
  }

  start(args: readonly string[], launch: Partial<Launch> = {}): Cli {
    const flags = this.spec.isTls ? ['--insecure'] : [];
    const cli = new Cli({ ...launch, args: [...args, ...flags], env: { ...this.#env, ...launch.env } });
    this.processes.push(cli);
    return cli;
  }

  /** How often this method has been called with `id`, including this call. */
  count(id: string): number {
    this.#seen.set(id, (this.#seen.get(id) ?? 0) + 1);
    return this.#seen.get(id)!;
  }

  isFirst(id: string): boolean {
    return this.count(id) === 1;
  }

  subjectOf({ key }: Exchange): Subject | undefined {
    return this.subjects.find(({ source, target }) => key === source || key === target);
  }

  /** Waits until the command has done what it can while one of its requests is held. */
  async quiet(): Promise<void> {
    do await sleep(150);
    while (this.proxies.some(({ lastActivityMs }) => performance.now() - lastActivityMs < 300));
  }

  /** Waits until the servers have finished the requests of commands that have ended. */
  async settle(): Promise<void> {
    for (const proxy of this.proxies) {
      proxy.cutConnections();
      while (proxy.activeRequests > 0) await sleep(10);
      if (proxy.failure !== undefined) throw new Error('A fault could not be applied.', { cause: proxy.failure });
    }
  }

  async destroy(): Promise<void> {
    for (const cli of this.processes) cli.signal('SIGKILL');
    await Promise.all(this.processes.map(({ ended }) => ended));
    for (const proxy of this.proxies) proxy.close();
    for (const cleanup of this.cleanups.reverse()) await cleanup();
    fs.rmSync(this.root, { recursive: true, force: true });
  }
}
