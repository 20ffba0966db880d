/** Object locks and bucket rules that were set under mts are enforced by MinIO on the same drives, and vice versa. */
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { bucketLifecycle, type Tag } from '../../src/shared/bucket/index.js';
import { isS3Error, type S3 } from '../../src/shared/client/index.js';
import { Session, type RemoteLocation } from '../../src/cli/operations/index.js';
import { getBucketCors, putBucketCors } from '../../src/cli/operations/buckets/cors.js';
import { getLifecycle, putLifecycle } from '../../src/cli/operations/lifecycle/index.js';
import {
  getLegalHold,
  getObjectLock,
  getRetention,
  putLegalHold,
  putObjectLock,
  putRetention,
} from '../../src/cli/operations/object-lock/index.js';
import { setTags, tagsOf } from '../../src/cli/operations/objects/tags.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { IS_SOAK } from '../support/soak.js';
import { lookAtObjects, MINIO } from './servers.js';

const [LOCKED, RULED] = ['locked', 'ruled'];
const KEYS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const ENV = {
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `a-key:${Buffer.alloc(32, 5).toString('base64')}`,
};
const UNTIL_MS = Date.UTC(2040, 0, 1);
const SERVERS = { mts: {}, MinIO: { program: MINIO } };
/** The error code with which each server refuses to change a locked version. */
const LOCK_ANSWERS = { mts: 'AccessDenied', MinIO: 'InvalidRequest' };

const TAGS: readonly Tag[] = [['team', 'a b+c']];
const LIFECYCLE = bucketLifecycle({
  documents: new Map([
    [
      'LifecycleConfigXML',
      Buffer.from(`<LifecycleConfiguration>
        <Rule><ID>old</ID><Status>Enabled</Status>
          <Filter><And><Prefix>tmp/</Prefix><Tag><Key>team</Key><Value>a b+c</Value></Tag></And></Filter>
          <Expiration><Days>30</Days></Expiration></Rule>
        <Rule><ID>versions</ID><Status>Disabled</Status><Filter><ObjectSizeGreaterThan>5</ObjectSizeGreaterThan></Filter>
          <NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
      </LifecycleConfiguration>`),
    ],
  ]),
})!;
const CORS = `<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://page.example</AllowedOrigin></CORSRule></CORSConfiguration>`;

const location = (
  s3: S3,
  bucket: string,
  key = '',
  versionId?: string,
): RemoteLocation & { versionId: string | undefined } => ({
  kind: 'remote',
  text: '',
  alias: '',
  s3,
  bucket,
  key,
  versionId,
});
const code = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'done',
    (error: unknown) => {
      if (!isS3Error(error)) throw error;
      return error.code;
    },
  );

async function setAll(s3: S3, server: ServerProcess, isMinio: boolean): Promise<void> {
  await s3.createBucket(LOCKED, { withLock: isMinio });
  if (!isMinio) {
    // MinIO enables object lock only on new buckets, but must honor it if mts has enabled it later.
    await s3.setVersioning(LOCKED, 'Enabled');
    await putObjectLock(s3, LOCKED, { mode: 'GOVERNANCE', unit: 'Days', count: 9 });
    await putObjectLock(s3, LOCKED, undefined);
  }
  for (const key of ['governance', 'compliance', 'held']) await s3.put(LOCKED, key, Buffer.from(key));
  await putRetention(location(s3, LOCKED, 'governance'), { mode: 'GOVERNANCE', untilMs: UNTIL_MS }, false);
  await putRetention(location(s3, LOCKED, 'compliance'), { mode: 'COMPLIANCE', untilMs: UNTIL_MS }, false);
  await putLegalHold(location(s3, LOCKED, 'held'), 'ON');
  await putObjectLock(s3, LOCKED, { mode: 'GOVERNANCE', unit: 'Days', count: 9 });
  await s3.put(LOCKED, 'default', Buffer.from('default'));

  await s3.createBucket(RULED);
  await putLifecycle(s3, RULED, LIFECYCLE);
  await setTags(location(s3, RULED), TAGS);
  await s3.setEncryption(RULED, { algorithm: 'aws:kms', keyId: 'a-key' });
  await server.mts('quota', 'set', `srv/${RULED}`, '--size', '1MiB');
  if (!isMinio) await putBucketCors(s3, RULED, CORS);
}

