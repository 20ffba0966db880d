/**
 * Builds and runs the container image without a container engine; needs root. The Dockerfile's steps run in a chroot
 * made of overlay mounts. This machine's /usr, /etc and /var stand in for the base images, with or without its Node.js.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';

import { NODE } from '../release/artifacts.js';

type Variables = Readonly<Record<string, string>>;

export interface Image {
  /** Holds all layers. */
  readonly directory: string;
  /** The topmost first. */
  readonly layers: readonly string[];
  env: Variables;
  workdir: string;
  entrypoint: readonly string[];
  command: readonly string[];
}

const BASE_DIRECTORIES = ['usr', 'etc', 'var'];
const NODE_PREFIX = dirname(dirname(process.execPath));
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

function newLayer(directory: string): string {
  const layer = mkdtempSync(join(directory, 'layer-'));
  for (const part of ['root', ...BASE_DIRECTORIES])
    for (const role of ['files', 'work']) mkdirSync(join(layer, role, part), { recursive: true, mode: 0o755 });
  return layer;
}

/** Arguments of `unshare` that run a command on the layers, of which the first is writable. */
function inChroot(
  { directory, layers, workdir }: Image,
  mounts: Variables,
  command: readonly string[],
  isReadOnly = false,
): string[] {
  const [top = '', ...below] = layers;
  const root = join(directory, 'mount');
  const overlay = (part: string, base: string, target: string): string => {
    const lower = [...below.map((layer) => join(layer, 'files', part)), base].join(':');
    return `mount -t overlay overlay -o lowerdir=${lower},upperdir=${top}/files/${part},workdir=${top}/work/${part} ${target}`;
  };
  const binds = {
    '/dev': '/dev',
    ...(NODE_PREFIX.startsWith('/usr') ? {} : { [NODE_PREFIX]: NODE_PREFIX }),
    ...mounts,
  };
  const script = [
    overlay('root', join(directory, 'skeleton'), root),
    ...BASE_DIRECTORIES.map((part) => overlay(part, `/${part}`, `${root}/${part}`)),
    `mount -t proc proc ${root}/proc`,
    ...Object.entries(binds).flatMap(([to, from]) => [
      `${statSync(from).isFile() ? 'touch' : 'mkdir -p'} ${root}${to}`,
      `mount --rbind ${quote(from)} ${root}${to}`,
    ]),
    `mkdir -p ${root}${workdir}`,
    ...(isReadOnly ? ['', ...BASE_DIRECTORIES] : []).map((part) => `mount -o remount,bind,ro ${root}/${part}`),
    `exec chroot ${root} env --chdir=${workdir} "$@"`,
  ];
  return ['--mount', '--pid', '--fork', '--kill-child', 'sh', '-ec', script.join('\n'), 'sh', ...command];
}

