/** Follows the guide to resizing with real processes and verifying clients. Each old disk is a file system that is 60% full. */
import { execFileSync, type ChildProcess } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { S3 } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';

import { runMts, spawnMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { reservePort } from '../support/ports.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { until } from '../support/wait.js';

const GUIDE = readFileSync(join(import.meta.dirname, '../../docs/guides/resize.md'), 'utf8');
const HOSTS = ['alpha', 'beta', 'gamma', 'delta'];
const MINIO = process.env['MTS_MINIO']!;
const USER = { accessKeyId: 'resize-user', secretAccessKey: 'resize-user-secret' };
const Bucket = 'kept';

const md5 = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');

/** The commands of a section of the resizing guide, or those for a row of its table of layouts. */
function scriptOf(title: string): string {
  const section = GUIDE.split(/^## /m).find((part) => part.startsWith(title));
  if (section !== undefined) return [...section.matchAll(/```sh\n([^]*?)```/g)].map(([, code]) => code).join('');
  const [, before, after] = new RegExp(`\\| ${title} \\| \`(.*)\` \\| \`(.*)\``).exec(GUIDE)!;
  const both = `${after!.startsWith('http') ? 'http://alpha:9000' : ''}${before} resize-to`;
  return scriptOf('Three machines to two')
    .replaceAll('$OLD resize-to', both)
    .replaceAll('$OLD', before!)
    .replaceAll('$NEW', after!);
}

/** The words of each call of `mts`, as Bash expands them. */
function commandsOf(script: string): string[][] {
  const output = execFileSync('bash', ['-ec', `mts() { echo "$@"; }\n${script}`]);
  return output
    .toString()
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
}

/** Each host is a port and a directory of mounts. */
class Machines {
  readonly #root = temporaryFolder('resize');
  readonly #mounted = new Set<string>();
  servers: ServerProcess[] = [];
  hasUser = false;

  constructor(
    private readonly ports: readonly number[],
    private readonly eventPort: number,
    private readonly diskMib: number,
  ) {
    onTestFinished(async () => {
      await this.stop('SIGKILL');
      execFileSync('umount', ['-l', ...this.#mounted]);
      this.#root[Symbol.dispose]();
    });
  }

  translate(word: string): string {
    return word.replace(/^(?:http:\/\/(\w+):9000)?\/mnt/, (_, host?: string) => {
      const origin = host === undefined ? '' : `http://127.0.0.1:${this.ports[HOSTS.indexOf(host)]}`;
      return `${origin}${this.#root}/${host ?? 'alpha'}`;
    });
  }

  /** Mounts the disks that the arguments name, and returns them. */
  disks(args: readonly string[]): string[] {
    const patterns = args.flatMap((word) => /\/.*\/disk[^/]+/.exec(word.replace(/^http:\/\/[^/]*/, ''))?.[0] ?? []);
    const [disks = []] = commandsOf(`mts ${patterns.join(' ').replaceAll('...', '..')}`);
    for (const disk of new Set(disks.filter((path) => !this.#mounted.has(path)))) {
      mkdirSync(disk, { recursive: true });
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${this.diskMib}m`, 'tmpfs', disk]);
      this.#mounted.add(disk);
    }
    return disks;
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(this.servers.splice(0).map((server) => server.end(signal)));
  }

  async restart(args: readonly string[], program?: string): Promise<void> {
    await this.stop(this.servers[0]?.program[0] === MINIO ? 'SIGKILL' : 'SIGTERM');
    const env = {
      MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}`,
      ...(program === undefined && {
        MTS_JOB_SHARE: '100',
        MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK: 'on',
        MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK: `http://127.0.0.1:${this.eventPort}`,
      }),
    };
    const ports = this.ports.filter((port, index) => index === 0 || args.join().includes(`:${port}/`));
    await Promise.all(
      ports.map(async (port) =>
        this.servers.push(await ServerProcess.start(args, env, { port, ...(program && { program }) })),
      ),
    );
    this.servers.sort((a, b) => ports.indexOf(a.port) - ports.indexOf(b.port));
    // Both servers can have a quorum before they have loaded their users.
    for (const s3 of this.hasUser ? ports.map((_, node) => this.client(node)) : [])
      await until(() => s3.headBucket({ Bucket }).then(Boolean, () => false), 'the user is served', {
        details: () => this.servers[0]!.output,
      });
  }

  client(node = 0): S3 {
    const endpoint = this.servers.at(node)!.url;
    const checksums = { requestChecksumCalculation: 'WHEN_REQUIRED' } as const;
    return new S3({
      endpoint,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: USER,
      maxAttempts: 1,
      ...checksums,
    });
  }

  get alias(): Record<string, string> {
    return { MC_HOST_srv: `http://${ACCESS_KEY}:${SECRET_KEY}@127.0.0.1:${this.ports[0]}` };
  }

  async mts(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runMts(words, this.alias);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  }
}

/** The `mts cluster resize` process, which keeps running and prints the next step for the operator. */
class Waiter {
  output = '';
  #child: ChildProcess | undefined;

  constructor(
    private readonly words: readonly string[],
    private readonly machines: Machines,
  ) {
    onTestFinished(() => void this.#child?.kill('SIGKILL'));
  }

  /** Starts the command, and first kills its previous process if that is still running. */
  startAgain(): void {
    this.#child?.kill('SIGKILL');
    const child = (this.#child = spawnMts(this.words, this.machines.alias));
    this.output = '';
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => child === this.#child && (this.output += chunk.toString()));
  }

  async says(...anyOf: readonly string[]): Promise<void> {
    const isSaid = (): boolean => anyOf.some((words) => this.output.replaceAll("'", '').includes(words));
    await until(() => isSaid() || this.output.includes('<ERROR>'), anyOf.join(' or '), { details: () => this.output });
    expect(isSaid(), this.output).toBe(true);
  }

  async exitCode(): Promise<number> {
    return until(() => this.#child?.exitCode ?? undefined, 'the command ends', { details: () => this.output });
  }
}

async function fill(machines: Machines, disk: string): Promise<void> {
  await machines.mts('admin', 'user', 'add', 'srv', USER.accessKeyId, USER.secretAccessKey);
  await machines.mts('admin', 'policy', 'attach', 'srv', 'readwrite', '--user', USER.accessKeyId);
  machines.hasUser = true;
  const s3 = machines.client();
  await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
  for (const name of ['busy', 'events']) await s3.createBucket({ Bucket: name });
  for (let count = 0; statfsSync(disk).bfree > 0.4 * statfsSync(disk).blocks; count++) {
    const [Key, Body] = [`key${count % 5}`, randomBytes([1_100_000, 900, 500_000, 1_100_000][count % 4]!)];
    await s3.putObject({
      Bucket,
      Key,
      Body,
      Tagging: 'a=b',
      ...(count % 3 === 0 && { ServerSideEncryption: 'AES256' }),
    });
  }
  await machines.mts('legalhold', 'set', `srv/${Bucket}/key1`);
  await s3.deleteObject({ Bucket, Key: 'key0' });
}

async function snapshot(s3: S3): Promise<unknown[]> {
  const { Versions = [], DeleteMarkers = [] } = await s3.listObjectVersions({ Bucket });
  const described: unknown[] = DeleteMarkers.map(({ Key, VersionId, LastModified }) => [Key, VersionId, LastModified]);
  for (const { Key, VersionId, LastModified, IsLatest } of Versions) {
    const {
      Body,
      ETag,
      TagCount,
      ServerSideEncryption,
      ObjectLockLegalHoldStatus: hold,
    } = await s3.getObject({ Bucket, Key, VersionId });
    const digest = md5(await Body!.transformToByteArray());
    described.push([Key, VersionId, LastModified, IsLatest, ETag, TagCount, ServerSideEncryption, hold, digest]);
  }
  return described;
}

/** Overwrites, reads and lists keys. No request may fail. */
class BusyClient {
  readonly #values = new Map<string, string>();
  #count = 0;

  async during<T>(s3: S3, work: Promise<T>): Promise<T> {
    let isOver = false;
    const run = async (): Promise<void> => {
      do {
        const [Key, Body] = [`key${this.#count++ % 3}`, randomBytes(500).toString('hex')];
        await s3.putObject({ Bucket: 'busy', Key, Body });
        this.#values.set(Key, Body);
        await this.verify(s3);
        await sleep(scaled(400, 20));
      } while (!isOver);
    };
    return (await Promise.all([work.finally(() => (isOver = true)), run()]))[0];
  }

  async verify(s3: S3): Promise<void> {
    const found = new Map<string, string>();
    for (const { Key = '' } of (await s3.listObjectsV2({ Bucket: 'busy' })).Contents ?? [])
      found.set(Key, await (await s3.getObject({ Bucket: 'busy', Key })).Body!.transformToString());
    expect(found).toEqual(this.#values);
  }
}

async function follow(title: string, parity: number, diskMib: number): Promise<void> {
  const eventPort = await reservePort();
  const machines = new Machines(await Promise.all(HOSTS.map(reservePort)), eventPort, diskMib);
  const commands = commandsOf(scriptOf(title)).map((words) =>
    words.map((word) => (word === 'local' ? 'srv' : machines.translate(word))),
  );
  // All machines use the same `mts server` command lines, so the set removes the duplicates.
  const starts = new Set(commands.flatMap(([name, ...args]) => (name === 'server' ? args.join(' ') : [])));
  const [first = [], both = [], last = []] = [...starts].map((line) => line.split(' '));
  const resizes = commands.filter(([name]) => name !== 'server');
  expect([starts.size, resizes.length]).toEqual([3, 1]);
  const [oldDisks, newDisks] = [machines.disks(first), machines.disks(last)];
  // If the old deployment is a single machine, MinIO writes its drives.
  await machines.restart(first, first.length === 1 ? MINIO : undefined);
  await fill(machines, oldDisks[0]!);
  const before = await snapshot(machines.client());
  const named = { Bucket: 'events', Key: 'upload' };
  const upload = { ...named, UploadId: (await machines.client().createMultipartUpload(named)).UploadId };
  const { ETag } = await machines.client().uploadPart({ ...upload, PartNumber: 1, Body: 'part' });
  if (first.length === 1) await machines.restart(first);
  // The last node queues an event for a target that is offline.
  await machines.mts('event', 'add', 'srv/events', 'arn:minio:sqs::HOOK:webhook', '--event', 'put');
  await machines.client(-1).putObject({ Bucket: 'events', Key: 'queued', Body: 'x' });

  const busy = new BusyClient();
  let events = '';
  const target = createServer(
    (request, response) => void text(request).then((body) => response.end(void (events += body))),
  );
  onTestFinished(() => void target.close());
  // The resize command is killed and started again at each step.
  const waiter = new Waiter(resizes[0]!, machines);
  const lineOf = (args: readonly string[]): string => `mts server ${args.join(' ')}\n`;
  waiter.startAgain();
  await busy.during(machines.client(-1), waiter.says(lineOf(both)));
  waiter.startAgain();
  await waiter.says(lineOf(both));
  await machines.restart(both);
  await busy.during(machines.client(-1), waiter.says('The data is moving', 'All data has moved'));
  waiter.startAgain();
  await busy.during(machines.client(-1), waiter.says(lineOf(last)));
  if (title === 'Three machines to two')
    expect(waiter.output).toContain(`On ${new URL(machines.servers[2]!.url).host}:\n  Leave the server stopped.`);
  await machines.stop();
  waiter.startAgain();
  await waiter.says('connection refused');
  target.listen(eventPort, '127.0.0.1');
  await machines.restart(last);
  await waiter.says('hold only a marker');
  expect(await waiter.exitCode()).toBe(0);
  expect(waiter.output).not.toContain('also hold files');
  if (title === 'Three machines to two') expect(waiter.output).toContain('The drives of a node that has left keep');
  expect(await machines.mts('cluster', 'resize', 'srv', ...last)).toContain('has this layout');
  await machines.client().completeMultipartUpload({ ...upload, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } });
  await until(() => events.includes('events/queued'));
  // Until the next scan, the status can report fewer tolerated drive failures than the parity allows.
  const status = JSON.parse(await machines.mts('cluster', 'status', '--json', 'srv')) as { readFailuresLeft: number };
  expect(status.readFailuresLeft).toBeLessThanOrEqual(parity);

  const verify = async (): Promise<void> => {
    const s3 = machines.client();
    expect(await snapshot(s3)).toEqual(before);
    await busy.verify(s3);
    expect(await (await s3.getObject(named)).Body!.transformToString()).toBe('part');
  };
  if (first.length === 1) await expect(machines.restart(first, MINIO)).rejects.toThrow('pool meta version');
  // In a container, MinIO forms no cluster on loopback addresses, so one process gets all drives.
  await machines.restart(
    last.map((word) => word.replace(/^http:\/\/[^/]*/, '')),
    MINIO,
  );
  await verify();
  await machines.stop('SIGKILL');
  for (const disk of newDisks.slice(0, parity))
    for (const name of readdirSync(disk)) rmSync(join(disk, name), { recursive: true });
  await machines.restart(last);
  await verify();
}

for (const [title, parity, tags] of [
  ['One drive to four', 2, []],
  ['Three machines to two', 4, []],
  ['Four drives to six', 3, ['soak']],
  ['Six drives to four', 2, ['soak']],
  ['One machine to four', 2, ['soak']],
] as const)
  it(
    `the resize guide's procedure "${title}" keeps all data readable by mts and MinIO, and survives the failures that it promises to`,
    { tags: [...tags], timeout: 600_000 },
    () => follow(title, parity, tags.length === 0 ? 8 : 24),
  );
