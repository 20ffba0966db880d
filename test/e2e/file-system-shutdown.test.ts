// @module-tag system
/** Acknowledged writes, deletes and rebuilt shards survive when file systems lose everything that was not synced. */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CompleteMultipartUploadCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  NoSuchKey,
  PutBucketVersioningCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';
import { decodeHealingTracker } from '../../src/shared/format/index.js';
import { IS_SOAK, scaled } from '../support/soak.js';
import { LoopDrive, type FileSystem } from '../support/drives/loop-drive.js';
import { temporaryFolder, wipe } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';

const BUCKETS = ['plain', 'versioned'] as const;
const CLIENTS_PER_BUCKET = 3;
const SHUTDOWNS = scaled(1, 5);
const REQUESTS_PER_SHUTDOWN = 120;
const REBUILT_OBJECTS = 180;
const FILE_SYSTEMS = IS_SOAK ? (['xfs', 'ext4'] as const) : (['xfs'] as const);
const ABSENT = 'absent';

interface ObjectAddress {
  readonly Bucket: string;
  readonly Key: string;
}

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** Puts, overwrites, uploads in parts and deletes its own keys, one request at a time. */
class Client {
  /** For each key, the last acknowledged content, and the content of a request that got no response. */
  readonly allowed = new Map<string, string[]>();
  acknowledged = 0;
  #step = 0;

  constructor(
    private readonly s3: S3Client,
    private readonly bucket: string,
    private readonly prefix: string,
  ) {}

  async runUntilFailure(): Promise<void> {
    for (;;) {
      const step = this.#step++;
      const location = { Bucket: this.bucket, Key: `${this.prefix}${step % 3}/${step % 7}` };
      const body = step % 5 === 4 ? undefined : randomBytes(step % 4 === 0 ? 400_000 : 3000);
      const content = body ? sha256(body) : ABSENT;
      this.allowed.set(location.Key, [...(this.allowed.get(location.Key) ?? [ABSENT]), content]);
      try {
        if (body === undefined) await this.s3.send(new DeleteObjectCommand(location));
        else if (step % 8 === 0) await this.#uploadInParts(location, body);
        else await this.s3.send(new PutObjectCommand({ ...location, Body: body }));
      } catch {
        return;
      }
      this.allowed.set(location.Key, [content]);
      this.acknowledged++;
    }
  }

  async verify(): Promise<void> {
    const { Contents = [] } = await this.s3.send(
      new ListObjectsV2Command({ Bucket: this.bucket, Prefix: this.prefix }),
    );
    const listed = new Set(Contents.map(({ Key }) => Key));
    for (const [Key, allowed] of this.allowed) {
      const content = await this.#read({ Bucket: this.bucket, Key });
      expect(allowed, `${this.bucket}/${Key}`).toContain(content);
      if (allowed.length === 1) expect(listed.has(Key), `${this.bucket}/${Key} is listed`).toBe(content !== ABSENT);
    }
  }

  async #uploadInParts(location: ObjectAddress, Body: Buffer): Promise<void> {
    const { UploadId } = await this.s3.send(new CreateMultipartUploadCommand(location));
    const { ETag } = await this.s3.send(new UploadPartCommand({ ...location, UploadId, PartNumber: 1, Body }));
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] };
    await this.s3.send(new CompleteMultipartUploadCommand({ ...location, UploadId, MultipartUpload }));
  }

  async #read(location: ObjectAddress): Promise<string> {
    try {
      const { Body } = await this.s3.send(new GetObjectCommand(location));
      return sha256(await Body!.transformToByteArray());
    } catch (error) {
      if (error instanceof NoSuchKey) return ABSENT;
      throw error;
    }
  }
}

function loopDrives(type: FileSystem): LoopDrive[] {
  const folder = temporaryFolder('shutdown');
  const drives = Array.from({ length: 4 }, () => new LoopDrive(folder.toString(), type, '512M'));
  onTestFinished(() => [...drives, folder].forEach((resource) => resource[Symbol.dispose]()));
  return drives;
}

function clientOf({ url }: ServerProcess): S3Client {
  return new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });
}

