// @module-tag long
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, DeleteObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, it } from 'vitest';

import { filesBelow } from '../support/drives/damage.js';
import { content } from '../support/drives/test-set.js';
import { isHealed } from './drive-states.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';

const BUCKET = 'healing-test';
const SLOT = 1;

function drivesIn(root: string): string[] {
  const drives = Array.from({ length: 4 }, (_, i) => join(root, `d${i + 1}`));
  for (const drive of drives) mkdirSync(drive);
  return drives;
}

function clientOf(server: ServerProcess): S3Client {
  return new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });
}

const put = (s3: S3Client, key: string, size: number): Promise<unknown> =>
  s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: content(size) }));

/** Objects and settings on a drive. */
const lasting = (drive: string): Map<string, Buffer> =>
  new Map(
    [...filesBelow(drive)].filter(([name]) => !/^\.minio\.sys\/(tmp|mts)|\.healing\.bin$|\.usage\.json/.test(name)),
  );

describe('a server that is killed repeatedly', () => {
  it('still rebuilds an emptied drive, byte for byte', { tags: ['soak'] }, async () => {
    using root = temporaryFolder('healing');
    const drives = drivesIn(String(root));
    await using server = await ServerProcess.start(drives, { MINIO_CI_CD: '1' });
    const s3 = clientOf(server);
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    for (let i = 0; i < 120; i++) await put(s3, `dir-${i % 4}/key-${i}`, i % 4 === 0 ? 700_000 : 4000);
    await server.end();
    const before = lasting(drives[SLOT]!);
    for (const name of readdirSync(drives[SLOT]!)) rmSync(join(drives[SLOT]!, name), { recursive: true });

    for (let round = 0; round < 3; round++) {
      await server.start();
      await sleep(round * 120);
      await server.end('SIGKILL');
    }
    await server.start();
    await until(() => isHealed(drives[SLOT]!), 'the drive is healed');
    await server.end();
    const after = lasting(drives[SLOT]!);
    expect([...after.keys()]).toEqual([...before.keys()]);
    for (const [name, bytes] of before) expect(after.get(name)?.equals(bytes), name).toBe(true);
    expect(readdirSync(join(drives[SLOT]!, '.minio.sys/tmp'))).toEqual([]);
  });

  it(
    'heals the missed writes of a drive within 30 seconds of its return, without a read',
    { tags: ['soak'] },
    async () => {
      using root = temporaryFolder('healing');
      const drives = drivesIn(String(root));
      await using server = await ServerProcess.start(drives, { MINIO_CI_CD: '1' });
      const s3 = clientOf(server);
      await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
      for (const key of ['kept', 'overwritten', 'deleted']) await put(s3, key, 300_000);
      // A damaged format.json might mean a different disk, so the drive stays offline until the file is restored.
      const format = join(drives[SLOT]!, '.minio.sys/format.json');
      const identity = readFileSync(format);
      writeFileSync(format, '{}');
      await until(() => /d2 went offline/.test(server.output), 'the drive is left out');
      await put(s3, 'overwritten', 400_000);
      await put(s3, 'new', 2000);
      await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: 'deleted' }));
      await server.end('SIGKILL');

      await server.start();
      await put(s3, 'newer', 900_000);
      await server.end('SIGKILL');
      await server.start();
      writeFileSync(format, identity);
      const others = (): string[] => readdirSync(join(drives[0]!, BUCKET)).sort();
      const own = (): string[] => readdirSync(join(drives[SLOT]!, BUCKET)).sort();
      await until(
        () => JSON.stringify(own()) === JSON.stringify(others()),
        'the drive has the same objects as the others',
      );
      expect(own()).toEqual(['kept', 'new', 'newer', 'overwritten']);
      const missed = join(drives[0]!, '.minio.sys/mts/missed', String(SLOT));
      await until(() => readdirSync(missed).length === 0, 'nothing is noted any more');
      await server.end();
      const names = (drive: string): string[] => [...lasting(drive).keys()].filter((name) => name.startsWith(BUCKET));
      expect(names(drives[SLOT]!)).toEqual(names(drives[0]!));
    },
  );
});
