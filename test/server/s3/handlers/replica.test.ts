/** The requests of a MinIO replication source, against a real server. */
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';

import { crc } from '../../../../src/shared/hash/index.js';
import { AccessServer, ROOT, type Keys } from '../../../support/servers/access-fixture.js';
import { md5, presign, rawRequest, request, type RawResponse } from '../../../support/clients/requester.js';

type Headers = Record<string, string>;

const [ONE, TWO] = [randomUUID(), randomUUID()];
const day = (number: number): string => `2025-03-0${number}T10:00:00.123456789Z`;
const etagOf = (body: string | Buffer): string => createHash('md5').update(body).digest('hex');
const FROM_SOURCE = { 'x-minio-source-replication-request': 'true' };
const REPLICA = { ...FROM_SOURCE, 'x-amz-replication-status': 'REPLICA' };
const MARKER = { 'x-minio-source-deletemarker': 'true' };
const at = (number: number): Headers => ({ 'x-minio-source-mtime': day(number) });
const changed = (property: string, number: number): Headers => ({
  [`x-minio-source-replication-${property}-timestamp`]: day(number),
});
const retained = (mode: string, year: number): Headers => ({
  'x-amz-object-lock-mode': mode,
  'x-amz-object-lock-retain-until-date': `${year}-01-01T00:00:00.000Z`,
});
const SSE = 'x-minio-replication-server-side-encryption';
const SEALED_KEY = {
  [`${SSE}-sealed-key`]: randomBytes(64).toString('base64'),
  [`${SSE}-iv`]: randomBytes(32).toString('base64'),
  [`${SSE}-seal-algorithm`]: 'DAREv2-HMAC-SHA256',
};

/** A bucket with object lock, and requests to it. */
class Target {
  constructor(
    readonly server: AccessServer,
    readonly keys: Keys = ROOT,
  ) {}

  static async start(environment: Record<string, string> = {}): Promise<Target> {
    const target = new Target(await AccessServer.start(environment));
    await target.send('PUT', '', { 'x-amz-bucket-object-lock-enabled': 'true' });
    return target;
  }

  async user(name: string, actions: readonly string[], denied: readonly string[] = []): Promise<Target> {
    const statement = (Effect: string, names: readonly string[]): object[] =>
      names.length === 0 ? [] : [{ Effect, Action: names.map((one) => `s3:${one}`), Resource: ['arn:aws:s3:::bkt/*'] }];
    const keys = await this.server.addUser(name, ...statement('Allow', actions), ...statement('Deny', denied));
    return new Target(this.server, keys);
  }

  send(method: string, path: string, headers: Headers = {}, body: string | Buffer = ''): Promise<RawResponse> {
    return request(this.server.port, {
      method,
      target: `/bkt/${path}`,
      headers,
      body,
      ...this.keys,
      timeMs: Date.now(),
    });
  }

  async document(method: string, path: string, body: string): Promise<void> {
    expect((await this.send(method, path, { 'content-md5': md5(body) }, body)).status).toBe(200);
  }

  put(id: string, body: string | Buffer, headers: Headers = {}): Promise<RawResponse> {
    const all = { ...REPLICA, ...at(1), 'x-minio-source-etag': etagOf(body), ...headers };
    return this.send('PUT', `key?versionId=${id}`, all, body);
  }

  update(id: string, headers: Headers): Promise<RawResponse> {
    const copy = { 'x-amz-copy-source': `bkt/key?versionId=${id}`, 'x-amz-tagging-directive': 'REPLACE' };
    return this.send('PUT', `key?versionId=${id}`, { ...REPLICA, ...at(1), ...copy, ...headers });
  }

  remove(id: string, headers: Headers = {}): Promise<RawResponse> {
    return this.send('DELETE', `key?versionId=${id}`, { ...REPLICA, ...headers });
  }

  async head(id: string): Promise<Headers> {
    return (await this.send('HEAD', `key?versionId=${id}`, { 'x-amz-tagging-directive': 'ACCESS' })).headers;
  }