function hasFinishedRebuild(drive: string): boolean {
  const tracker = join(drive, '.minio.sys/buckets/.healing.bin');
  return existsSync(tracker) && decodeHealingTracker(readFileSync(tracker)).isFinished;
}

/** The digests of the files of each object that has an xl.meta. */
function objectsIn(bucket: string): Record<string, string[]> {
  const digestsIn = (folder: string): string[] =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => /(xl\.meta|part\.\d+)$/.test(path))
      .map((path) => `${path} ${sha256(readFileSync(join(folder, path)))}`)
      .sort();
  const keys = readdirSync(bucket).filter((key) => existsSync(join(bucket, key, 'xl.meta')));
  return Object.fromEntries(keys.map((key) => [key, digestsIn(join(bucket, key))]));
}

it.runIf(process.getuid?.() === 0).each(FILE_SYSTEMS)(
  'the server keeps every acknowledged change when four %s drives shut down under load',
  async (type) => {
    const drives = loopDrives(type);
    await using server = await ServerProcess.start(drives.map(({ path }) => path));
    const s3 = clientOf(server);
    for (const Bucket of BUCKETS) await s3.send(new CreateBucketCommand({ Bucket }));
    await s3.send(
      new PutBucketVersioningCommand({ Bucket: 'versioned', VersioningConfiguration: { Status: 'Enabled' } }),
    );
    const clients = BUCKETS.flatMap((bucket) =>
      Array.from({ length: CLIENTS_PER_BUCKET }, (_, index) => new Client(s3, bucket, `client-${index}/`)),
    );
    const acknowledged = (): number => clients.reduce((sum, client) => sum + client.acknowledged, 0);

    for (let round = 0; round < SHUTDOWNS; round++) {
      const wanted = acknowledged() + REQUESTS_PER_SHUTDOWN;
      const load = Promise.all(clients.map((client) => client.runUntilFailure()));
      await expect.poll(acknowledged, { timeout: 60_000, interval: 10 }).toBeGreaterThanOrEqual(wanted);
      await Promise.all(drives.map((drive) => drive.shutDown()));
      await server.end('SIGKILL');
      await load;
      for (const drive of drives) drive.remount();
      await server.start();
      await Promise.all(clients.map((client) => client.verify()));
    }
  },
);

it.runIf(process.getuid?.() === 0).each(FILE_SYSTEMS)(
  'the server keeps only complete objects when an %s drive shuts down during its rebuild, and all of them at its end',
  async (type) => {
    const drives = loopDrives(type);
    const victim = drives[1]!;
    const bucket = join(victim.path, 'plain');
    await using server = await ServerProcess.start(drives.map(({ path }) => path));
    const s3 = clientOf(server);
    await s3.send(new CreateBucketCommand({ Bucket: 'plain' }));
    let next = 0;
    const fill = async (): Promise<void> => {
      for (let index = next++; index < REBUILT_OBJECTS; index = next++) {
        const Body = randomBytes(index % 10 === 0 ? 1_200_000 : 20_000);
        await s3.send(new PutObjectCommand({ Bucket: 'plain', Key: `key-${index}`, Body }));
      }
    };
    await Promise.all(Array.from({ length: 8 }, fill));
    await until(() => Object.keys(objectsIn(bucket)).length === REBUILT_OBJECTS);
    await server.end();
    const original = objectsIn(bucket);
    for (const name of readdirSync(victim.path)) wipe(join(victim.path, name));

    const shutDownWhen = async (isDue: () => boolean): Promise<Record<string, string[]>> => {
      const cut = until(isDue).then(() => victim.shutDown());
      await Promise.all([server.start(), cut]);
      await server.end('SIGKILL');
      victim.remount();
      return objectsIn(bucket);
    };
    const isUnderWay = (): boolean => existsSync(bucket) && readdirSync(bucket).length >= REBUILT_OBJECTS / 3;
    expect(original).toMatchObject(await shutDownWhen(isUnderWay));
    expect(await shutDownWhen(() => hasFinishedRebuild(victim.path))).toEqual(original);
  },
);
