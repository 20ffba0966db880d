/**
 * MinIO and mts take turns on the same drives, with seeded random operations. Before each turn one drive loses its
 * data, so each server must read what the other wrote and healed without it, and then heals it.
 */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  CopyObjectCommand,
  CreateBucketCommand,
  DeleteObjectCommand,
  PutBucketVersioningCommand,
  PutObjectTaggingCommand,
  type S3Client,
  type StorageClass,
} from '@aws-sdk/client-s3';
import { expect, it, vi } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, type ServerProcess } from '../support/servers/server-process.js';
import type { Fixture, FixtureVersion } from '../support/fixtures/fixture.js';
import { clientOf, writeTimes } from '../support/fixtures/served.js';
import { randomOf } from '../support/drives/rescue-harness.js';
import { IS_SOAK, scaled } from '../support/soak.js';
import { expectServed, lookAtObjects, startMinio, startMts } from './servers.js';
import { put, type Written } from './writing.js';

const TURNS = scaled(4, 6);
const OPERATIONS = scaled(12, 30);
const KEYS = ['a', 'b', 'c', 'folder/d', 'folder/below/e'];
/**
 * The sizes cover objects that are empty, always inline, inline only without versioning, stored in part files, and two
 * erasure blocks long.
 */
const SIZES = [0, 1, 3000, 100_000, 200_000, 700_000, 1_100_000];

/** Random operations, and the record of what they must have left. */
class Workload {
  readonly written: Written = { plain: { objects: {} }, versioned: { versioning: 'Enabled', objects: {} } };
  #step = 0;

  constructor(private readonly random: (below: number) => number) {}

  async createBuckets(s3: S3Client): Promise<void> {
    for (const Bucket of Object.keys(this.written)) await s3.send(new CreateBucketCommand({ Bucket }));
    await s3.send(
      new PutBucketVersioningCommand({ Bucket: 'versioned', VersioningConfiguration: { Status: 'Enabled' } }),
    );
  }

  async step(s3: S3Client): Promise<void> {
    const label = `step ${++this.#step}`;
    const [Bucket, Key] = [this.#pick(Object.keys(this.written)), this.#pick(KEYS)];
    const storageClass = this.#pick<StorageClass>(['STANDARD', 'REDUCED_REDUNDANCY']);
    const versions = this.written[Bucket]!.objects[Key] ?? [];
    const latest = versions.at(-1);
    const operation = this.#pick(['put', 'put', 'copy', 'copy', 'copy in place', 'copy in place', 'tag', 'delete']);
    if (latest === undefined || latest.deleteMarker === true || operation === 'put') {
      this.#add(Bucket, Key, await put(s3, Bucket, Key, this.#pick(SIZES), label, storageClass));
    } else if (operation === 'tag') {
      await s3.send(new PutObjectTaggingCommand({ Bucket, Key, Tagging: { TagSet: [{ Key: 'at', Value: label }] } }));
    } else if (operation === 'delete') {
      await this.#delete(s3, Bucket, Key, versions);
    } else {
      const to = operation === 'copy' ? { Bucket: 'versioned', Key: this.#pick(KEYS) } : { Bucket, Key };
      const { versionId: _, ...content } = latest;
      const metadata = { writer: label };
      const { VersionId } = await s3.send(
        new CopyObjectCommand({
          ...to,
          CopySource: `${Bucket}/${Key}`,
          MetadataDirective: 'REPLACE',
          Metadata: metadata,
          ContentType: latest.contentType,
          StorageClass: storageClass,
        }),
      );
      this.#add(to.Bucket, to.Key, { ...content, metadata, ...(VersionId !== undefined && { versionId: VersionId }) });
    }
  }

  async #delete(s3: S3Client, Bucket: string, Key: string, versions: FixtureVersion[]): Promise<void> {
    const { objects, versioning } = this.written[Bucket]!;
    if (versioning !== undefined && this.random(2) === 0) {
      const { VersionId = '' } = await s3.send(new DeleteObjectCommand({ Bucket, Key }));
      versions.push({ size: 0, sha256: '', etag: '', versionId: VersionId, deleteMarker: true });
      return;
    }
    const [deleted] = versions.splice(this.random(versions.length), 1);
    await s3.send(new DeleteObjectCommand({ Bucket, Key, VersionId: deleted!.versionId }));
    if (versions.length === 0) delete objects[Key];
  }

  #add(bucket: string, key: string, version: FixtureVersion): void {
    const { objects, versioning } = this.written[bucket]!;
    objects[key] = versioning === undefined ? [version] : [...(objects[key] ?? []), version];
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.random(items.length)]!;
  }
}

/** MinIO formats a new drive some seconds after its start, and heals nothing onto it before that. */
async function heal(server: ServerProcess, { manifest, drives }: Fixture): Promise<void> {
  const patience = { timeout: 60_000, interval: 500 };
  await vi.waitUntil(() => drives.every((drive) => existsSync(join(drive, '.minio.sys/format.json'))), patience);
  await vi.waitFor(async () => {
    await server.mts('heal', '--recursive', '--json', 'srv');
    const looked = lookAtObjects(server, manifest.credentials);
    expect(looked.filter(({ before }) => before.drives.some(({ state }) => state !== 'ok'))).toEqual([]);
  }, patience);
}

it.concurrent.each([...(IS_SOAK ? [{ seed: 1, driveCount: 4 }] : []), { seed: 2, driveCount: 6 }])(
  'mts and MinIO each read and heal what the other wrote on $driveCount drives (seed $seed)',
  async ({ seed, driveCount }) => {
    using folder = temporaryFolder('random-turns');
    const random = randomOf(seed);
    const workload = new Workload(random);
    const layout = [`d{1...${driveCount}}`];
    const deployment: Fixture = {
      manifest: {
        layout,
        env: {},
        drives: driveCount,
        credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
        writtenBy: '',
        buckets: workload.written,
      },
      layout: layout.map((argument) => join(folder.toString(), argument)),
      drives: Array.from({ length: driveCount }, (_, i) => join(folder.toString(), `d${i + 1}`)),
    };
    for (let turn = 0; turn < TURNS; turn++) {
      const lost = deployment.drives[random(driveCount)]!;
      // Each server gets one new drive; in the other turns a drive keeps its identity and loses its objects.
      if (turn === 2 || turn === 3) {
        rmSync(lost, { recursive: true });
        mkdirSync(lost);
      } else if (turn > 0) {
        for (const bucket of Object.keys(workload.written))
          for (const name of readdirSync(join(lost, bucket))) rmSync(join(lost, bucket, name), { recursive: true });
      }
      await using server = await (turn % 2 === 0 ? startMinio : startMts)(deployment);
      const s3 = clientOf(server.url, deployment);
      if (turn === 0) await workload.createBuckets(s3);
      else {
        await expectServed(server, deployment, writeTimes(deployment));
        await heal(server, deployment);
      }
      for (let i = 0; i < OPERATIONS; i++) await workload.step(s3);
      s3.destroy();
      await expectServed(server, deployment, writeTimes(deployment));
      expect(await server.end()).toBe(0);
    }
  },
);
