/** Export and import of bucket settings: `mc admin cluster bucket export` and `import`. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { readZip, writeZip } from '../../../src/shared/encoding/index.js';
import { md5, request } from '../../support/clients/requester.js';
import { openAdmin, type AdminFixture } from '../../support/servers/admin-server.js';

let fixture: AdminFixture;
let s3: S3;
let admin: Admin;
beforeAll(async () => {
  fixture = await openAdmin(1);
  const { url, accessKey, secretKey } = fixture.server;
  s3 = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  admin = new Admin(s3);
});
afterAll(async () => {
  s3.transport.close();
  await fixture.close();
});

type Files = Readonly<Record<string, string>>;
const archiveOf = (files: Files): Buffer =>
  writeZip(Object.entries(files).map(([name, text]) => ({ name, bytes: Buffer.from(text) })));
const filesOf = async (bucket: string): Promise<Files> =>
  Object.fromEntries(
    (await readZip(await admin.exportBuckets(bucket))).map(({ name, bytes }) => [name, Buffer.from(bytes).toString()]),
  );
const inFolder = (bucket: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [`${bucket}/${name}`, text]));
const withoutHead = (xml = ''): string => xml.replace(/^<\?.*\?>\n/, '').replace(/ xmlns="[^"]*"/, '');

/** The files of an archive, as MinIO RELEASE.2025-10-15 writes them. */
const ofMinio = {
  'policy.json':
    '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],"Resource":["arn:aws:s3:::full/*"]}]}',
  'notification.xml':
    '<NotificationConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"></NotificationConfiguration>',
  'lifecycle.xml':
    '<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter><Expiration><Days>7</Days></Expiration></Rule><Rule><ID>b</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter><Transition><Days>30</Days><StorageClass>COLD</StorageClass></Transition></Rule><ExpiryUpdatedAt>2026-12-24T20:26:28.922142296Z</ExpiryUpdatedAt></LifecycleConfiguration>',
  'tagging.xml': '<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>',
  'quota.json': '{"quota":1000000000,"size":0,"rate":0,"requests":0,"quotatype":"hard"}',
  'object-lock.xml':
    '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>3</Days></DefaultRetention></Rule></ObjectLockConfiguration>',
  'versioning.xml': '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>',
  'replication.xml': '<ReplicationConfiguration><Rule><ID>r</ID></Rule><Role></Role></ReplicationConfiguration>',
  'bucket-targets.json': '<BucketTargets></BucketTargets>',
};

const set = { isSet: true };
const unset = { isSet: false };
const NOTHING = {
  olock: unset,
  versioning: unset,
  policy: unset,
  tagging: unset,
  sse: unset,
  lifecycle: unset,
  notification: unset,
  quota: unset,
  cors: unset,
};

describe('a bucket archive exported by MinIO', () => {
  it('is imported with its buckets and all their settings except replication, and the report lists the imported settings', async () => {
    const all = {
      olock: set,
      versioning: set,
      policy: set,
      tagging: set,
      lifecycle: set,
      notification: set,
      quota: set,
    };
    expect(await admin.importBuckets(archiveOf(inFolder('full', ofMinio)), '')).toEqual({
      full: { ...NOTHING, ...all },
    });
    const { 'replication.xml': _, 'lifecycle.xml': rules, ...kept } = ofMinio;
    const files = await filesOf('full');
    expect(Object.fromEntries(Object.entries(files).map(([name, text]) => [name, withoutHead(text)]))).toEqual(
      Object.fromEntries(
        Object.entries({ ...kept, 'lifecycle.xml': rules.replace(/<ExpiryUpdatedAt>.*<\/ExpiryUpdatedAt>/, '') }).map(
          ([name, text]) => [`full/${name}`, withoutHead(text)],
        ),
      ),
    );
  });

  it('enables object lock on an existing bucket', async () => {
    await s3.createBucket('later-locked');
    const lock = '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>';
    const files = { 'object-lock.xml': lock, 'versioning.xml': ofMinio['versioning.xml'] };
    await admin.importBuckets(archiveOf(inFolder('later-locked', files)), '');
    expect(withoutHead((await filesOf('later-locked'))['later-locked/object-lock.xml'])).toBe(lock);
  });
});

