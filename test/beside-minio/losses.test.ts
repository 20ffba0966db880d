/** MinIO lives on the drives first, through outages, kills and a full disk. The list of losses must then be exact. */
import { execFileSync } from 'node:child_process';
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

class History {
  /** By `BUCKET/KEY`: the current versions that MinIO has acknowledged. A key leaves it when a change is sent. */
  readonly acknowledged = new Map<string, Version>();
  readonly random: () => number;
  #counter = 0;

  constructor(seed: number) {
    this.random = generator(seed);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)]!;
  }

  async put(s3: S3, size = this.pick([0, 100, 600_000]), { Bucket, Key } = this.#newName()): Promise<string> {
    const name = `${Bucket}/${Key}`;
    this.acknowledged.delete(name);
    const { VersionId } = await s3.putObject({ Bucket, Key, Body: Buffer.alloc(size, 'x') });
    this.acknowledged.set(name, { Bucket, Key, VersionId });
    return name;
  }

  async change(s3: S3, action = this.pick(['put', 'put', 'overwrite', 'delete', 'purge'])): Promise<void> {
    if (action === 'put' || this.acknowledged.size === 0) return void (await this.put(s3));
    const [name, { Bucket, Key, VersionId }] = this.pick([...this.acknowledged]);
    if (action === 'overwrite') return void (await this.put(s3, 200, { Bucket, Key }));
    this.acknowledged.delete(name);
    await s3.deleteObject({ Bucket, Key, ...(action === 'purge' && { VersionId }) });
  }

  #newName(): Version {
    return { Bucket: this.pick(BUCKETS), Key: `${this.pick(['', 'dir/'])}key-${this.#counter++}` };
  }
}

it.each(SEEDS)(
  'lists exactly what MinIO acknowledged and cannot be read (seed %i)',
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

    // The disk fills up in the middle of writes.
    const { blocks, bfree, bsize } = statfsSync(disk);
    const used = (blocks - bfree) * bsize;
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

    await using mts = await ServerProcess.start(layout, ENV);
    const run = (line: string): ReturnType<typeof runMts> =>
      runMts(line.split(' '), { MC_HOST_a: mts.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) });
    await run('heal -r a');
    const listed = await run('cluster losses --keys a');
    const reader = clientOf(mts);
    const unreadable: string[] = [];
    for (const [name, version] of history.acknowledged)
      await reader
        .getObject(version)
        .then(({ Body }) => Body!.transformToString())
        .catch(() => unreadable.push(name));
    const all = await run('cluster losses a');
    expect(unreadable).toEqual(expect.arrayContaining(victims));
    expect([listed.code, listed.stdout.split('\n').filter(Boolean).sort()], all.stdout).toEqual([0, unreadable.sort()]);
    expect(all.stdout).toContain('Probably deleted');

    for (const name of unreadable) await history.put(reader, 600_000, history.acknowledged.get(name));
    for (const name of unreadable) await run(`cluster losses --acknowledge --yes a/${name}`);
    for (const line of ['cluster losses a', 'heal a', 'heal -r a/plain']) {
      const { code, stdout } = await run(line);
      expect(code, `${line}\n${stdout}`).toBe(0);
    }
  },
);
