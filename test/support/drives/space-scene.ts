/** Generated contents for the tests of `cluster space`. The oracles are the AWS SDK and `find`. */
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { expect } from 'vitest';

import type { ReclaimResult, SpaceCategory, SpaceReport, SpaceUse } from '../../../src/shared/space/index.js';
import { runMts, type Ended } from '../clients/mts.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { until } from '../wait.js';

export type Counted = NonNullable<SpaceReport['counted']>;

export const rowOf = ({ categories }: Counted, name: SpaceCategory): SpaceUse => {
  const { bytes, inodes } = categories.find(({ category }) => category === name)!;
  return { bytes, inodes };
};

/** The allocated space of what `find` selects with these arguments. */
export function found(...args: readonly string[]): SpaceUse {
  const blocks = execFileSync('find', [...args, '-printf', '%b\n'], { encoding: 'utf8' })
    .split('\n')
    .slice(0, -1);
  return { bytes: blocks.reduce((sum, count) => sum + Number(count) * 512, 0), inodes: blocks.length };
}

export function plant(drives: readonly string[], file: string, size = 5000): void {
  for (const drive of drives) {
    mkdirSync(dirname(join(drive, file)), { recursive: true });
    writeFileSync(join(drive, file), Buffer.alloc(size, 'planted'));
  }
}

export function age(paths: readonly string[]): void {
  execFileSync('find', [...paths, '-exec', 'touch', '-h', '-d', '2 hours ago', '{}', '+']);
}

interface Written {
  readonly Bucket: string;
  readonly Key: string;
  readonly VersionId?: string | undefined;
  readonly body: Buffer;
}

export class SpaceScene {
  /** The directories of the planted orphans. */
  readonly orphans: string[] = [];
  s3!: S3;
  #url = '';
  #versions: Written[] = [];
  readonly #current = new Map<string, number>();
  readonly #uploads: (Written & { UploadId: string; ETag: string })[] = [];
  #draws = 0;

  constructor(
    readonly drives: readonly string[],
    private readonly seed: number,
  ) {}