  async versions(): Promise<string[]> {
    const { body } = await this.send('GET', '?versions');
    return [...body.matchAll(/<VersionId>([^<]*)/g)].map(([, id]) => id!);
  }

  async begin(headers: Headers): Promise<string> {
    const { body } = await this.send('POST', `key?uploads&versionId=${ONE}`, { ...REPLICA, ...headers });
    return /<UploadId>([^<]*)/.exec(body)![1]!;
  }

  /** Uploads one part and completes the upload. */
  async finish(uploadId: string, part: string | Buffer, headers: Headers): Promise<RawResponse> {
    const { headers: answer } = await this.send('PUT', `key?partNumber=1&uploadId=${uploadId}`, FROM_SOURCE, part);
    return this.send(
      'POST',
      `key?uploadId=${uploadId}`,
      { ...FROM_SOURCE, ...at(1), ...headers },
      onePart(answer['etag']),
    );
  }
}

const onePart = (etag = ''): string =>
  `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;

describe('a replica', () => {
  it('reports its replication status and tags, and a copy of it is not marked as a replica', async () => {
    const target = await Target.start();
    await target.put(ONE, 'words', { 'x-amz-tagging': 'state=new' });
    expect(await target.head(ONE)).toMatchObject({
      'x-amz-replication-status': 'REPLICA',
      'x-amz-tagging': 'state=new',
    });
    expect((await target.send('GET', 'key')).headers).not.toHaveProperty('x-amz-tagging');
    await target.send('PUT', 'copy', { 'x-amz-copy-source': 'bkt/key' });
    expect((await target.send('HEAD', 'copy')).headers).not.toHaveProperty('x-amz-replication-status');
  });

  it('gets 412 if an identical version exists, and replaces a version with the same ID but other content or time unless that version is locked', async () => {
    const target = await Target.start();
    for (const id of [ONE, 'null']) {
      await target.put(id, 'first');
      expect((await target.put(id, 'first')).status).toBe(412);
      expect((await target.put(id, 'second')).status).toBe(200);
      expect((await target.put(id, 'second', { ...at(2), 'x-amz-meta-draft': '2' })).status).toBe(200);
      expect(await target.head(id)).toMatchObject({ etag: `"${etagOf('second')}"`, 'x-amz-meta-draft': '2' });
    }
    expect(await target.versions()).toHaveLength(2);
    await target.put(TWO, 'locked', retained('COMPLIANCE', 2200));
    expect((await target.put(TWO, 'other')).code).toBe('AccessDenied');
  });

  it('is stored once if several sites send it at the same time', async () => {
    const target = await Target.start();
    const responses = await Promise.all(Array.from({ length: 6 }, () => target.put(ONE, 'same')));
    expect(responses.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412, 412, 412, 412, 412]);
  });

  it('is stored once if several sites complete its upload at the same time', async () => {
    const target = await Target.start();
    const uploadIds = await Promise.all(Array.from({ length: 4 }, () => target.begin({})));
    const etag = { 'x-minio-source-etag': `${etagOf('same')}-1` };
    const responses = await Promise.all(uploadIds.map((uploadId) => target.finish(uploadId, 'same', etag)));
    expect(responses.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412, 412, 412]);
  });

  it("has its source's retention, even one that has ended, and not the bucket's default", async () => {
    const target = await Target.start();
    const rule = '<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>';
    const enabled = '<ObjectLockEnabled>Enabled</ObjectLockEnabled>';
    await target.document(
      'PUT',
      '?object-lock',
      `<ObjectLockConfiguration>${enabled}${rule}</ObjectLockConfiguration>`,
    );
    await target.put(ONE, 'free');
    await target.put(TWO, 'ended', retained('GOVERNANCE', 2020));
    expect(await target.head(ONE)).not.toHaveProperty('x-amz-object-lock-mode');
    expect(await target.head(TWO)).toMatchObject(retained('GOVERNANCE', 2020));
  });

  it.each(['AES256', 'aws:kms'])('keeps the ETag of its source when encrypted with %s', async (algorithm) => {
    const target = await Target.start({ MINIO_KMS_SECRET_KEY: `main:${randomBytes(32).toString('base64')}` });
    const encrypted = { 'x-amz-server-side-encryption': algorithm };
    const etag = etagOf('not the content');
    await target.put(TWO, 'words', { ...encrypted, 'x-minio-source-etag': etag });
    await target.finish(await target.begin(encrypted), 'part', { 'x-minio-source-etag': `${etag}-1` });
    expect(await target.head(TWO)).toMatchObject({ ...encrypted, etag: `"${etag}"` });
    expect(await target.head(ONE)).toMatchObject({ etag: `"${etag}-1"`, 'x-amz-replication-status': 'REPLICA' });
    expect((await target.send('GET', `key?versionId=${ONE}`)).body).toBe('part');
  });

  it.each([{ 'x-amz-checksum-algorithm': 'CRC32' }, { 'x-amz-checksum-type': 'FULL_OBJECT' }])(
    'of a multipart object has its full-object checksum verified and kept, although the parts have none, if the upload was started with %j',
    async (announced) => {
      const target = await Target.start();
      const checksum = { 'x-amz-checksum-crc32': Buffer.from(crc('crc32', Buffer.from('part'))).toString('base64') };
      const uploadId = await target.begin({ ...checksum, ...announced });
      expect((await target.finish(uploadId, 'torn', checksum)).code).toBe('BadDigest');
      const { headers } = await target.finish(uploadId, 'part', checksum);
      expect(headers).toMatchObject({ ...checksum, 'x-amz-checksum-type': 'FULL_OBJECT' });
    },
  );

  it('that is encrypted with SSE-C is stored with the sealed key from its headers, and is refused if its size or key headers are invalid', async () => {
    const target = await Target.start();
    const size = (bytes: number): Headers => ({ 'x-minio-replication-actual-object-size': String(bytes) });
    const uploadId = await target.begin({ ...SEALED_KEY, 'x-minio-replication-encrypted-multipart': '' });
    expect((await target.finish(uploadId, randomBytes(132), size(5000))).code).toBe('InvalidRequest');
    expect((await target.finish(uploadId, randomBytes(132), size(100))).status).toBe(200);
    expect((await target.put(TWO, randomBytes(10), SEALED_KEY)).status).toBe(400);
    expect((await target.put(TWO, randomBytes(132), { ...SEALED_KEY, [`${SSE}-iv`]: 'AAAA' })).status).toBe(400);
    const sealedEtag = { 'x-minio-source-etag': randomBytes(48).toString('hex') };
    expect((await target.put(TWO, randomBytes(132), { ...SEALED_KEY, ...sealedEtag })).status).toBe(200);
    expect((await target.send('GET', '?versions')).body.match(/<Size>100</g)).toHaveLength(2);
    // The source recognizes an SSE-C replica by this wording, and changes its metadata without the key.
    expect((await target.head(TWO))['x-minio-error-desc']).toContain('stored using a form of Server Side Encryption');
    expect((await target.update(TWO, { ...sealedEtag, 'x-amz-tagging': 'a=b' })).status).toBe(200);
  });
});

describe('a metadata update', () => {
  it('changes an old version in place', async () => {
    const target = await Target.start();
    const expires = 'Wed, 01 Jan 2200 00:00:00 GMT';
    await target.put(ONE, 'old', { 'x-amz-meta-a': '1', 'content-type': 'text/plain', expires });
    await target.put(TWO, 'new', at(2));
    const before = await target.head(ONE);
    const answer = await target.update(ONE, { 'x-amz-tagging': 'k=v', 'x-amz-meta-b': '2', ...changed('tagging', 3) });
    expect(answer.headers['x-amz-version-id']).toBe(ONE);
    expect(await target.versions()).toEqual([TWO, ONE]);
    const after = await target.head(ONE);
    expect(after).toMatchObject({ 'x-amz-tagging': 'k=v', 'x-amz-meta-b': '2', 'content-type': 'text/plain', expires });
    expect(after).toMatchObject({ etag: before['etag'], 'last-modified': before['last-modified'] });
    expect(after).not.toHaveProperty('x-amz-meta-a');
  });

  it('lets the later change win for tags, retention and legal hold separately', async () => {
    const target = await Target.start();
    const hold = (status: string): Headers => ({ 'x-amz-object-lock-legal-hold': status });
    await target.put(ONE, 'words', { 'x-amz-tagging': 'v=3', ...changed('tagging', 3) });
    await target.update(ONE, {
      'x-amz-tagging': 'v=2',
      ...changed('tagging', 2),
      ...hold('ON'),
      ...changed('legalhold', 5),
    });
    await target.update(ONE, { ...retained('GOVERNANCE', 2200), ...changed('retention', 4) });
    await target.update(ONE, { ...hold('OFF'), ...changed('legalhold', 4) });
    expect(await target.head(ONE)).toMatchObject({
      'x-amz-tagging': 'v=3',
      ...hold('ON'),
      ...retained('GOVERNANCE', 2200),
    });

    // A source reports removed tags by sending only the time at which they were set, and a removed retention by
    // sending empty object lock headers.
    const noRetention = { 'x-amz-object-lock-mode': '', 'x-amz-object-lock-retain-until-date': '' };
    await target.update(ONE, { ...changed('tagging', 3), ...noRetention, ...changed('retention', 6) });
    expect(await target.head(ONE)).not.toHaveProperty('x-amz-tagging');
    expect(await target.head(ONE)).not.toHaveProperty('x-amz-object-lock-mode');

    await target.document('PUT', 'key?legal-hold', '<LegalHold><Status>ON</Status></LegalHold>');
    await target.document(
      'PUT',
      'key?tagging',
      '<Tagging><TagSet><Tag><Key>v</Key><Value>here</Value></Tag></TagSet></Tagging>',
    );
    await target.update(ONE, { ...hold('OFF'), ...changed('legalhold', 7), ...changed('tagging', 7) });
    expect(await target.head(ONE)).toMatchObject({ ...hold('ON'), 'x-amz-tagging': 'v=here' });
  });

  it('is refused with a status other than 412 if it shortens a compliance retention, or names another ETag, another source or a missing version', async () => {
    const target = await Target.start();
    await target.put(ONE, 'words', retained('COMPLIANCE', 2200));
    expect((await target.update(ONE, { ...retained('COMPLIANCE', 2100), ...changed('retention', 2) })).status).toBe(
      403,
    );
    expect((await target.update(ONE, { 'x-minio-source-etag': etagOf('other') })).status).toBe(400);
    expect((await target.update(TWO, { 'x-amz-copy-source': `bkt/key?versionId=${ONE}` })).status).toBe(400);
    expect((await target.update(TWO, {})).status).toBe(404);
    expect(await target.versions()).toEqual([ONE]);
    expect(await target.head(ONE)).toMatchObject(retained('COMPLIANCE', 2200));
  });
});

describe('a replicated deletion', () => {
  it('creates a delete marker, ignores a repeated request, and removes the marker on a later request', async () => {
    const target = await Target.start();
    await target.put(ONE, 'words');
    const check = await target.send('HEAD', `key?versionId=${TWO}`, { 'x-minio-check-replication-ready': 'true' });
    expect(check).toMatchObject({ code: 'NoSuchVersion', headers: { 'x-minio-replication-ready': 'true' } });
    for (let sent = 0; sent < 2; sent++) expect((await target.remove(TWO, { ...MARKER, ...at(2) })).status).toBe(204);
    expect(await target.versions()).toEqual([TWO, ONE]);
    expect(await target.head(TWO)).toMatchObject({ 'x-minio-replication-deletemarker-status': 'REPLICA' });
    expect((await target.remove(ONE, { ...MARKER, ...at(3) })).status).toBe(400);
    expect((await target.remove(TWO, { ...MARKER, ...at(3) })).status).toBe(204);
    expect((await target.remove(TWO, at(2))).status).toBe(204);
    expect(await target.versions()).toEqual([ONE]);
  });

  it.each([
    ['governance', retained('GOVERNANCE', 2200), 204],
    ['compliance', retained('COMPLIANCE', 2200), 403],
    ['a legal hold', { 'x-amz-object-lock-legal-hold': 'ON' }, 403],
  ])('of a version under %s succeeds only for governance retention', async (_, lock, status) => {
    const target = await Target.start();
    await target.put(ONE, 'words', lock);
    expect((await target.remove(ONE)).status).toBe(status);
    expect(await target.versions()).toEqual(status === 204 ? [] : [ONE]);
  });
});

it("MinIO's replication permission check stores and deletes nothing", async () => {
  const target = await Target.start();
  await target.put(ONE, 'words');
  const check = { 'x-minio-source-replication-check': 'true' };
  const answers = [
    await target.put(TWO, 'trial', check),
    await target.remove(ONE, check),
    await target.remove(TWO, { ...check, ...MARKER }),
    await target.send('DELETE', 'key', { ...REPLICA, ...check, ...MARKER }),
  ];
  expect(answers.map(({ code }) => code)).toEqual(Array(4).fill('ReplicationPermissionCheck'));
  expect(await target.versions()).toEqual([ONE]);
});

it('replication requests need the permissions to replicate', async () => {
  const target = await Target.start();
  const writing = ['PutObject', 'GetObject', 'DeleteObject', 'PutObjectRetention', 'PutObjectLegalHold'];
  const replicating = [...writing, 'ReplicateObject', 'ReplicateDelete'];
  const writer = await target.user('writer', writing);
  const source = await target.user('source', replicating);
  const restricted = await target.user('restricted', replicating, ['BypassGovernanceRetention']);
  await source.put(TWO, 'words', { ...retained('GOVERNANCE', 2200), 'x-amz-tagging': 'k=v' });
  const uploadId = await source.begin({});
  const part = await source.send('PUT', `key?partNumber=1&uploadId=${uploadId}`, FROM_SOURCE, 'part');
  const status = { 'x-amz-replication-status': 'REPLICA' };
  const link = presign({ method: 'DELETE', path: '/bkt/key', query: `versionId=${TWO}`, timeMs: Date.now(), ...ROOT });
  const refused = [
    await writer.send('PUT', 'key', status, 'forged'),
    await writer.send('PUT', 'key', SEALED_KEY, randomBytes(132)),
    await writer.send('POST', 'key?uploads', status),
    await writer.send('PUT', `key?partNumber=1&uploadId=${uploadId}`, {}, 'forged'),
    await writer.send('PUT', `key?partNumber=1&uploadId=${uploadId}`, { 'x-amz-copy-source': 'bkt/key' }),
    await writer.send('POST', `key?uploadId=${uploadId}`, {}, onePart(part.headers['etag'])),
    await writer.update(TWO, {}),
    await writer.send('DELETE', `key?versionId=${TWO}`, status),
    await writer.put(ONE, 'trial', { 'x-minio-source-replication-check': 'true' }),
    await restricted.remove(TWO),
    await restricted.update(TWO, { ...retained('GOVERNANCE', 2100), ...changed('retention', 2) }),
    await rawRequest(target.server.port, { method: 'DELETE', target: link, headers: { host: '127.0.0.1', ...status } }),
  ];
  expect(refused.map(({ code }) => code)).toEqual(Array(refused.length).fill('AccessDenied'));
  expect(await writer.head(TWO)).not.toHaveProperty('x-amz-tagging');
  expect(await source.head(TWO)).toHaveProperty('x-amz-tagging', 'k=v');
  expect((await source.remove(TWO)).status).toBe(204);
  expect(await target.versions()).toEqual([]);
});
