// @module-tag system
/** Acknowledged writes and deletes survive when all file systems lose everything that was not synced. */
import { createHash, randomBytes } from 'node:crypto';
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
import { IS_SOAK, scaled } from '../support/soak.js';
import { LoopDrive } from '../support/drives/loop-drive.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

const BUCKETS = ['plain', 'versioned'] as const;
const CLIENTS_PER_BUCKET = 3;
const SHUTDOWNS = scaled(1, 5);
const REQUESTS_PER_SHUTDOWN = 120;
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

it.runIf(process.getuid?.() === 0).each(IS_SOAK ? (['xfs', 'ext4'] as const) : (['xfs'] as const))(
  'keeps every acknowledged change when four %s drives shut down under load',
  async (type) => {
    const folder = temporaryFolder('shutdown');
    const drives = Array.from({ length: 4 }, () => new LoopDrive(folder.toString(), type, '512M'));
    onTestFinished(() => [...drives, folder].forEach((resource) => resource[Symbol.dispose]()));
    await using server = await ServerProcess.start(drives.map(({ path }) => path));
    const s3 = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      maxAttempts: 1,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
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
  300_000,
);