  connect({ url }: { readonly url: string }): void {
    this.#url = url;
    this.s3 = new S3({
      endpoint: url,
      region: 'us-east-1',
      forcePathStyle: true,
      requestChecksumCalculation: 'WHEN_REQUIRED',
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
  }

  mts(...words: readonly string[]): Promise<Ended> {
    return runMts(words, { MC_HOST_srv: this.#url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) });
  }

  /** Waits until `mts cluster space` reports a measurement of all drives that began at or after `sinceMs`. */
  counted(targets: readonly string[], sinceMs = 0): Promise<Counted> {
    let last = '';
    const look = async (): Promise<Counted | false> => {
      const { code, objects, stdout } = await this.mts('cluster', 'space', '--json', ...targets);
      const counted = objects[0]?.['counted'] as Counted;
      last = stdout;
      return code === 0 && counted.atMs >= sinceMs && counted;
    };
    return until(look, 'a complete count', { details: () => last });
  }

  /** Runs `mts cluster space --reclaim`, and returns the result of its last pass. */
  async reclaim(...flags: readonly string[]): Promise<ReclaimResult> {
    const { objects, stdout } = await this.mts('cluster', 'space', '--json', '--reclaim', ...flags, 'srv');
    const result = objects.findLast((object) => 'dryRun' in object);
    expect(result, stdout).toBeDefined();
    return result as unknown as ReclaimResult;
  }

  get bytes(): { current: number; noncurrent: number } {
    const current = [...this.#current.values()].reduce((sum, size) => sum + size, 0);
    return { current, noncurrent: this.#versions.reduce((sum, { body }) => sum + body.length, 0) - current };
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[
      createHash('md5')
        .update(`${this.seed} ${this.#draws++}`)
        .digest()
        .readUInt32BE() % choices.length
    ]!;
  }

  /** Writes versions, delete markers and open uploads, also under keys that look like data dirs and their files. */
  async write(count: number): Promise<void> {
    for (const Bucket of ['plain', 'history']) await this.s3.createBucket({ Bucket });
    await this.s3.putBucketVersioning({ Bucket: 'history', VersioningConfiguration: { Status: 'Enabled' } });
    for (const key of ['parent', `parent/${randomUUID()}`, `parent/${randomUUID()}/part.1`, `p/${randomUUID()}/part.1`])
      await this.put('plain', key, 300_000);
    await this.put('plain', 'a/', 0);
    for (let index = 0; index < count; index++) {
      const Bucket = this.#pick(['plain', 'history']);
      const Key = this.#pick(['', 'a/', 'a-b/', 'a/ü ö/']) + this.#pick(['x', 'y', `key-${index}`]);
      await this.put(Bucket, Key, this.#pick([0, 1, 900, 9000, 70_000, 280_000, 600_000]));
      if (Bucket === 'history' && this.#pick([true, false, false])) {
        await this.s3.deleteObject({ Bucket, Key });
        this.#current.delete(`${Bucket}/${Key}`);
      }
      if (index % 8 === 0) await this.#beginUpload(`upload-${index}`);
    }
  }

  async put(Bucket: string, Key: string, size: number): Promise<void> {
    const body = randomBytes(size);
    const { VersionId } = await this.s3.putObject({ Bucket, Key, Body: body });
    if (Bucket === 'plain') this.#versions = this.#versions.filter((one) => one.Bucket !== Bucket || one.Key !== Key);
    this.#versions.push({ Bucket, Key, VersionId, body });
    this.#current.set(`${Bucket}/${Key}`, size);
  }

  async #beginUpload(Key: string): Promise<void> {
    const [Bucket, body] = ['plain', randomBytes(200_000)];
    const { UploadId = '' } = await this.s3.createMultipartUpload({ Bucket, Key });
    const { ETag = '' } = await this.s3.uploadPart({ Bucket, Key, UploadId, PartNumber: 1, Body: body });
    this.#uploads.push({ Bucket, Key, UploadId, ETag, body });
  }

  /** Adds what crashes leave behind: four orphans, leftovers and caches. */
  litter(): void {
    const { drives } = this;
    const { Bucket, Key } = this.#pick(this.#versions.filter((one) => !one.Key.endsWith('/')));
    for (const key of ['plain/parent', 'plain/a__XLDIR__', `${Bucket}/${Key}`, 'history/deleted/long ago']) {
      const [holders, directory] = [drives.slice(this.#pick([0, 1, 3])), `${key}/${randomUUID()}`];
      plant(holders, `${directory}/part.1`, this.#pick([1, 150_000]));
      this.orphans.push(...holders.map((drive) => join(drive, directory)));
    }
    plant(drives, `.minio.sys/tmp-old/${randomUUID()}/.trash/${randomUUID()}/part.1`, 400_000);
    plant(drives, `.minio.sys/buckets/plain/.metacache/${randomUUID()}/block-0.s2/xl.meta`);
    for (const drive of drives) mkdirSync(join(drive, '.minio.sys/multipart', 'e'.repeat(64)), { recursive: true });
  }

  /**
   * Runs `work` while clients overwrite a key that has orphaned data, add keys below that key, and begin multipart
   * uploads.
   */
  async underUploads<T>(work: () => Promise<T>): Promise<T> {
    let isDone = false;
    const repeat = async (write: () => Promise<void>): Promise<void> => {
      for (let round = 0; round < 40 && !isDone; round++) await write();
    };
    const [result] = await Promise.all([
      work().finally(() => (isDone = true)),
      repeat(() => this.put('plain', 'parent', 300_000)),
      repeat(() => this.put('plain', `parent/${randomUUID()}`, 300_000)),
      repeat(() => this.#beginUpload(randomUUID())),
    ]);
    return result;
  }

  /** Completes every `nth` open upload, and reads every version. */
  async expectIntact(nth = 1): Promise<void> {
    for (const [index, upload] of this.#uploads.splice(0).entries()) {
      const { Bucket, Key, UploadId, ETag } = upload;
      if (index % nth !== 0) this.#uploads.push(upload);
      else {
        await this.s3.completeMultipartUpload({
          Bucket,
          Key,
          UploadId,
          MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] },
        });
        this.#versions.push(upload);
        this.#current.set(`${Bucket}/${Key}`, upload.body.length);
      }
    }
    for (const { Bucket, Key, VersionId, body } of this.#versions) {
      const { Body } = await this.s3.getObject({ Bucket, Key, VersionId });
      expect(body.equals(await Body!.transformToByteArray()), `${Bucket}/${Key}`).toBe(true);
    }
  }
}
