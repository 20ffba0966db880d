/**
 * MinIO serves the drives first, through outages, kills and a full disk. `mts cluster losses` must then list exactly
 * the unreadable versions, and a resize must end with every other version intact.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { S3 } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { generator } from '../support/fuzzing.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { scaled } from '../support/soak.js';
import { until } from '../support/wait.js';
import { MINIO } from './servers.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['MTS_TEST_SEEDS'] ?? scaled(1, 20)) },
  (_, index) => FIRST_SEED + index,
);
const BUCKETS = ['plain', 'versioned'];
const ENV = { MINIO_CI_CD: '1', MINIO_SCANNER_SPEED: 'slowest' };

const clientOf = ({ url }: ServerProcess): S3 =>
  new S3({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });

interface Version {
  readonly Bucket: string;
  readonly Key: string;
  readonly VersionId?: string | undefined;
}

const bodyOf = async (s3: S3, version: Version): Promise<Buffer> =>
  Buffer.from(await (await s3.getObject(version)).Body!.transformToByteArray());

const runOn = ({ url }: ServerProcess, line: string): ReturnType<typeof runMts> =>
  runMts(line.split(' '), { MC_HOST_a: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) });

interface ResizeOutput {
  readonly stage: string;
  readonly problems?: readonly string[];
  readonly warnings?: readonly string[];
}

async function resizeStep(server: ServerProcess, words: string): Promise<ResizeOutput> {
  const { stdout, stderr } = await runOn(server, `cluster resize --json ${words}`);
  expect(stdout, stderr).toContain('"stage"');
  return JSON.parse(stdout.split('\n')[0]!) as ResizeOutput;
}

class History {
  /**
   * By `BUCKET/KEY`: the current versions that MinIO has acknowledged. An entry is removed as soon as a request that
   * changes its key is sent.
   */
  readonly acknowledged = new Map<string, Version>();
  /** By `BUCKET/KEY VERSION`: the data of the acknowledged versions, including the noncurrent ones. */
  readonly contents = new Map<string, { readonly version: Version; readonly body: Buffer }>();
  /** By `BUCKET/KEY`: the keys whose last change is an acknowledged deletion. */
  readonly deleted = new Map<string, Version>();
  readonly random: () => number;
  #counter = 0;
  #writes = 0;

  constructor(seed: number) {
    this.random = generator(seed);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)]!;
  }

  async put(s3: S3, size = this.pick([0, 100, 600_000]), { Bucket, Key } = this.#newName()): Promise<string> {
    const name = `${Bucket}/${Key}`;
    this.acknowledged.delete(name);
    this.forget({ Bucket, Key });
    const body = Buffer.alloc(size, `${name} ${this.#writes++}`);
    const { VersionId } = await s3.putObject({ Bucket, Key, Body: body });
    this.contents.set(`${name} ${VersionId}`, { version: { Bucket, Key, VersionId }, body });
    this.acknowledged.set(name, { Bucket, Key, VersionId });
    return name;
  }

  async change(s3: S3, action = this.pick(['put', 'put', 'overwrite', 'delete', 'purge'])): Promise<void> {
    if (action === 'put' || this.acknowledged.size === 0) return void (await this.put(s3));
    const [name, { Bucket, Key, VersionId }] = this.pick([...this.acknowledged]);
    if (action === 'overwrite') return void (await this.put(s3, 200, { Bucket, Key }));
    this.acknowledged.delete(name);
    const target = { Bucket, Key, ...(action === 'purge' && { VersionId }) };
    this.forget(target);
    await s3.deleteObject(target);
    this.deleted.set(name, target);
  }

  forget({ Bucket, Key, VersionId }: Version): void {
    this.contents.delete(`${Bucket}/${Key} ${VersionId}`);
  }

  /** The current versions that cannot be read. */
  async unreadable(s3: S3): Promise<string[]> {
    const names: string[] = [];
    for (const [name, version] of this.acknowledged) await bodyOf(s3, version).catch(() => names.push(name));
    return names.sort();
  }

  #newName(): Version {
    return { Bucket: this.pick(BUCKETS), Key: `${this.pick(['', 'dir/'])}key-${this.#counter++}` };
  }
}