it('a bucket archive also exports and imports the settings that MinIO lacks, such as CORS and access logging', async () => {
  const block =
    '<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>';
  const statement = (principal: object, action: string): object => ({
    Effect: 'Allow',
    Principal: principal,
    Action: [action],
    Resource: ['arn:aws:s3:::logs/*'],
  });
  const Statement = [
    statement({ AWS: ['*'] }, 's3:GetObject'),
    statement({ Service: ['logging.s3.amazonaws.com'] }, 's3:PutObject'),
  ];
  const files = {
    'logs/policy-with-services.json': JSON.stringify({ Version: '2012-10-17', Statement }),
    'logs/public-access-block.xml': block,
    'app/logging.xml':
      '<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix>a/</TargetPrefix></LoggingEnabled></BucketLoggingStatus>',
    'app/cors.xml':
      '<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>',
  };
  expect(await admin.importBuckets(archiveOf(files), '')).toEqual({ app: { ...NOTHING, cors: set }, logs: NOTHING });
  const there = { ...(await filesOf('app')), ...(await filesOf('logs')) };
  expect(Object.keys(there)).toEqual(expect.arrayContaining([...Object.keys(files), 'logs/policy.json']));
  expect(there['logs/policy.json']).not.toContain('Service');
  expect(await admin.importBuckets(archiveOf(there), '')).toMatchObject({ logs: { policy: set, quota: set } });
  expect({ ...(await filesOf('app')), ...(await filesOf('logs')) }).toEqual(there);
});

it('an import of bucket settings reports each refused file with its reason', async () => {
  await s3.createBucket('known');
  const files = {
    'top.txt': '',
    'a/b/c': '',
    '../policy.json': '{}',
    '.minio.sys/quota.json': '{}',
    'known/tagging.xml': '<x',
    'known/versioning.xml': ofMinio['versioning.xml'],
    'known/lifecycle.xml': 'x'.repeat(2 * 1024 * 1024 + 1),
    'known/quota.json': '{"quota":-5}',
    'full/versioning.xml': '<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>',
  };
  const report = await admin.importBuckets(archiveOf(files), '');
  expect(Object.keys(report)).toEqual(['..', '.minio.sys', 'a/b/c', 'full', 'known', 'top.txt']);
  expect(report).toMatchObject({
    '.minio.sys': { error: expect.stringContaining('bucket name') as string },
    full: { versioning: { isSet: true, error: expect.stringContaining('has object lock') as string } },
    known: {
      versioning: set,
      tagging: { error: expect.stringContaining('well-formed') as string },
      lifecycle: { error: expect.stringContaining('exceeds') as string },
      quota: { error: expect.stringContaining('whole number') as string },
    },
  });
});

it('an import of bucket settings neither creates nor changes a bucket that has a refused file, and imports the others', async () => {
  const valid = { 'lifecycle.xml': ofMinio['lifecycle.xml'], 'tagging.xml': ofMinio['tagging.xml'] };
  await s3.createBucket('misspelt-quota');
  const files = {
    ...inFolder('misspelt-quota', { ...valid, 'quota.json': '{"sise":5}' }),
    ...inFolder('misspelt-file', { ...valid, 'versionning.xml': ofMinio['versioning.xml'] }),
    ...inFolder('valid', valid),
  };
  expect(await admin.importBuckets(archiveOf(files), '')).toMatchObject({
    'misspelt-quota': {
      quota: { error: expect.stringContaining('sise: unknown field; did you mean "size"?') as string },
      lifecycle: { error: expect.stringContaining('Not imported') as string },
    },
    'misspelt-file': { error: expect.stringContaining('did you mean "versioning.xml"?') as string },
  });
  expect(await filesOf('misspelt-quota')).not.toHaveProperty(['misspelt-quota/lifecycle.xml']);
  await expect(filesOf('misspelt-file')).rejects.toMatchObject({ code: 'NoSuchBucket' });
  expect(await filesOf('valid')).toHaveProperty(['valid/lifecycle.xml']);
});

