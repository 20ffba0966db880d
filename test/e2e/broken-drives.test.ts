// @module-tag system
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { IS_SOAK, scaled } from '../support/soak.js';
import { driveStates } from './drive-states.js';
import { LoopDrive } from '../support/drives/loop-drive.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { WAIT_MS } from '../support/wait.js';

const BUCKET = 'broken-drives';
const isRoot = process.getuid?.() === 0;

/** Drives that are file systems of their own, so that they can fill up, turn read-only and vanish. */
class MountedDrives implements Disposable {
  readonly paths: readonly string[];

  constructor(root: string, count: number, sizeMb: number) {
    this.paths = Array.from({ length: count }, (_, i) => join(root, `m${i + 1}`));
    for (const path of this.paths) {
      mkdirSync(path);
      this.mount(path, sizeMb);
    }
  }

  mount(path: string, sizeMb: number): void {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMb}m`, 'tmpfs', path]);
  }

  remount(path: string, mode: 'ro' | 'rw'): void {
    execFileSync('mount', ['-o', `remount,${mode}`, path]);
  }

  unmount(path: string): void {
    execFileSync('umount', ['-l', path]);
  }

  [Symbol.dispose](): void {
    for (const path of this.paths) {
      try {
        this.unmount(path);
      } catch {
        // The test has already unmounted this drive.
      }
    }
  }
}

/** Writes objects and reads them back until it is stopped. Records every failure and every wrong byte. */
class Load {
  readonly failures: string[] = [];
  readonly stored = new Map<string, string>();
  #isOver = false;
  #written = 0;
  readonly #workers: Promise<void>[];

  constructor(readonly s3: S3Client) {
    this.#workers = Array.from({ length: 6 }, (_, worker) => this.#work(worker));
  }

  /** Waits until so many more objects were written and read back. */
  async waitForProgress(count: number): Promise<void> {
    const wanted = this.#written + count;
    await vi.waitFor(() => expect(this.#written + this.failures.length).toBeGreaterThanOrEqual(wanted), {
      timeout: WAIT_MS,
      interval: 20,
    });
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#workers);
  }

  async #work(worker: number): Promise<void> {
    for (let i = 0; !this.#isOver; i++) {
      const key = `w${worker}/${i % 10}`;
      const body = randomBytes(i % 3 === 0 ? 400_000 : 5000);
      try {
        await this.s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: body }));
        this.stored.set(key, sha256(body));
        if ((await contentOf(this.s3, key)) !== sha256(body)) this.failures.push(`${key}: wrong bytes`);
        this.#written++;
      } catch (error) {
        this.failures.push(`${key}: ${String(error)}`);
      }
    }
  }
}

const clientOf = ({ url }: ServerProcess): S3Client =>
  new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });

/**
 * Waits until `mts cluster status` reports this state for a drive. Each poll starts a process, which costs half a
 * second of CPU time. A drive that has hung stays `slow` for another minute, the period of its mean latency.
 */
async function expectState({ url }: ServerProcess, drive: string, state: string): Promise<void> {
  await vi.waitFor(async () => expect((await driveStates(url)).get(drive)).toBe(state), {
    timeout: WAIT_MS + 60_000,
    interval: 2000,
  });
}

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

async function contentOf(s3: S3Client, key: string): Promise<string> {
  const { Body } = await s3.send(new GetObjectCommand({ Bucket: BUCKET, Key: key }));
  return sha256(await Body!.transformToByteArray());
}

async function expectStored(s3: S3Client, stored: ReadonlyMap<string, string>): Promise<void> {
  for (const [key, content] of stored) expect(await contentOf(s3, key), key).toBe(content);
  const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket: BUCKET }));
  expect(new Set(Contents.map(({ Key }) => Key))).toEqual(new Set(stored.keys()));
}

describe.skipIf(!isRoot)('a drive that breaks under load', () => {
  const folder = temporaryFolder('broken');
  afterAll(() => folder[Symbol.dispose]());
  let mounts: MountedDrives;
  let server: ServerProcess;
  let s3: S3Client;

  beforeEach(async () => {
    const root = join(folder.toString(), String(Date.now()));
    mkdirSync(root);
    mounts = new MountedDrives(root, 4, 60);
    server = await ServerProcess.start(mounts.paths);
    s3 = clientOf(server);
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
  });

  afterEach(async () => {
    s3.destroy();
    await server[Symbol.asyncDispose]();
    mounts[Symbol.dispose]();
  });

  it('by being unmounted: reads and writes continue, and nothing is written to the empty mount point', async () => {
    const load = new Load(s3);
    await load.waitForProgress(scaled(6, 20));
    mounts.unmount(mounts.paths[1]!);
    await load.waitForProgress(scaled(30, 100));
    await load.stop();
    expect(load.failures).toEqual([]);
    await expectStored(s3, load.stored);
    expect(execFileSync('find', [mounts.paths[1]!, '-type', 'f']).toString()).toBe('');
    await vi.waitFor(() => expect(server.output).toContain(mounts.paths[1]!), { timeout: WAIT_MS, interval: 100 });
  });

  it(
    'by turning read-only: reads and writes continue, it is reported, and missed writes are healed when it is writable',
    { tags: ['soak', 'long'] },
    async () => {
      const load = new Load(s3);
      await load.waitForProgress(scaled(6, 20));
      // A writer may hold the file system for a moment.
      for (let i = 0; i < 50; i++) {
        try {
          mounts.remount(mounts.paths[2]!, 'ro');
          break;
        } catch {
          await sleep(5);
        }
      }
      await load.waitForProgress(scaled(30, 100));
      await load.stop();
      expect(load.failures).toEqual([]);
      await expectStored(s3, load.stored);
      await expectState(server, mounts.paths[2]!, 'read-only');
      await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'missed', Body: randomBytes(400_000) }));
      mounts.remount(mounts.paths[2]!, 'rw');
      await vi.waitFor(() => expect(existsSync(join(mounts.paths[2]!, BUCKET, 'missed/xl.meta'))).toBe(true), {
        timeout: WAIT_MS,
        interval: 100,
      });
      await expectState(server, mounts.paths[2]!, 'online');
    },
  );

  it.each(IS_SOAK ? ['1', '2'] : ['2'])(
    'by hanging: writes succeed without it, and are healed when it resumes (request workers: %s)',
    { tags: ['soak', 'long'] },
    async (MTS_REQUEST_WORKERS) => {
      await server.end();
      using hanging = new LoopDrive(folder.toString());
      const drives = [...mounts.paths.slice(0, 3), hanging.path];
      execFileSync('cp', ['-a', `${mounts.paths[3]!}/.`, hanging.path]);
      await using other = await ServerProcess.start(drives, { MTS_REQUEST_WORKERS });
      const client = clientOf(other);
      const keys = Array.from({ length: scaled(3, 9) }, (_, i) => `frozen-${i}`);
      hanging.freeze();
      try {
        for (const key of keys) {
          await client.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: randomBytes(300_000) }));
          await contentOf(client, key);
        }
      } finally {
        hanging.thaw();
      }
      await vi.waitFor(
        () => expect(keys.filter((key) => !existsSync(join(hanging.path, BUCKET, key, 'xl.meta')))).toEqual([]),
        { timeout: WAIT_MS, interval: 100 },
      );
      await expectState(other, hanging.path, 'online');
      client.destroy();
    },
  );

  it('by failing every access with an I/O error: reads and writes continue', { tags: ['soak'] }, async () => {
    await server.end();
    using failing = new LoopDrive(folder.toString());
    const drives = [...mounts.paths.slice(0, 3), failing.path];
    execFileSync('cp', ['-a', `${mounts.paths[3]!}/.`, failing.path]);
    await using other = await ServerProcess.start(drives);
    const client = clientOf(other);
    const load = new Load(client);
    await load.waitForProgress(scaled(6, 20));
    failing.fail();
    await load.waitForProgress(scaled(30, 100));
    await load.stop();
    expect(load.failures).toEqual([]);
    await expectStored(client, load.stored);
    client.destroy();
  });

  it('by being full: reads and writes continue, and acknowledged writes are kept', { tags: ['soak'] }, async () => {
    const load = new Load(s3);
    await load.waitForProgress(scaled(6, 20));
    writeFileSync(join(mounts.paths[0]!, 'ballast'), Buffer.alloc(1));
    try {
      execFileSync('dd', ['if=/dev/zero', `of=${join(mounts.paths[0]!, 'ballast')}`, 'bs=1M'], { stdio: 'ignore' });
    } catch {
      // dd is expected to end with "no space left on device".
    }
    await load.waitForProgress(scaled(30, 100));
    await load.stop();
    expect(load.failures).toEqual([]);
    await expectStored(s3, load.stored);
  });

  it('by having no inodes left: reads and writes continue', { tags: ['soak'] }, async () => {
    const load = new Load(s3);
    await load.waitForProgress(scaled(6, 20));
    const path = mounts.paths[0]!;
    const used = Number(execFileSync('df', ['--output=iused', path]).toString().split('\n')[1]);
    // Leave some spare inodes, because the server may create more files before the remount is done.
    execFileSync('mount', ['-o', `remount,nr_inodes=${used + 30}`, path]);
    for (let i = 0; i < 100; i++) {
      try {
        writeFileSync(join(path, `ballast-${i}`), '');
      } catch (error) {
        expect((error as NodeJS.ErrnoException).code).toBe('ENOSPC');
        break;
      }
      expect(i).toBeLessThan(99);
    }
    await load.waitForProgress(scaled(30, 100));
    await load.stop();
    expect(load.failures).toEqual([]);
    await expectStored(s3, load.stored);
  });

  it(
    'by being full, like all other drives: a write is refused atomically with a clear error, stored data is intact, and deletions free space',
    { tags: ['soak'] },
    async () => {
      const stored = new Map<string, string>();
      let refusal: Error | undefined;
      for (let i = 0; i < 200 && refusal === undefined; i++) {
        const body = randomBytes(3_000_000);
        try {
          await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: `big/${i}`, Body: body }));
          stored.set(`big/${i}`, sha256(body));
        } catch (error) {
          refusal = error as Error;
        }
      }
      expect(refusal?.name).toBe('XMinioStorageFull');
      await expectStored(s3, stored);
      for (const Key of [...stored.keys()].slice(0, 5)) await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key }));
      await vi.waitFor(
        () => s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'again', Body: randomBytes(3_000_000) })),
        { timeout: WAIT_MS, interval: 500 },
      );
    },
  );
});
