// @module-tag long
/** The comparison of two deployments, between two servers in this process. */
import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { Identities } from '../../src/shared/client/identities/index.js';
import { md5Header, parseResponse, type S3 } from '../../src/shared/client/index.js';
import { canonicalXml } from '../../src/shared/client/verify/canonical.js';
import { compareSites } from '../../src/shared/client/verify/site.js';
import { silentLog } from '../../src/shared/base/index.js';
import { openServer, type OpenServer } from '../../src/server/main/server.js';
import { writeZip } from '../../src/shared/encoding/index.js';
import { policyPermissions } from '../../src/shared/policy/index.js';
import { temporaryFolder } from '../support/folders.js';
import { clientOf, hostOf, type Endpoint } from '../support/clients/tiers.js';
import { runMts } from '../support/clients/mts.js';

const KEYS = { accessKey: 'operator', secretKey: 'operator-secret' };
const folder = temporaryFolder('verify-sites');
let servers: OpenServer[];
let endpoints: Endpoint[];
let old: S3;
let next: S3;

beforeAll(async () => {
  const environment = { MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}` };
  const options = { address: '127.0.0.1:0', ...KEYS, environment, log: silentLog, allowRootDrive: true };
  servers = await Promise.all(
    ['old', 'new'].map((name) => openServer({ ...options, drives: [`${folder.toString()}/${name}`] })),
  );
  endpoints = servers.map(({ port }) => ({ url: `http://127.0.0.1:${port}`, ...KEYS }));
  [old, next] = [clientOf(endpoints[0]!), clientOf(endpoints[1]!)];
  for (const s3 of [old, next]) await s3.createBucket('data', { withLock: true });
});

afterAll(async () => {
  for (const s3 of [old, next]) s3.transport.close();
  await Promise.all(servers.map((server) => server.close(5000)));
  folder[Symbol.dispose]();
});

async function losses(from = old, to = next): Promise<object[]> {
  const found: object[] = [];
  for await (const line of compareSites(from, to, { withBytes: true, signal: new AbortController().signal }))
    if ('isLoss' in line && line.isLoss) found.push(line);
  return found;
}

const set = (resource: string, text: string) => async (s3: S3) => {
  const body = Buffer.from(text);
  (
    await s3.request({ method: 'PUT', bucket: 'data', query: { [resource]: '' }, body, headers: md5Header(body) })
  ).body.resume();
};
const imported = (file: string, entries: object) => (s3: S3) =>
  new Identities(s3).import(
    writeZip([{ name: `iam-assets/${file}.json`, bytes: Buffer.from(JSON.stringify(entries)) }]),
  );
const version = (headers: object) => (s3: S3) =>
  s3.put('data', 'a', Buffer.from('a'), {
    versionId: '5f0c1a52-7d1e-4b0a-9c57-3f6f1d2a8b11',
    headers: {
      'x-minio-source-mtime': '2025-01-01T00:00:00Z',
      'x-minio-source-replication-request': 'true',
      ...headers,
    },
  });