it.each(SEEDS)(
  'mts lists as lost exactly the versions that MinIO acknowledged but that cannot be read, and a resize keeps the rest (seed %i)',
  { tags: ['system'], timeout: 300_000 },
  async (seed) => {
    using folder = temporaryFolder('minio-losses');
    const disk = String(folder);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4g', 'tmpfs', disk]);
    using _mounted = { [Symbol.dispose]: () => void execFileSync('umount', ['-l', disk]) };
    const drives = [1, 2, 3, 4].map((number) => join(disk, `d${number}`));
    for (const drive of drives) mkdirSync(drive);
    const layout = [join(disk, 'd{1...4}')];
    const history = new History(seed);
    await using minio = await ServerProcess.start(layout, ENV, { program: MINIO });
    const s3 = clientOf(minio);
    const serving = (): Promise<unknown> => until(() => s3.listBuckets().catch(() => undefined));
    const restart = async (meanwhile: () => void): Promise<void> => {
      await minio.end('SIGKILL');
      meanwhile();
      await minio.start();
      await serving();
    };
    await serving();
    for (const Bucket of BUCKETS) await s3.createBucket({ Bucket });
    await s3.putBucketVersioning({ Bucket: 'versioned', VersioningConfiguration: { Status: 'Enabled' } });
    for (let step = 0; step < 40; step++) await history.put(s3);

    const upload = { Bucket: 'plain', Key: 'upload' };
    const { UploadId } = await s3.createMultipartUpload(upload);
    const { ETag } = await s3.uploadPart({ ...upload, UploadId, PartNumber: 1, Body: 'part' });

    // The disk fills up in the middle of writes.
    const usedBytes = (): number => {
      const { blocks, bfree, bsize } = statfsSync(disk);
      return (blocks - bfree) * bsize;
    };
    const used = usedBytes();
    const resize = (size: string): unknown => execFileSync('mount', ['-o', `remount,size=${size}`, disk]);
    const filling = Promise.allSettled(Array.from({ length: 8 }, () => history.put(s3, 600_000)));
    resize(String(used + 3_000_000 + Math.floor(history.random() * 3_000_000)));
    await filling;
    for (let step = 0; step < 8; step++) await history.change(s3).catch(() => undefined);
    resize('4g');

    // A kill interrupts requests.
    await restart(() => undefined);
    const interrupted = Promise.allSettled(Array.from({ length: 12 }, () => history.put(s3)));
    await sleep(history.random() * 60);
    const away = history.pick(drives);
    await restart(() => {
      renameSync(away, `${away}.away`);
      writeFileSync(away, '');
    });
    await interrupted;

    // One drive misses changes. A version that a full disk left on too few of the others cannot be changed.
    for (let step = 0; step < 25; step++)
      await history.change(s3, step < 5 ? 'purge' : undefined).catch(() => undefined);
    const victims = [await history.put(s3, 600_000), await history.put(s3, 600_000)];
    await minio.end('SIGKILL');
    rmSync(away);
    renameSync(`${away}.away`, away);

    // Two more drives lose the data of one version, and the metadata of another is corrupted.
    for (const drive of drives.filter((one) => one !== away).slice(1)) {
      const directory = join(drive, victims[0]!);
      for (const name of readdirSync(directory))
        if (existsSync(join(directory, name, 'part.1'))) rmSync(join(directory, name, 'part.1'));
      writeFileSync(join(drive, victims[1]!, 'xl.meta'), 'damaged');
    }

    /** Checks the output of `cluster losses`, then uploads each lost object again and acknowledges the loss. */
    const settleLosses = async (server: ServerProcess): Promise<void> => {
      const listed = await runOn(server, 'cluster losses --keys a');
      const client = clientOf(server);
      const unreadable = await history.unreadable(client);
      const all = await runOn(server, 'cluster losses a');
      expect(unreadable).toEqual(expect.arrayContaining(victims));
      expect([listed.code, listed.stdout.split('\n').filter(Boolean).sort()], all.stdout).toEqual([0, unreadable]);
      if (healsFirst) expect(all.stdout).toContain('Probably deleted');
      for (const name of unreadable) {
        const version = history.acknowledged.get(name)!;
        history.forget(version);
        await history.put(client, 600_000, version);
      }
      for (const name of unreadable) await runOn(server, `cluster losses --acknowledge --yes a/${name}`);
    };
    const expectHealthy = async (server: ServerProcess): Promise<void> => {
      for (const line of ['cluster losses a', 'heal a', 'heal -r a/plain']) {
        const { code, stdout } = await runOn(server, line);
        expect(code, `${line}\n${stdout}`).toBe(0);
      }
    };

    // With an even seed, the resize moves the data without a prior heal, so it meets the damage that MinIO left.
    const healsFirst = seed % 2 === 1;
    using newFolder = temporaryFolder('minio-losses-new');
    const target = join(String(newFolder), `n{1...${history.pick([4, 6])}}`);
    await using mts = await ServerProcess.start(layout, ENV);
    if (healsFirst) {
      await runOn(mts, 'heal -r a');
      expect((await resizeStep(mts, `a ${target}`)).warnings?.join()).toContain('or acknowledge their loss');
      await settleLosses(mts);
      await expectHealthy(mts);
    }

    // The remount fails, and is repeated, if the server has written more in the meantime.
    const fillDisk = (): boolean =>
      spawnSync('mount', ['-o', `remount,size=${usedBytes() + 16_384}`, disk]).status === 0;
    if (seed % 4 < 2) await until(fillDisk);
    // If the resize refuses to start, its message must say how to fix the problem.
    const start = `--start --allow-lower-tolerance a ${target}`;
    const { problems = [] } = await resizeStep(mts, start);
    if (problems.length > 0) {
      expect(problems).toEqual([expect.stringContaining('is full, so free 1.0 MiB there')]);
      resize(String(usedBytes() + drives.length * 2 ** 20));
      expect((await resizeStep(mts, start)).problems).toEqual([]);
    }
    await mts.end();

    await using both = await ServerProcess.start([...layout, 'resize-to', target], ENV, { probe: 'cluster/read' });
    const move = async (): Promise<string> => {
      expect((await resizeStep(both, start)).problems).toEqual([]);
      const stageOf = async (): Promise<string> => (await resizeStep(both, `a ${target}`)).stage;
      await until(async () => (await stageOf()) !== 'moving');
      return stageOf();
    };
    if (!healsFirst) {
      // Planning a resize does not read object data. The move then fails on the damaged versions, and lists them.
      expect(await move()).toBe('failed');
      await settleLosses(both);
    }
    const stage = await move();
    expect(stage, (await runOn(both, `cluster resize a ${target}`)).stdout + both.output).toBe('moved');
    await both.end();

    await using resized = await ServerProcess.start([target], ENV);
    const reader = clientOf(resized);
    expect((await resizeStep(resized, `a ${target}`)).stage).toBe('done');
    for (const [name, { version, body }] of history.contents)
      expect(await bodyOf(reader, version).then((read) => read.equals(body), String), name).toBe(true);
    for (const [name, version] of history.deleted)
      await expect(reader.headObject(version), name).rejects.toMatchObject({ $metadata: { httpStatusCode: 404 } });
    await reader.completeMultipartUpload({
      ...upload,
      UploadId,
      MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] },
    });
    expect(String(await bodyOf(reader, upload))).toBe('part');
    await expectHealthy(resized);
  },
);
