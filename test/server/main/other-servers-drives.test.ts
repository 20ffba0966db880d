/** Drives that MinIO's successors left, built from their documented formats. */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, vi } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import {
  decodeBucketMetadata,
  encodeBucketMetadata,
  SYSTEM_VOLUME,
  ZERO_TIME_NS,
  type BucketDocumentName,
} from '../../../src/shared/format/index.js';
import { startServer } from '../../../src/server/main/index.js';
import { openSource, openTarget } from '../../../src/cli/offline/convert/open-drives.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { request } from '../../support/clients/requester.js';
import { AccessServer, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { WAIT_MS } from '../../support/wait.js';

const fourDrives = (folder: string): string[] => [1, 2, 3, 4].map((number) => join(folder, `d${number}`));

async function status(url: string, method: string, target: string, keys: Keys = ROOT): Promise<number> {
  return (await request(Number(new URL(url).port), { method, target, ...keys, timeMs: Date.now() })).status;
}

async function withBucket(drives: string[]): Promise<void> {
  await using server = await startServer({ drives, ...ROOT });
  expect(await status(server.url, 'PUT', '/docs')).toBe(200);
}

async function store(drives: string[], files: Record<string, Uint8Array | object>): Promise<void> {
  const opened = await openTarget(drives, silentLog);
  for (const [path, content] of Object.entries(files)) {
    const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content));
    const body = { size: bytes.length, stream: Readable.from([bytes]), digests: [] };
    await opened.store.put(SYSTEM_VOLUME, path, body, {
      metaUser: new Map(),
      finalize: () => ({ etag: '0'.repeat(32) }),
    });
  }
  await opened.close();
}

describe('drives written by Silo, a successor of MinIO,', () => {
  it('keep deleted bucket settings deleted, with the time of the deletion', async () => {
    using folder = temporaryFolder('silo');
    const drives = fourDrives(folder.toString());
    await withBucket(drives);
    const tombstone = { bytes: new Uint8Array(0), updatedNs: 2_000_000_000n };
    const deleted: BucketDocumentName[] = [
      'PolicyConfigJSON',
      'TaggingConfigXML',
      'EncryptionConfigXML',
      'CorsConfigXML',
    ];
    const documents = new Map(deleted.map((name) => [name, tombstone]));
    const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:ListBucket', Resource: 'arn:aws:s3:::docs' }];
    const metadata = encodeBucketMetadata({ name: 'docs', createdNs: ZERO_TIME_NS, isLockEnabled: false, documents });
    await store(drives, {
      'buckets/docs/.metadata.bin': metadata,
      'buckets/docs/policy.json': { Version: '2012-10-17', Statement },
    });
    {
      await using server = await startServer({ drives, ...ROOT });
      expect((await fetch(`${server.url}/docs`)).status).toBe(403);
      for (const setting of ['policy', 'tagging', 'encryption', 'cors'])
        expect(await status(server.url, 'GET', `/docs?${setting}`), setting).toBe(404);
      expect(await status(server.url, 'DELETE', '/docs?lifecycle')).toBe(204);
    }
    const source = await openSource(drives, silentLog);
    const after = decodeBucketMetadata((await source.system.read('buckets/docs/.metadata.bin'))!).documents;
    await source.close();
    expect(deleted.map((name) => after.get(name)?.updatedNs)).toEqual(deleted.map(() => tombstone.updatedNs));
  });

  it('have their revoked IAM documents removed at startup, so that MinIO cannot restore them either', async () => {
    using folder = temporaryFolder('silo');
    const drives = fourDrives(folder.toString());
    await withBucket(drives);
    const alice = { accessKey: 'alice', secretKey: 'alice-secret' };
    await store(drives, {
      'config/iam/users/alice/identity.json': { version: 1, credentials: alice, revokedBefore: '2026-09-21T00:00:00Z' },
      'config/iam/policydb/users/alice.json': { version: 1, policy: 'readwrite', updatedAt: '2026-09-20T00:00:00Z' },
    });
    await using server = await startServer({ drives, ...ROOT });
    expect(await status(server.url, 'GET', '/docs', alice)).toBe(403);
    await vi.waitFor(
      () =>
        expect(readdirSync(join(drives[0]!, SYSTEM_VOLUME, 'config/iam'), { recursive: true }).join()).not.toContain(
          'alice.json',
        ),
      { timeout: WAIT_MS },
    );
  });
});

it("a Deny of Silo's action admin:ChangeMyPassword keeps a user from changing their secret key", async () => {
  const server = await AccessServer.start();
  const reads = { Effect: 'Allow', Action: 's3:GetObject', Resource: '*' };
  const changeSecret = async ({ accessKey, secretKey }: Keys): Promise<number> => {
    const body = await sealPayload(secretKey, Buffer.from('{"secretKey":"another-secret","status":"enabled"}'));
    const target = `/minio/admin/v3/add-user?accessKey=${accessKey}`;
    return (await request(server.port, { method: 'PUT', target, body, accessKey, secretKey, timeMs: Date.now() }))
      .status;
  };
  expect(await changeSecret(await server.addUser('free', reads))).toBe(200);
  const denial = { Effect: 'Deny', Action: 'admin:ChangeMyPassword' };
  expect(await changeSecret(await server.addUser('fixed', reads, denial))).toBe(403);
});

describe('drives of RustFS', () => {
  it.each([
    { name: 'beside an outdated .minio.sys', marked: 4, hasMinioData: true },
    { name: 'on one drive of a pool', marked: 1, hasMinioData: true },
    { name: 'that MinIO never used', marked: 4, hasMinioData: false },
  ])('are refused and left unchanged: .rustfs.sys $name', async ({ marked, hasMinioData }) => {
    using folder = temporaryFolder('rustfs');
    const drives = fourDrives(folder.toString());
    await withBucket(drives);
    for (const drive of drives.slice(-marked)) {
      mkdirSync(join(drive, '.rustfs.sys'));
      writeFileSync(join(drive, '.rustfs.sys/format.json'), '{"version":"1","format":"xl"}');
      if (!hasMinioData) rmSync(join(drive, SYSTEM_VOLUME), { recursive: true });
    }
    const files = (): string[] => readdirSync(folder.toString(), { recursive: true, encoding: 'utf8' }).sort();
    const before = files();
    await expect(startServer({ drives, ...ROOT })).rejects.toThrow(/drive .*d\d was used by RustFS/);
    if (hasMinioData) await expect(openSource(drives, silentLog)).rejects.toThrow('RustFS');
    expect(files()).toEqual(before);
  });
});
