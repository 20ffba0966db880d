// @module-tag long
import {
  CreateBucketCommand,
  DeleteObjectsCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  PutObjectLegalHoldCommand,
} from '@aws-sdk/client-s3';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { Requester } from '../../../src/server/iam/index.js';
import { CONDITION_KEYS, keyName } from '../../../src/shared/policy/condition-keys.js';
import { Access } from '../../../src/server/s3/access/access.js';
import { AuthorizationContext } from '../../../src/server/s3/access/context.js';
import { parseTarget } from '../../../src/server/s3/request/query.js';
import type { RawRequest } from '../../../src/server/s3/request/request.js';
import { originOfKey } from '../../../src/shared/policy/index.js';
import { AccessServer, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { request as send } from '../../support/clients/requester.js';

const allow = (Action: string | string[], Condition?: object): object => ({
  Effect: 'Allow',
  Action,
  Resource: 'arn:aws:s3:::*',
  ...(Condition && { Condition }),
});

function valuesOf(name: string, url: string, headers: Record<string, string>): unknown {
  const who = { user: 'ada', groups: [], claims: {} } as unknown as Requester;
  const message = { headers, socket: { remoteAddress: '203.0.113.9' } };
  const request = { method: 'GET', message, target: parseTarget(url) } as unknown as RawRequest;
  let values: unknown;
  new AuthorizationContext(request, who, { now: () => 0 }, 'GetObject').evaluate('s3:GetObject', (facts) => {
    values ??= facts(name);
    return { decision: 'open' };
  });
  return values;
}

it('a client cannot set a condition key through a query parameter, and through a header only the keys that describe the request', () => {
  for (const key of CONDITION_KEYS) {
    const names = [keyName(key), `${keyName(key)}/team`];
    const query = [key, ...names].map((name) => `${encodeURIComponent(name)}=forged`).join('&');
    const headers = Object.fromEntries(
      names.flatMap((name) => [name, `x-amz-${name}`]).map((name) => [name.toLowerCase(), 'forged']),
    );
    const sent = originOfKey(keyName(key)) === 'request' ? {} : { ...headers, 'x-amz-tagging': 'team=forged' };
    for (const name of names) expect(valuesOf(name, `/b/k?${query}`, sent), key).toEqual(valuesOf(name, '/b/k', {}));
  }
});

it.each([
  ['/b', {}, 'POST', 'AWS4-HMAC-SHA256'],
  ['/b', { awsaccesskeyid: 'ada' }, 'POST', 'AWS'],
  ['/b/k?X-Amz-Credential=ada&AWSAccessKeyId=ada', {}, 'REST-QUERY-STRING', 'AWS4-HMAC-SHA256'],
  ['/b/k?AWSAccessKeyId=ada&X-Amz-Signature=1', {}, 'REST-QUERY-STRING', 'AWS'],
  ['/b/k', { authorization: 'AWS4-HMAC-SHA256' }, 'REST-HEADER', 'AWS4-HMAC-SHA256'],
])(
  's3:authType and s3:signatureversion reflect how a request is signed: %s with the headers %j',
  (url, headers, authType, version) => {
    expect([valuesOf('authType', url, headers), valuesOf('signatureversion', url, headers)]).toEqual([
      [authType],
      [version],
    ]);
  },
);

describe('conditions on objects', () => {
  it('with s3:ExistingObjectTag use the stored tags of the version that is read, and never allow a deletion', async () => {
    const server = await AccessServer.start();
    const [root, Bucket] = [server.s3(), 'files'];
    await root.send(new CreateBucketCommand({ Bucket }));
    await root.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
    const put = async (Key: string, Tagging: string): Promise<string> =>
      (await root.send(new PutObjectCommand({ Bucket, Key, Body: 'x', Tagging }))).VersionId ?? '';
    const [secret, open] = [await put('opened', 'team=a'), await put('opened', 'public=yes')];
    const formerlyOpen = await put('closed', 'public=yes');
    await put('closed', 'team=a');
    const ada = await server.addUser(
      'ada',
      allow('s3:*', { StringEquals: { 's3:ExistingObjectTag/public': 'yes' } }),
      allow('s3:PutObject'),
    );
    const copy = (source: string, query = ''): Promise<number> =>
      server.status(ada, 'PUT', `/files/copy${query}`, { headers: { 'x-amz-copy-source': `/files/${source}` } });

    expect(await server.status(ada, 'GET', '/files/opened')).toBe(200);
    expect(await server.status(ada, 'GET', '/files/closed', { headers: { 'x-amz-tagging': 'public=yes' } })).toBe(403);
    expect(await copy(`opened?versionId=${open}`)).toBe(200);
    expect(await copy(`opened?versionId=${secret}`)).toBe(403);
    expect(await copy('closed', `?versionId=${formerlyOpen}`)).toBe(403);
    const Objects = [secret, open].map((VersionId) => ({ Key: 'opened', VersionId }));
    const { Errors } = await server.s3(ada).send(new DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
    expect(Errors).toMatchObject([secret, open].map((VersionId) => ({ VersionId, Code: 'AccessDenied' })));
  });

  it('apply to an object that replaced the authorized one during the request', async () => {
    const server = await AccessServer.start();
    await server.s3().send(new CreateBucketCommand({ Bucket: 'files' }));
    const put = (Tagging: string): Promise<unknown> =>
      server.s3().send(new PutObjectCommand({ Bucket: 'files', Key: 'a', Body: 'x', Tagging }));
    const ada = await server.addUser('ada', allow('s3:*', { StringEquals: { 's3:ExistingObjectTag/public': 'yes' } }));
    let replacement = '';
    const { value: permissionOf } = Object.getOwnPropertyDescriptor(Access.prototype, 'of') as { value: Access['of'] };
    const spy = vi.spyOn(Access.prototype, 'of').mockImplementation(function (this: Access, request, operation, who) {
      const permission = permissionOf.call(this, request, operation, who);
      const require: typeof permission.require = async (...args) => {
        await put('public=yes');
        return permission.require(...args).finally(() => put(replacement));
      };
      return who?.isOwner === true ? permission : { ...permission, require };
    });
    onTestFinished(() => spy.mockRestore());
    const headers = { 'x-amz-object-attributes': 'ETag' };
    const body = '<Tagging><TagSet><Tag><Key>public</Key><Value>yes</Value></Tag></TagSet></Tagging>';
    for (const [method, query] of [
      ['GET', ''],
      ['GET', 'tagging='],
      ['GET', 'attributes='],
      ['PUT', 'tagging='],
      ['DELETE', 'tagging='],
    ] as const) {
      const status = (): Promise<number> =>
        server.status(ada, method, `/files/a?${query}`, method === 'PUT' ? { body } : { headers });
      replacement = 'public=yes';
      expect(await status(), `${method} ${query}`).toBeLessThan(300);
      replacement = 'team=a';
      expect(await status(), `${method} ${query}`).toBe(403);
    }
  });

  it('ignore headers and parameters that the operation ignores', async () => {
    const server = await AccessServer.start();
    await server.s3().send(new CreateBucketCommand({ Bucket: 'files', ObjectLockEnabledForBucket: true }));
    await server.status(ROOT, 'PUT', '/files/a', { body: 'x' });
    const ada = await server.addUser(
      'ada',
      allow('s3:*', { StringEquals: { 's3:prefix': 'ada/' } }),
      allow(['s3:PutObject', 's3:PutObjectTagging'], { StringEquals: { 's3:RequestObjectTag/owner': 'ada' } }),
      allow('s3:PutObjectLegalHold', { StringEquals: { 's3:object-lock-legal-hold': 'ON' } }),
      allow('s3:CreateBucket', { StringEquals: { 's3:LocationConstraint': 'eu-west-1' } }),
    );
    const headers = { 'x-amz-tagging': 'owner=ada' };
    expect(await server.status(ada, 'GET', '/files?prefix=ada%2F')).toBe(200);
    expect(await server.status(ada, 'GET', '/files/a?prefix=ada%2F')).toBe(403);
    expect(await server.status(ada, 'PUT', '/files/b', { headers, body: 'x' })).toBe(200);
    const body = '<Tagging><TagSet></TagSet></Tagging>';
    expect(await server.status(ada, 'PUT', '/files/a?tagging=', { headers, body })).toBe(403);
    const hold = (Status: 'ON' | 'OFF'): Promise<unknown> =>
      server.s3(ada).send(new PutObjectLegalHoldCommand({ Bucket: 'files', Key: 'a', LegalHold: { Status } }));
    await hold('ON');
    await expect(hold('OFF')).rejects.toMatchObject({ name: 'AccessDenied' });
    expect(await server.status(ada, 'PUT', '/other?LocationConstraint=eu-west-1')).toBe(403);
    const CreateBucketConfiguration = { LocationConstraint: 'eu-west-1' } as const;
    await server.s3(ada).send(new CreateBucketCommand({ Bucket: 'other', CreateBucketConfiguration }));
  });
});

describe('aws:SourceIp', () => {
  it('in a policy causes a warning when the policy is stored and at startup, unless MTS_TRUSTED_PROXIES is set', async () => {
    const server = await AccessServer.start();
    const warnings = (): string[] => server.logged.filter((line) => line.includes('MTS_TRUSTED_PROXIES'));
    const statement = allow('s3:GetObject', { IpAddress: { 'aws:SourceIp': '192.0.2.0/24' } });
    await server.addUser('bob', allow('s3:GetObject'));
    await server.addUser('ada', statement);
    await server.status(ROOT, 'PUT', '/files');
    const body = JSON.stringify(policyOf({ ...statement, Principal: '*', Resource: 'arn:aws:s3:::files/*' }));
    await server.status(ROOT, 'PUT', '/files?policy=', { body });
    const expected = [expect.stringContaining('policy "ada"'), expect.stringContaining('bucket "files"')];
    expect(warnings()).toEqual(expect.arrayContaining(expected));
    await server.restart();
    await expect.poll(warnings).toEqual(expect.arrayContaining(expected));
    expect(warnings()).toHaveLength(2);
    await server.restart({ MTS_TRUSTED_PROXIES: 'none' });
    expect(warnings()).toEqual([]);
  });
});

it('the server refuses to start with an invalid list of trusted proxies', async () => {
  await expect(AccessServer.start({ MTS_TRUSTED_PROXIES: 'nginx' })).rejects.toThrow('MTS_TRUSTED_PROXIES is invalid');
});

it('the server applies a condition on the copy source to every spelling of the object', async () => {
  const server = await AccessServer.start();
  for (const target of ['/bkt', '/bkt/private', '/bkt/public']) await server.status(ROOT, 'PUT', target, { body: '' });
  const operators = ['StringEquals', 'ForAllValues:StringLike'];
  for (const [index, operator] of operators.entries()) {
    const deny = {
      ...allow('s3:PutObject', { [operator]: { 's3:x-amz-copy-source': 'bkt/private' } }),
      Effect: 'Deny',
    };
    const user = await server.addUser(`copier${index}`, allow('s3:*'), deny);
    const copy = (source: string): Promise<number> =>
      server.status(user, 'PUT', '/bkt/copy', { headers: { 'x-amz-copy-source': source }, body: '' });
    for (const source of [
      'bkt/private',
      '/bkt/private',
      'bkt/%70rivate',
      'bkt%2Fprivate',
      'bkt/private?versionId=null',
    ])
      expect(await copy(source), source).toBe(403);
    expect(await copy('/bkt/public')).toBe(200);
  }
});

it('a copy source or a legal hold that is given in the query needs the same permission as in a header', async () => {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/files', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  await server.status(ROOT, 'PUT', '/files/secret', { body: 'x' });
  const writer = await server.addUser('writer', allow('s3:PutObject'));
  const put = (query: string): Promise<number> => server.status(writer, 'PUT', `/files/a${query}`, { body: '' });
  expect(await put('')).toBe(200);
  expect(await put('?x-amz-copy-source=files%2Fsecret')).toBe(403);
  expect(await put('?x-amz-object-lock-legal-hold=ON')).toBe(403);
});

it('the server lists metadata and tags only of the objects for which the user may get them', async () => {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/files');
  for (const key of ['closed', 'denied', 'open', 'private']) {
    const level = key === 'closed' ? 'closed' : 'open';
    const headers = { 'x-amz-meta-a': `meta-${key}`, 'x-amz-tagging': `level=${level}&a=tag-${key}` };
    await server.status(ROOT, 'PUT', `/files/${key}`, { headers, body: 'x' });
  }
  const lister = await server.addUser('lister', allow('s3:ListBucket'));
  const reader = await server.addUser(
    'reader',
    allow('s3:ListBucket'),
    allow(['s3:GetObject', 's3:GetObjectTagging'], { StringEquals: { 's3:ExistingObjectTag/level': 'open' } }),
    { Effect: 'Deny', Action: 's3:GetObject', Resource: 'arn:aws:s3:::files/denied' },
    { Effect: 'Deny', Action: 's3:GetObjectTagging', Resource: 'arn:aws:s3:::files/private' },
  );
  const shown = async (keys: Keys, query: string): Promise<string[]> => {
    const target = `/files?metadata=true${query}`;
    const { status, body } = await send(server.port, { method: 'GET', target, ...keys, timeMs: Date.now() });
    expect([status, body.includes('denied</Key>')]).toEqual([200, true]);
    return body.match(/(?:meta|tag)-\w+(?=<|&)/g)?.filter((text) => text !== 'meta-a') ?? [];
  };
  for (const query of ['', '&list-type=2', '&versions']) {
    expect(await shown(lister, query)).toEqual([]);
    expect(await shown(reader, query)).toEqual(['tag-denied', 'meta-open', 'tag-open', 'meta-private']);
    expect(await shown(ROOT, query)).toHaveLength(8);
  }
  expect(await shown(reader, '&prefix=%2Fdenied')).toEqual(['tag-denied']);
});

it('authorizes a part with the condition keys of its multipart upload, whether they came from headers or from bucket defaults', async () => {
  const server = await AccessServer.start({ MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}` });
  await server.status(ROOT, 'PUT', '/files', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  const defaults = {
    encryption:
      'ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration',
    'object-lock':
      'ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration',
  };
  for (const [name, body] of Object.entries(defaults))
    expect(await server.status(ROOT, 'PUT', `/files?${name}`, { body: `<${body}>` })).toBe(200);
  const SSE = 'x-amz-server-side-encryption';
  const KEY_ID = `${SSE}-aws-kms-key-id`;
  const until = { 'x-amz-object-lock-retain-until-date': '2200-01-01T00:00:00Z' };
  const cases: readonly (readonly [condition: object, headers: Record<string, string>])[] = [
    [{ StringEquals: { [`s3:${KEY_ID}`]: 'main' } }, { [SSE]: 'aws:kms', [KEY_ID]: 'main' }],
    [{ StringEquals: { [`s3:${KEY_ID}`]: 'arn:aws:kms:main' } }, { [SSE]: 'aws:kms', [KEY_ID]: 'arn:aws:kms:main' }],
    [{ Null: { [`s3:${SSE}`]: true, 's3:object-lock-mode': true } }, {}],
    [{ StringEquals: { 's3:x-amz-storage-class': 'STANDARD' } }, { 'x-amz-storage-class': 'STANDARD' }],
    [{ StringEquals: { 's3:object-lock-mode': 'COMPLIANCE' } }, { 'x-amz-object-lock-mode': 'COMPLIANCE', ...until }],
  ];
  const ada = await server.addUser('ada', allow('s3:GetObject'));
  const call = (keys: Keys, method: string, query: string, more: object = {}) =>
    send(server.port, { method, target: `/files/large?${query}`, body: '', ...more, ...keys, timeMs: Date.now() });
  const create = async (keys: Keys, headers: object): Promise<string> =>
    `uploadId=${/<UploadId>(.*)<\/UploadId>/.exec((await call(keys, 'POST', 'uploads', { headers })).body)?.[1]}`;
  for (const [condition, headers] of cases) {
    await server.admin(
      'PUT',
      'add-canned-policy?name=ada',
      policyOf(allow('s3:PutObject', condition), allow('s3:PutObjectRetention')),
    );
    const id = await create(ada, headers);
    const part = await call(ada, 'PUT', `partNumber=1&${id}`);
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${part.headers['etag']}</ETag></Part></CompleteMultipartUpload>`;
    // The second completion is the retry after a lost response.
    const later = [
      await call(ada, 'POST', id, { body }),
      await call(ada, 'POST', id, { body }),
      await call(ada, 'PUT', 'partNumber=1&uploadId=gone'),
    ];
    expect(
      [part, ...later].map(({ status }) => status),
      JSON.stringify(condition),
    ).toEqual([200, 200, 200, 404]);
  }
  await server.admin('PUT', 'add-canned-policy?name=ada', policyOf(allow('s3:PutObject', cases[0]![0])));
  expect((await call(ada, 'PUT', `partNumber=1&${await create(ROOT, {})}`, { headers: cases[0]![1] })).status).toBe(
    403,
  );
});

it.each([
  { NumericLessThan: { 's3:object-lock-remaining-retention-days': 30 } },
  { NumericGreaterThan: { 's3:object-lock-remaining-retention-days': 100_000 } },
  { DateLessThan: { 's3:object-lock-retain-until-date': '2100-01-01T00:00:00Z' } },
])('a Deny with a condition on the retention period also denies removing the retention: %j', async (Condition) => {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/files', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  await server.status(ROOT, 'PUT', '/files/a', { body: 'x' });
  const ada = await server.addUser('ada', allow('s3:*'), {
    ...allow('s3:PutObjectRetention', Condition),
    Effect: 'Deny',
  });
  const retain = (period: string): Promise<number> =>
    server.status(ada, 'PUT', '/files/a?retention', {
      headers: { 'x-amz-bypass-governance-retention': 'true' },
      body: `<Retention>${period}</Retention>`,
    });
  expect(await retain('<Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate>')).toBe(200);
  expect(await retain('')).toBe(403);
});

it.each([
  [{}, 'generated'],
  [{ username: 'olga' }, 'olga'],
  [{ username: ['olga'] }, 'generated'],
  [{ ldapUsername: 'anna' }, 'anna'],
])(
  'aws:username is the username or ldapUsername claim if that is a string, and otherwise the account name: %j',
  (claims, name) => {
    const who = { user: 'generated', groups: [], claims } as unknown as Requester;
    const request = { message: { headers: {} }, target: parseTarget('/') } as RawRequest;
    expect(new AuthorizationContext(request, who, { now: () => 0 }).commonValues('username')).toEqual([name]);
  },
);