it('an import of bucket settings can be limited to one bucket', async () => {
  const files = { ...inFolder('one', ofMinio), ...inFolder('two', ofMinio) };
  // mc sends the whole archive even when it imports one bucket.
  const answer = await s3.request({
    method: 'PUT',
    plainPath: '/minio/admin/v3/import-bucket-metadata',
    query: { bucket: 'one' },
    body: archiveOf(files),
  });
  answer.body.resume();
  expect(new Set((await readZip(await admin.exportBuckets(''))).map(({ name }) => name.split('/')[0]))).not.toContain(
    'two',
  );
  await expect(admin.exportBuckets('two')).rejects.toMatchObject({ code: 'NoSuchBucket' });
});

it('an import of bucket settings refuses a body that is not an archive, with the reason', async () => {
  const damaged = archiveOf(inFolder('hurt', ofMinio));
  damaged[60]! ^= 1;
  const sent = s3.request({
    method: 'PUT',
    plainPath: '/minio/admin/v3/import-bucket-metadata',
    body: damaged,
    attempts: 1,
  });
  await expect(sent).rejects.toMatchObject({ status: 400, message: expect.stringContaining('is damaged') as string });
  await expect(admin.exportBuckets('hurt')).rejects.toMatchObject({ code: 'NoSuchBucket' });
});

describe('lifecycle rules that MinIO accepts', () => {
  const rule = (id: string, filter: string, expiration: string): string =>
    `<Rule><ID>${id}</ID><Status>Enabled</Status><Filter>${filter}</Filter><Expiration>${expiration}</Expiration></Rule>`;
  const markers = (id: string): string =>
    rule(id, '<Tag><Key>a</Key><Value>b</Value></Tag>', '<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>');
  const configuration = (...rules: string[]): string =>
    `<LifecycleConfiguration>${rules.join('')}</LifecycleConfiguration>`;
  const put = async (bucket: string, ...rules: string[]): Promise<number> => {
    const { url, accessKey, secretKey } = fixture.server;
    const body = configuration(...rules);
    const sent = { method: 'PUT', target: `/${bucket}?lifecycle`, body, headers: { 'content-md5': md5(body) } };
    return (await request(Number(new URL(url).port), { ...sent, accessKey, secretKey, timeMs: Date.now() })).status;
  };

  it('imports and keeps a delete marker rule with a tag filter, but refuses to add a new rule of that kind', async () => {
    await admin.importBuckets(archiveOf({ 'markers/lifecycle.xml': configuration(markers('old')) }), '');
    expect((await filesOf('markers'))['markers/lifecycle.xml']).toContain('<ID>old</ID>');
    expect(await put('markers', markers('old'), rule('added', '', '<Days>9</Days>'))).toBe(200);
    expect(await put('markers', markers('old'), markers('new'))).toBe(400);
  });

  it('ignores an empty Tag element in a rule that also has a prefix, and refuses a rule with only the empty Tag', async () => {
    const lifecycle = configuration(rule('a', '<Prefix>tmp/</Prefix><Tag></Tag>', '<Days>9</Days>'));
    await admin.importBuckets(archiveOf({ 'unset/lifecycle.xml': lifecycle }), '');
    expect((await filesOf('unset'))['unset/lifecycle.xml']).toContain('<Filter><Prefix>tmp/</Prefix></Filter>');
    expect(await put('unset', rule('a', '<Tag></Tag>', '<Days>9</Days>'))).toBe(400);
  });
});