const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::data/*' };
const policy = (statement: object): object => ({ Version: '2012-10-17', Statement: [statement] });
const rootKey = { parent: KEYS.accessKey, accessKey: 'root-key', secretKey: 'root-key-secret', status: 'on' };

it.each<[string, (s3: S3) => Promise<unknown>, object]>([
  ['a bucket', (s3) => s3.createBucket('more'), { kind: 'bucket', name: 'more' }],
  ['versioning', (s3) => s3.setVersioning('more', 'Enabled'), { bucket: 'more', name: 'versioning' }],
  ['a version', version({}), { bucket: 'data', key: 'a', difference: 'missing' }],
  ['encryption', version({ 'x-amz-server-side-encryption': 'AES256' }), { key: 'a', fields: ['encryption'] }],
  ['a deletion', (s3) => s3.delete('data', 'a'), { key: 'a', isDeleteMarker: true }],
  ['a bucket policy', set('policy', JSON.stringify(policy({ ...READ, Principal: '*' }))), { name: 'policy' }],
  ['a quota', (s3) => new Admin(s3).setQuota('data', 1e9), { name: 'quota' }],
  ['default encryption', (s3) => s3.setEncryption('data', { algorithm: 'AES256' }), { name: 'default encryption' }],
  [
    'bucket tags',
    set('tagging', '<Tagging><TagSet><Tag><Key>a</Key><Value>0</Value></Tag></TagSet></Tagging>'),
    { name: 'tags' },
  ],
  [
    'default retention',
    set(
      'object-lock',
      '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>' +
        '<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>',
    ),
    { name: 'object lock' },
  ],
  [
    'a lifecycle rule',
    set(
      'lifecycle',
      '<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>' +
        '<Expiration><Days>3</Days></Expiration></Rule></LifecycleConfiguration>',
    ),
    { name: 'lifecycle expiration' },
  ],
  ['a policy', imported('policies', { reader: policy(READ) }), { kind: 'policy', name: 'reader' }],
  ['a user', imported('users', { alice: { secretKey: 'first-secret', status: 'enabled' } }), { kind: 'user' }],
  [
    'a secret',
    imported('users', { alice: { secretKey: 'later-secret', status: 'enabled' } }),
    { fields: ['secretKey'] },
  ],
  ['a disabled user', (s3) => new Identities(s3).users.setStatus('alice', 'disabled'), { fields: ['status'] }],
  ['a group', (s3) => new Identities(s3).groups.add('staff', ['alice']), { kind: 'group' }],
  [
    'an attachment',
    imported('group_mappings', { staff: { version: 1, policy: 'reader' } }),
    { kind: 'policies of group' },
  ],
  ['an access key of root', imported('svcaccts', { 'root-key': rootKey }), { name: 'root-key', isNotReplicated: true }],
])(
  'the comparison of two deployments reports anything that only the old one has as a loss, until the new one has it too: %s',
  async (_, change, line) => {
    await change(old);
    const found = await losses();
    expect(found).toMatchObject([line]);
    expect(JSON.stringify(found)).not.toMatch(/\w-secret/);
    await change(next);
    expect(await losses()).toEqual([]);
  },
);

it("the comparison of two deployments prints commands that recreate root's access key with all of its restrictions", async () => {
  const expiration = new Date(Date.now() + 86_400_000).toISOString();
  const limited = { ...rootKey, accessKey: 'limited', status: 'off', sessionPolicy: policy(READ), expiration };
  await imported('svcaccts', { limited })(old);
  await imported('svcaccts', { limited: { ...rootKey, accessKey: 'limited' } })(next);
  const env = { MC_HOST_old: hostOf(endpoints[0]!), MC_HOST_new: hostOf(endpoints[1]!) };
  const { stdout } = await runMts(['replicate', 'verify', 'old', 'new'], env);
  const remedy = /Remedy: run "(.+)"/.exec(stdout)![1]!.replace('SECRET', rootKey.secretKey);
  for (const line of remedy.replaceAll('key-policy.json', `${folder.toString()}/policy.json`).split(' && ')) {
    const [command = '', file] = line.split(' > ');
    const ended = await runMts(command.split(' ').slice(1), env);
    expect(ended, line).toMatchObject({ code: 0 });
    if (file !== undefined) await writeFile(file, ended.stdout);
  }
  expect(await losses()).toEqual([]);
});

it('the comparison of two deployments treats a different time of a delete marker as a loss only if the marker hides another version', async () => {
  const [versionId, markerId] = ['5f0c1a52-7d1e-4b0a-9c57-3f6f1d2a8b12', '5f0c1a52-7d1e-4b0a-9c57-3f6f1d2a8b13'];
  const source = (time: string) => ({ 'x-minio-source-mtime': time, 'x-minio-source-replication-request': 'true' });
  const mark = async (s3: S3, key: string, time: string): Promise<void> => {
    await s3.put('marked', key, Buffer.from('a'), { versionId, headers: source('2025-02-01T00:00:00Z') });
    const headers = { ...source(time), 'x-minio-source-deletemarker': 'true' };
    const query = { versionId: markerId };
    (await s3.request({ method: 'DELETE', bucket: 'marked', key, query, headers })).body.resume();
  };
  for (const s3 of [old, next]) await s3.createBucket('marked').then(() => s3.setVersioning('marked', 'Enabled'));
  for (const key of ['hidden', 'shown']) await mark(old, key, '2025-03-01T00:00:00Z');
  await mark(next, 'hidden', '2025-04-01T00:00:00Z');
  await mark(next, 'shown', '2025-01-01T00:00:00Z');
  expect(await losses()).toMatchObject([{ key: 'shown', isDeleteMarker: true, fields: ['time'] }]);
  for (const s3 of [old, next]) await s3.deleteBucket('marked', { force: true });
});

it('the comparison of two deployments counts what it cannot read as a loss, and refuses to compare a deployment with itself', async () => {
  const restricted = clientOf({ ...endpoints[0]!, secretKey: 'wrong-secret' });
  expect(await losses(restricted)).toMatchObject(
    ['servers', 'identities', 'tiers', 'buckets'].map((kind) => ({ kind, difference: 'unreadable' })),
  );
  restricted.transport.close();
  await expect(losses(old, old)).rejects.toThrow(/same deployment ID/);
});

it('replicate verify exits with 0 only if switching off the first deployment would lose nothing', async () => {
  const env = { MC_HOST_old: hostOf(endpoints[0]!), MC_HOST_new: hostOf(endpoints[1]!) };
  await next.createBucket('later');
  expect(await runMts(['replicate', 'verify', 'old', 'new'], env)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/bucket "later": only on new; not a loss\n {2}Reason: .+\nNot compared:/) as string,
  });
  expect(await runMts(['replicate', 'verify', 'new', 'old'], env)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('Do not switch off new: 1 problem.') as string,
  });
});

it('the comparison of two deployments shows a few harmless differences of a bucket, and counts the rest', async () => {
  const env = { MC_HOST_old: hostOf(endpoints[0]!), MC_HOST_new: hostOf(endpoints[1]!) };
  for (const s3 of [old, next]) {
    await s3.createBucket('folders');
    for (let index = 0; index < 7; index++) await s3.put('folders', `${index}/`, new Uint8Array());
  }
  for (const pair of [
    ['old', 'new'],
    ['old/folders', 'new/folders'],
  ]) {
    const { stdout } = await runMts(['replicate', 'verify', ...pair], env);
    expect(stdout.match(/\(time\); not a loss/g)).toHaveLength(3);
    expect(stdout).toContain('7 versions compared, 0 differences; 4 more that are not a loss, which --json lists');
  }
});

it('the comparison of two deployments ignores how a server formats a document', () => {
  const rule = (xml: string): string => canonicalXml(parseResponse(`<Rule>${xml}</Rule>`)!.children);
  expect(rule('<Prefix>a</Prefix><Date>2030-01-01T00:00:00Z</Date>')).toBe(
    rule('<Date>2030-01-01T00:00:00.000Z</Date><Days>0</Days><Filter><And><Prefix>a</Prefix></And></Filter>'),
  );
  expect(rule('<Prefix>0</Prefix>')).not.toBe(rule('<Prefix></Prefix>'));
  const merged = { ...READ, Sid: 'a', Action: ['s3:PutObject', 's3:GetObject'], Principal: { AWS: ['*'] } };
  const split = ['s3:GetObject', 's3:PutObject'].map((Action) => ({ ...READ, Action, Principal: '*', Condition: {} }));
  expect(policyPermissions({ Statement: merged })).toEqual(policyPermissions({ Statement: split }));
});