/** Copies the files that .dockerignore admits. The last rule that matches a path or one of its parents decides. */
function copyContext(repository: string, target: string): void {
  const rules = readFileSync(join(repository, '.dockerignore'), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => ({ admits: line.startsWith('!'), path: line.replace(/^!/, '') }));
  if (rules.some(({ path }) => path !== '*' && /[*?[]/.test(path))) throw new Error('the replay supports no wildcards');
  const isAdmitted = (file: string): boolean =>
    rules.findLast(({ path }) => path === '*' || `${file}/`.startsWith(`${path}/`))?.admits ?? true;
  const leadsToAdmitted = (file: string): boolean =>
    rules.some(({ admits, path }) => admits && path.startsWith(`${file}/`));
  for (const name of readdirSync(repository))
    cpSync(join(repository, name), join(target, name), {
      recursive: true,
      filter: (source) => [isAdmitted, leadsToAdmitted].some((test) => test(relative(repository, source))),
    });
}

/** Creates a base image from this machine's system directories. `directory` must be empty. */
export async function baseImage(directory: string, { hasNode }: { readonly hasNode: boolean }): Promise<Image> {
  const skeleton = [
    `mkdir -p mount skeleton && cd skeleton && mkdir -p ${BASE_DIRECTORIES.join(' ')} proc opt run tmp root`,
    'chmod 1777 tmp && chmod 700 root',
    'for name in bin sbin lib lib64; do ln -sfn usr/$name $name; done',
  ];
  execFileSync('sh', ['-ec', skeleton.join('\n')], { cwd: directory });
  const env = { PATH: hasNode ? `${PATH}:${NODE_PREFIX}/bin` : PATH };
  const image = { directory, layers: [newLayer(directory)], env, workdir: '/', entrypoint: [], command: [] };
  // The base image has none of these, but this machine may.
  await step(
    image,
    {},
    `for name in mts mc minio ${hasNode ? '' : 'node'}; do rm -f /usr/bin/$name /usr/local/bin/$name; done`,
  );
  return image;
}

async function step(image: Image, mounts: Variables, script: string, env: Variables = {}): Promise<void> {
  await promisify(execFile)('unshare', inChroot(image, mounts, ['sh', '-c', script]), {
    env: { ...image.env, HOME: '/root', ...env },
    maxBuffer: 64 * 1024 * 1024,
  }).catch((error: { stdout?: string; stderr?: string }) => {
    throw new Error(`${script} failed:\n${error.stdout ?? ''}${error.stderr ?? ''}`);
  });
}

/** The build reaches the package registries as this machine does, and shares its npm cache. */
function registryAccess(): { readonly env: Variables; readonly cache: string } {
  const { registry, cafile, cache } = JSON.parse(
    execFileSync('npm', ['config', 'list', '--json'], { encoding: 'utf8' }),
  ) as { registry: string; cafile: string | null; cache: string };
  const proxies = Object.entries(process.env).filter(([name]) => /^(https?|no)_proxy$/i.test(name));
  const npm = { npm_config_registry: registry, npm_config_cafile: cafile ?? '', npm_config_prefer_offline: 'true' };
  mkdirSync(cache, { recursive: true });
  return { env: { ...(Object.fromEntries(proxies) as Variables), ...npm }, cache };
}

/** Mounts with which the Dockerfile's npm and apt-get do nothing, and the release is already built. */
function prebuilt(release: string, directory: string): Variables {
  const programs = join(directory, 'programs');
  mkdirSync(programs);
  for (const name of ['npm', 'apt-get']) symlinkSync('/bin/true', join(programs, name));
  return { '/usr/local/sbin': programs, '/build/release': release };
}

/**
 * Replays deploy/Dockerfile in an empty directory. Throws on an instruction that it does not implement.
 * @param release a directory with the files of a release, to use instead of building them
 */
export async function buildImage(repository: string, directory: string, release?: string): Promise<Image> {
  const context = join(directory, 'context');
  copyContext(repository, context);
  const registries = registryAccess();
  // The steps find the release's Node.js before that of this machine.
  const tools = { '/root/.npm': registries.cache, '/run/node': dirname(dirname(NODE)) };
  const mounts = release === undefined ? tools : prebuilt(release, directory);
  const stages = new Map<string, Image>();
  let image: Image | undefined;
  const lines = readFileSync(join(repository, 'deploy/Dockerfile'), 'utf8').replaceAll('\\\n', '').split('\n');
  for (const line of lines.filter((text) => text !== '' && !text.startsWith('#'))) {
    const [instruction = '', ...words] = line.split(/ +/);
    const rest = line.slice(instruction.length + 1);
    if (instruction === 'FROM' || image === undefined) {
      if (!/^FROM (node:[\d.]+-|debian:)bookworm-slim\b/.test(line))
        throw new Error(`this machine cannot stand in for: ${line}`);
      image = await baseImage(directory, { hasNode: line.startsWith('FROM node:') });
      stages.set(words[2] ?? '', image);
    } else if (instruction === 'RUN') await step(image, mounts, `PATH=/run/node/bin:$PATH; ${rest}`, registries.env);
    else if (instruction === 'COPY') await copy(image, words, context, stages);
    else if (instruction === 'WORKDIR') image.workdir = resolve(image.workdir, rest);
    else if (instruction === 'ENV') image.env = { ...image.env, ...variablesOf(words) };
    else if (instruction === 'ENTRYPOINT') image.entrypoint = JSON.parse(rest) as string[];
    else if (instruction === 'CMD') image.command = JSON.parse(rest) as string[];
    else if (!['LABEL', 'VOLUME', 'EXPOSE'].includes(instruction))
      throw new Error(`the replay does not support: ${line}`);
  }
  if (image === undefined) throw new Error('the Dockerfile is empty');
  return image;
}

const variablesOf = (words: readonly string[]): Variables =>
  Object.fromEntries(words.map((word) => word.split(/=(.*)/, 2) as [string, string]));

function copy(
  image: Image,
  words: readonly string[],
  context: string,
  stages: ReadonlyMap<string, Image>,
): Promise<void> {
  const from = /^--from=(.*)/.exec(words[0] ?? '')?.[1];
  const source = from === undefined ? context : join(stages.get(from)?.layers[0] ?? from, 'files/root');
  const target = words.at(-1) ?? '';
  // As in Docker, the contents of a directory are copied, and missing parents are created.
  const commands = words
    .slice(from === undefined ? 0 : 1, -1)
    .map((path) => join('/run/source', path))
    .map(
      (path) =>
        `if [ -d ${path} ]; then mkdir -p ${target} && cp -dR --preserve=mode ${path}/. ${target}; ` +
        `else mkdir -p $(dirname ${target}x) && cp --preserve=mode ${path} ${target}; fi`,
    );
  return step(image, { '/run/source': source }, commands.join(' && '));
}

export interface RunOptions {
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly env?: Variables;
  /** Directories or files of this machine, by mount point. */
  readonly volumes?: Variables;
  /** A numeric ID; root by default. */
  readonly user?: number;
  /** Only the volumes are writable. */
  readonly isReadOnly?: boolean;
  /** A command prefix that enters a network namespace. By default the container has only a loopback interface. */
  readonly network?: readonly string[];
}

export interface Executed {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Has its own processes, mounts and network. */
export class Container implements AsyncDisposable {
  /** Both output streams so far. */
  output = '';
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  readonly #env: Variables;
  readonly #asUser: readonly string[];

  constructor(image: Image, { entrypoint, command, env, volumes = {}, user, isReadOnly, network }: RunOptions = {}) {
    this.#env = { ...image.env, HOME: user === undefined ? '/root' : '/', ...env };
    this.#asUser = user === undefined ? [] : ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups'];
    const words = [
      ...(entrypoint ?? image.entrypoint),
      ...(command ?? (entrypoint === undefined ? image.command : [])),
    ];
    const own = { ...image, layers: [newLayer(image.directory), ...image.layers] };
    const start = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...this.#asUser, ...words];
    const [program = '', ...args] = [
      ...(network ?? ['unshare', '--net']),
      'unshare',
      ...inChroot(own, volumes, start, isReadOnly),
    ];
    this.#child = spawn(program, args, { env: this.#env, stdio: 'pipe' });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    this.#closed = once(this.#child, 'close');
  }

  /** The host's process ID for the container's process 1. */
  get pid(): string {
    const pid = String(this.#child.pid);
    if (this.#child.exitCode !== null) throw new Error(`the container has exited:\n${this.output}`);
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  }

  /** As `docker exec ... sh -c SCRIPT`. Call it only after the container has printed something. */
  exec(script: string, env: Variables = {}): Promise<Executed> {
    if (this.output === '') throw new Error('the container has not started yet');
    const enter = ['--target', this.pid, '--mount', '--net', '--pid', '--root', '--wd'];
    const words = [...enter, ...this.#asUser, 'sh', '-c', script];
    return new Promise((done) => {
      execFile('nsenter', words, { env: { ...this.#env, ...env } }, (error, stdout, stderr) =>
        done({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
      ).stdin?.end();
    });
  }

  /** Returns the standard output of a script. Throws with its output if one of its commands fails. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.exec(`set -e\n${script}`);
    if (code !== 0) throw new Error(`exit code ${code} of:\n${script}\n${stdout}${stderr}`);
    return stdout;
  }

  /** As `docker stop`; returns the exit code. */
  async stop(): Promise<number | null> {
    process.kill(Number(this.pid), 'SIGTERM');
    await this.#closed;
    return this.#child.exitCode;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The kernel ends every process of the container with its process 1.
    if (this.#child.exitCode === null && this.pid !== '') process.kill(Number(this.pid), 'SIGKILL');
    else this.#child.kill('SIGKILL');
    await this.#closed;
  }
}