/** The rules and locks that the server reports. */
async function reported(s3: S3): Promise<unknown> {
  const { entries } = await s3.listVersions(LOCKED);
  return {
    locks: await Promise.all(
      entries.map(async ({ key, versionId, isDeleteMarker }) => {
        const version = location(s3, LOCKED, key, versionId);
        return [key, versionId, isDeleteMarker || [await getRetention(version), await getLegalHold(version)]];
      }),
    ),
    byDefault: await getObjectLock(s3, LOCKED),
    rules: (await getLifecycle(s3, RULED)).rules,
    tags: await tagsOf(location(s3, RULED)),
    encryption: await s3.encryptionOf(RULED),
  };
}

async function expectInForce(s3: S3, lockAnswer: string): Promise<void> {
  const version = async (key: string): Promise<string> => (await s3.head(LOCKED, key)).versionId!;
  const remove = async (key: string, headers = {}): Promise<string> =>
    code(s3.delete(LOCKED, key, { versionId: await version(key), headers }));
  const bypass = { 'x-amz-bypass-governance-retention': 'true' };
  for (const key of ['governance', 'compliance', 'held', 'default']) expect(await remove(key), key).toBe(lockAnswer);
  for (const key of ['compliance', 'held']) expect(await remove(key, bypass), key).toBe(lockAnswer);
  const shorter = { mode: 'COMPLIANCE', untilMs: UNTIL_MS - 1000 } as const;
  expect(await code(putRetention(location(s3, LOCKED, 'compliance'), shorter, true))).toBe(lockAnswer);
  await s3.put(LOCKED, 'new', Buffer.from('new'));
  expect(await remove('new')).toBe(lockAnswer);
  expect(await remove('new', bypass)).toBe('done');

  const tagging = new URLSearchParams([...TAGS] as [string, string][]).toString();
  const put = await s3.put(RULED, 'tmp/a', Buffer.from('a'), { headers: { 'x-amz-tagging': tagging } });
  expect(put.headers['x-amz-server-side-encryption']).toBe('aws:kms');
  expect((await s3.head(RULED, 'tmp/a')).headers['x-amz-expiration']).toMatch(/rule-id="old"/);
  expect(await code(s3.put(RULED, 'large', Buffer.alloc(2 * 1024 * 1024)))).toMatch(/QuotaExceeded/);
}

it.each([['MinIO', 'mts'] as const, ...(IS_SOAK ? [['mts', 'MinIO'] as const] : [])])(
  'object locks and bucket rules that were set under %s are enforced when %s serves the same drives, and nothing needs healing',
  async (first, second) => {
    using folder = temporaryFolder('rules');
    const session = new Session({ configDir: folder.toString() });
    let before: unknown;
    for (const [turn, name] of [first, second, first].entries()) {
      await using server = await ServerProcess.start([join(folder.toString(), 'd{1...4}')], ENV, SERVERS[name]);
      const s3 = session.s3Of({ name: 'it', url: server.url, ...KEYS, api: 's3v4', path: 'on', source: '' });
      if (turn === 0) await setAll(s3, server, name === 'MinIO');
      const now = await reported(s3);
      if (turn > 0) expect(now).toEqual(before);
      await expectInForce(s3, LOCK_ANSWERS[name]);
      before = await reported(s3);
      if (name === 'mts')
        expect(await getBucketCors(s3, RULED)).toEqual(
          first === 'mts' ? expect.stringContaining('page.example') : undefined,
        );
      const looked = lookAtObjects(server, KEYS);
      expect(looked.length).toBeGreaterThan(4);
      expect(looked.filter(({ before: { color } }) => color !== 'green')).toEqual([]);
      expect(await server.end()).toBe(0);
    }
    session.close();
  },
);
