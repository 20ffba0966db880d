// @module-tag long
/**
 * Every operation of the S3 table and every admin route, on every path that leads to it, under an explicit Deny. The
 * cases come from the tables. The oracle is the rule itself: a denied request is refused and changes nothing.
 */
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';

import { ADMIN_CALLS, KMS_CALLS } from '../../../src/server/admin/routes.js';
import { operations, type OperationName } from '../../../src/server/s3/operations.js';
import { sealPayload, writeZip } from '../../../src/shared/encoding/index.js';
import { presign, rawRequest, request, type RawResponse } from '../../support/clients/requester.js';
import { Visitor } from '../../support/clients/visitor.js';
import { AccessServer, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { formOf, s3Request, type TableRequest } from '../../support/clients/table-requests.js';

const BUCKET = 'vault';
const OBJECT = `/${BUCKET}/file`;
const ALLOW_ALL = [
  { Effect: 'Allow', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] },
  { Effect: 'Allow', Action: ['admin:*'] },
  { Effect: 'Allow', Action: ['kms:*'] },
];
/** Any credentials may describe themselves. */
const ABOUT_ONESELF = ['accountinfo', 'info-access-key'];
const REPLICA = { 'x-minio-source-replication-request': 'true', 'x-amz-replication-status': 'REPLICA' };

/** A server with one tagged version, and a user who may do everything that is not denied. */
class Scene {
  versionId = '';

  private constructor(
    readonly server: AccessServer,
    readonly user: Keys,
    private readonly browser: Visitor,
  ) {}

  static async open(environment: Record<string, string> = {}): Promise<Scene> {
    const key = `key:${Buffer.alloc(32, 1).toString('base64')}`;
    const server = await AccessServer.start({ MINIO_KMS_SECRET_KEY: key, ...environment });
    const scene = new Scene(server, await server.addUser('alice', ...ALLOW_ALL), new Visitor(server.url));
    await scene.browser.logIn(scene.user.accessKey, scene.user.secretKey);
    await scene.asRoot('PUT', `/${BUCKET}`, { 'x-amz-bucket-object-lock-enabled': 'true' });
    await scene.addVersion();
    return scene;
  }

  async addVersion(): Promise<void> {
    const headers = { 'x-amz-tagging': 'class=secret', 'x-amz-server-side-encryption': 'AES256' };
    this.versionId = (await this.asRoot('PUT', OBJECT, headers, 'content')).headers['x-amz-version-id'] ?? '';
  }

  asRoot(method: string, target: string, headers = {}, body = ''): Promise<RawResponse> {
    return this.signed({ method, target, headers, body }, ROOT);
  }

  signed(sent: TableRequest, keys: Keys = this.user): Promise<RawResponse> {
    return request(this.server.port, { ...sent, ...keys, timeMs: Date.now() });
  }

  presigned({ method, target, headers, body }: TableRequest): Promise<RawResponse> {
    const [path = '', query] = target.split('?');
    const options = { method, path, signedHeaders: headers, ...this.user, timeMs: Date.now() };
    return rawRequest(this.server.port, {
      method,
      target: presign({ ...options, ...(query && { query }) }),
      headers: { host: '127.0.0.1', ...headers, 'content-length': String(Buffer.byteLength(body)) },
      body,
    });
  }

  async console(api: 's3' | 'admin', { method, target, headers, body }: TableRequest): Promise<{ status: number }> {
    const sent = body.length === 0 ? {} : { body: body.toString() };
    const response = await this.browser.call(api + target, { method, headers, ...sent });
    await response.body?.cancel();
    return response;
  }

  async deny(...actions: readonly string[]): Promise<void> {
    const denials = actions.map((Action) => ({
      Effect: 'Deny',
      Action,
      ...(Action.startsWith('s3:') && { Resource: 'arn:aws:s3:::*' }),
    }));
    const response = await this.server.admin('PUT', 'add-canned-policy?name=alice', policyOf(...ALLOW_ALL, ...denials));
    expect(response.status, await response.text()).toBe(200);
  }

  /** What root sees of the buckets, the versions and the protected version. */
  async state(): Promise<string> {
    const version = `versionId=${this.versionId}`;
    const targets = [
      ...['/', `/${BUCKET}?versions`, `/${BUCKET}?uploads`, `${OBJECT}?${version}`],
      ...['tagging', 'retention', 'legal-hold'].map((name) => `${OBJECT}?${name}&${version}`),
    ];
    const responses = await Promise.all(targets.map((target) => this.asRoot('GET', target)));
    return responses.map(({ status, body }) => (status === 200 ? body : status)).join('\n');
  }
}

const s3Actions = (names: readonly string[]): string[] => names.map((name) => `s3:${name}`);

function actionsOf(...names: readonly OperationName[]): string[] {
  const rows = operations.filter(({ operation }) => names.includes(operation));
  return [...new Set(s3Actions(rows.flatMap(({ actions, deferred }) => actions ?? deferred)))];
}

it('the server refuses each S3 operation whose action is denied, however the request is sent', async () => {
  const scene = await Scene.open();
  const before = await scene.state();
  const paths: Record<string, (sent: TableRequest) => Promise<{ status: number }>> = {
    header: (sent) => scene.signed(sent),
    'presigned URL': (sent) => scene.presigned(sent),
    console: (sent) => scene.console('s3', sent),
    'replica headers': (sent) => scene.signed({ ...sent, headers: { ...sent.headers, ...REPLICA } }),
  };
  const faults: string[] = [];
  for (const row of operations) {
    const denials = row.actions?.map((action) => [action]) ?? [row.deferred ?? []];
    for (const denied of denials) {
      await scene.deny(...s3Actions(denied));
      for (const [path, send] of Object.entries(paths)) {
        const { status } = await send(s3Request(row, BUCKET));
        // DeleteObjects reports refusals in its body. An operation that is authorized inside its handler may reject the
        // sample body first, with another status.
        const isRefused = row.actions ? status === 403 : status >= 400 || row.operation === 'DeleteObjects';
        if (!isRefused) faults.push(`${row.operation} by ${path} without ${denied.join()}: ${status}`);
      }
    }
  }
  expect(faults).toEqual([]);
  expect(await scene.state()).toBe(before);

  // The refusals above came from the Deny, not from the way in which the requests were sent.
  await scene.deny();
  for (const row of operations)
    for (const [path, send] of Object.entries(paths))
      if ((await send(s3Request(row, `other-${randomUUID()}`))).status === 403)
        faults.push(`${row.operation} by ${path}`);
  expect(faults).toEqual([]);
});

it('the server refuses each admin call whose action is denied, however it is sent, and every admin call with a presigned URL', async () => {
  const scene = await Scene.open();
  const faults: string[] = [];
  const routes = [
    ...ADMIN_CALLS.map((row) => ({ ...row, family: 'admin', start: '/minio/admin/v3/' })),
    ...KMS_CALLS.map((row) => ({ ...row, family: 'kms', start: '/minio/kms/v1/' })),
  ];
  for (const { method, path, needs, family, start } of routes) {
    const sent = { method, target: start + path, headers: {}, body: '' };
    await scene.deny(...(needs.length === 0 ? ['*'] : needs).map((action) => `${family}:${action}`));
    const responses: { status: number }[] = [await scene.signed(sent)];
    if (family === 'admin') responses.push(await scene.console('admin', { ...sent, target: `/${path}` }));
    const statuses = responses.map(({ status }) => status);
    // A route without actions of its own may refuse the missing parameters first.
    const isRight = statuses.every((status) => (needs.length === 0 ? status >= 400 : status === 403));
    if (!isRight && !ABOUT_ONESELF.includes(path)) faults.push(`${method} ${path}: ${statuses.join()}`);
  }
  await scene.deny();
  for (const { method, path, start } of routes) {
    const { status } = await scene.presigned({ method, target: start + path, headers: {}, body: '' });
    if (status !== 403) faults.push(`${method} ${path} by presigned URL: ${status}`);
  }
  expect(faults).toEqual([]);
});

/** A request that has the effect of other operations. `send` resolves to true if it was carried out. */
interface Equivalent {
  readonly name: string;
  readonly actions: readonly string[];
  readonly send: (scene: Scene) => Promise<boolean>;
}

const succeeds = async (response: Promise<{ status: number }>): Promise<boolean> => (await response).status < 300;

const replicaRequest =
  (method: string, headers: (scene: Scene) => Record<string, string>, { query = '', body = '' } = {}) =>
  (scene: Scene): Promise<boolean> => {
    const target = `${OBJECT}?${query}versionId=${scene.versionId}`;
    return succeeds(scene.signed({ method, target, headers: { ...REPLICA, ...headers(scene) }, body }));
  };

const replicaUpdate = (headers: Record<string, string>): Equivalent['send'] =>
  replicaRequest('PUT', ({ versionId }) => {
    const times = ['tagging', 'retention', 'legalhold'].map((name): [string, string] => [
      `x-minio-source-replication-${name}-timestamp`,
      new Date(Date.now() + 1000).toISOString(),
    ]);
    return { 'x-amz-copy-source': `${OBJECT}?versionId=${versionId}`, ...Object.fromEntries(times), ...headers };
  });

const batchJob =
  (definition: object) =>
  async (scene: Scene): Promise<boolean> => {
    const body = JSON.stringify(definition);
    const started = await scene.signed({ method: 'POST', target: '/minio/admin/v3/start-job', headers: {}, body });
    if (started.status === 403) return false;
    expect(started.status, started.body).toBe(200);
    const { id } = JSON.parse(started.body) as { id: string };
    return vi.waitFor(
      async () => {
        const status = await scene.asRoot('GET', `/minio/admin/v3/status-job?jobId=${id}`);
        const { LastMetric } = JSON.parse(status.body) as { LastMetric: { complete: boolean; failed: boolean } };
        expect(LastMetric.complete || LastMetric.failed).toBe(true);
        return !LastMetric.failed;
      },
      { timeout: 120_000 },
    );
  };

function copyJob(direction: 'push' | 'pull'): Equivalent['send'] {
  return async (scene) => {
    const remote = { type: 's3', endpoint: scene.server.url, credentials: ROOT };
    const local = { type: 'minio', bucket: BUCKET };
    const [source, target] =
      direction === 'push'
        ? [local, { ...remote, bucket: 'elsewhere' }]
        : [
            { ...remote, bucket: 'elsewhere' },
            { ...local, prefix: 'pulled' },
          ];
    return batchJob({ replicate: { apiVersion: 'v1', source, target } })(scene);
  };
}

const REMOVES_VERSION = [...actionsOf('DeleteObject'), 's3:DeleteObjectVersion'];
const newTags = (tags: string): Record<string, string> => ({
  'x-amz-tagging-directive': 'REPLACE',
  'x-amz-tagging': tags,
});

const EQUIVALENTS: readonly Equivalent[] = [
  {
    name: 'form upload',
    actions: actionsOf('PutObject'),
    send: ({ server, user }) => succeeds(rawRequest(server.port, formOf(BUCKET, user))),
  },
  {
    name: 'form upload with a legal hold',
    actions: actionsOf('PutObjectLegalHold'),
    send: ({ server, user }) =>
      succeeds(rawRequest(server.port, formOf(BUCKET, user, { 'x-amz-object-lock-legal-hold': 'OFF' }))),
  },
  {
    name: 'replica with other tags',
    actions: [...actionsOf('CopyObject', 'GetObject', 'PutObjectTagging'), 's3:ReplicateTags', 's3:ReplicateObject'],
    send: replicaUpdate(newTags('class=open')),
  },
  { name: 'replica without tags', actions: actionsOf('DeleteObjectTagging'), send: replicaUpdate(newTags('')) },
  {
    name: 'replica with a legal hold',
    actions: actionsOf('PutObjectLegalHold'),
    send: replicaUpdate({ 'x-amz-object-lock-legal-hold': 'OFF' }),
  },
  {
    name: 'replica in place of a version',
    actions: [...actionsOf('PutObject'), ...REMOVES_VERSION, 's3:ReplicateDelete'],
    send: replicaRequest('PUT', () => ({}), { body: 'junk' }),
  },
  {
    name: 'multipart replica in place of a version',
    actions: REMOVES_VERSION,
    send: replicaRequest('POST', () => ({}), { query: 'uploads&' }),
  },
  {
    name: 'replicated deletion',
    actions: [...REMOVES_VERSION, 's3:ReplicateDelete'],
    send: replicaRequest('DELETE', () => ({})),
  },
  {
    name: 'keyrotate job',
    actions: actionsOf('GetObject', 'CopyObject'),
    send: batchJob({ keyrotate: { apiVersion: 'v1', bucket: BUCKET, encryption: { type: 'sse-s3' } } }),
  },
  { name: 'push job', actions: actionsOf('GetObject', 'GetObjectTagging'), send: copyJob('push') },
  { name: 'pull job', actions: actionsOf('PutObject'), send: copyJob('pull') },
  {
    name: 'expire job',
    actions: [...REMOVES_VERSION, ...actionsOf('ListObjectVersions')],
    send: batchJob({ expire: { apiVersion: 'v1', bucket: BUCKET, rules: [{ type: 'object' }] } }),
  },
];

it('the server refuses forms, replicas and batch jobs that have the effect of a denied operation', async () => {
  const scene = await Scene.open();
  await scene.asRoot('PUT', '/elsewhere');
  const faults: string[] = [];
  for (const { name, actions, send } of EQUIVALENTS) {
    for (const action of [...actions, undefined]) {
      await scene.addVersion();
      await scene.deny(...(action === undefined ? [] : [action]));
      const before = await scene.state();
      const isDone = await send(scene);
      if (action === undefined && !isDone) faults.push(`${name} failed without a Deny`);
      if (action !== undefined && (isDone || (await scene.state()) !== before))
        faults.push(`${name} without ${action}`);
    }
    await scene.addVersion();
    // A batch job that pulls skips objects that it has already copied, so add a new one.
    await scene.asRoot('PUT', `/elsewhere/${randomUUID()}`);
    const denial = { Effect: 'Deny', Principal: '*', Action: actions[0], Resource: `arn:aws:s3:::${BUCKET}/*` };
    expect((await scene.asRoot('PUT', `/${BUCKET}?policy`, {}, JSON.stringify(policyOf(denial)))).status).toBe(204);
    if (await send(scene)) faults.push(`${name} with a Deny in the bucket policy`);
    await scene.asRoot('DELETE', `/${BUCKET}?policy`);
  }
  expect(faults).toEqual([]);
});

it('the server refuses an admin call if a user policy or a bucket policy denies the read or write that the call performs', async () => {
  const scene = await Scene.open();
  const call = async (method: string, path: string, body: string | Buffer = ''): Promise<boolean> => {
    const response = await scene.signed({ method, target: `/minio/admin/v3/${path}`, headers: {}, body });
    const isDenied = response.body.includes('A policy denies');
    expect(isDenied || response.status === 200, response.body).toBe(true);
    return !isDenied;
  };
  const imports = (name: string, content: string) => () =>
    call('PUT', 'import-bucket-metadata', Buffer.from(writeZip([{ name, bytes: Buffer.from(content) }])));
  const tags = '<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>';
  const reading = { Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${BUCKET}/*` };
  const calls: readonly (readonly [action: string, send: () => Promise<boolean>])[] = [
    ['s3:PutBucketPolicy', imports(`${BUCKET}/policy.json`, JSON.stringify(policyOf(reading)))],
    ['s3:PutBucketTagging', imports(`${BUCKET}/tagging.xml`, tags)],
    ['s3:PutBucketP*Block', imports(`${BUCKET}/public-access-block.xml`, '<PublicAccessBlockConfiguration/>')],
    ['s3:CreateBucket', imports('another/tagging.xml', tags)],
    ['admin:SetBucketQuota', imports(`${BUCKET}/quota.json`, '{"quota":1000000,"quotatype":"hard"}')],
    ['s3:GetBucketTagging', () => call('GET', 'export-bucket-metadata')],
    ['s3:ListBucketVersions', () => call('POST', `replication/diff?bucket=${BUCKET}`)],
    ['s3:GetObject', () => call('GET', `inspect-data?file=file%2Fxl.meta&volume=${BUCKET}`)],
  ];
  const faults: string[] = [];
  for (const [action, send] of calls) {
    const isOfAwsOnly = action.includes('*');
    if (!isOfAwsOnly) await scene.deny(action);
    if (!isOfAwsOnly && (await send())) faults.push(`${action} in the user's policy`);
    await scene.deny();
    if (action.startsWith('s3:') && action !== 's3:CreateBucket') {
      const denial = {
        ...reading,
        Effect: 'Deny',
        Action: action,
        Resource: [reading.Resource, `arn:aws:s3:::${BUCKET}`],
      };
      expect((await scene.asRoot('PUT', `/${BUCKET}?policy`, {}, JSON.stringify(policyOf(denial)))).status).toBe(204);
      if (await send()) faults.push(`${action} in the bucket's policy`);
      await scene.asRoot('DELETE', `/${BUCKET}?policy`);
    }
    if (!(await send())) faults.push(`${action} without a Deny`);
  }
  expect(faults).toEqual([]);

  // Only an explicit Deny blocks these calls: an access key with the admin action and no S3 permissions succeeds.
  const key = { accessKey: 'importer', secretKey: 'importer-secret' };
  const policy = policyOf({ Effect: 'Allow', Action: 'admin:ExportBucketMetadata' });
  await scene.server.admin('PUT', 'add-service-account', { ...key, targetUser: 'alice', policy });
  expect(await scene.server.status(key, 'GET', '/minio/admin/v3/export-bucket-metadata')).toBe(200);
});

it("the server refuses a peer site's call if its action is denied to the user who owns the site replication service account", async () => {
  const [scene, peer] = [await Scene.open(), await AccessServer.start()];
  const site = async (name: string, server: AccessServer): Promise<[string, object]> => {
    const { deploymentID } = (await (await server.admin('GET', 'info')).json()) as { deploymentID: string };
    return [deploymentID, { name, endpoint: server.url, deploymentID }];
  };
  const siteKey = { accessKey: 'site-replicator-0', secretKey: 'secret-of-the-sites' };
  const join = {
    svcAcctAccessKey: siteKey.accessKey,
    svcAcctSecretKey: siteKey.secretKey,
    svcAcctParent: scene.user.accessKey,
    peers: Object.fromEntries([await site('a', scene.server), await site('b', peer)]),
  };
  const call = (path: string, body: string | Buffer, keys: Keys = siteKey): Promise<RawResponse> =>
    scene.signed({ method: 'PUT', target: `/minio/admin/v3/site-replication/peer/${path}`, headers: {}, body }, keys);
  const sealed = await sealPayload(scene.user.secretKey, Buffer.from(JSON.stringify(join)));
  expect((await call('join', sealed, scene.user)).status).toBe(200);
  expect((await scene.server.admin('PUT', 'site-replication/promote?force=true')).status).toBe(200);

  const change = (fields: object): [string, object] => ['change', { term: '', change: fields }];
  const setting = (type: string): [string, object] =>
    change({ type: 'bucket-settings', bucket: 'shared', settings: { [type]: '' } });
  const bob = { type: 'identity', path: 'users/bob/identity.json', before: '' };
  const calls: readonly (readonly [actions: readonly string[], path: string, body?: object])[] = [
    [actionsOf('CreateBucket'), 'bucket-ops?bucket=shared&operation=make-with-versioning'],
    [actionsOf('DeleteBucketPolicy'), ...setting('policy-config')],
    [actionsOf('DeleteBucketTagging'), ...setting('tags')],
    [actionsOf('DeleteBucketEncryption'), ...setting('sse-config')],
    [['admin:SetBucketQuota'], ...setting('quota-config')],
    [['admin:CreateUser'], ...change({ ...bob, after: { credentials: { secretKey: 'bob-secret', status: 'on' } } })],
    [
      actionsOf('CreateBucket'),
      ...change({ type: 'create-bucket', bucket: 'shared', objectLock: false, settings: {} }),
    ],
    [
      [...actionsOf('DeleteBucket'), 's3:ForceDeleteBucket'],
      ...change({ type: 'delete-bucket', bucket: 'shared', isForced: true, by: '' }),
    ],
    [[...actionsOf('DeleteBucket'), 's3:ForceDeleteBucket'], 'bucket-ops?bucket=shared&operation=force-delete-bucket'],
  ];
  const faults: string[] = [];
  for (const [actions, path, body] of calls)
    for (const action of [...actions, undefined]) {
      await scene.deny(...(action === undefined ? [] : [action]));
      const { status } = await call(path, body === undefined ? '' : JSON.stringify(body));
      if ((status === 403) !== (action !== undefined)) faults.push(`${path} without ${action}: ${status}`);
    }

  // A peer site's removal of a user is accepted despite a Deny, because a revocation must always arrive.
  await scene.deny('admin:DeleteUser', 'admin:CreateUser');
  expect((await call('change', JSON.stringify(change(bob)[1]))).status).toBe(200);
  const changes = [
    { newPolicy: policyOf(ALLOW_ALL[0] ?? {}) },
    { newSecretKey: 'another-secret' },
    { newStatus: 'off' },
    { newExpiration: new Date(Date.now() + 3_600_000).toISOString() },
  ];
  for (const change of changes) {
    const response = await scene.server.admin('POST', `update-service-account?accessKey=${siteKey.accessKey}`, change);
    if (response.ok) faults.push(`the service account accepted ${Object.keys(change).join()}`);
  }
  expect(faults).toEqual([]);
});

it('the server records the authenticated identity however a request is sent, and the reason for a denial', async () => {
  const records: { accessKey?: string; parentUser?: string; userAgent: string; error?: string }[] = [];
  const receiver = createServer((message, response) => {
    void text(message).then((lines) => {
      for (const line of lines.split('\n')) if (line.includes('userAgent')) records.push(JSON.parse(line) as never);
      response.end();
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void receiver.close());
  const scene = await Scene.open({
    MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
    MINIO_AUDIT_WEBHOOK_ENDPOINT: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`,
  });
  const key = { accessKey: 'of-alice', secretKey: 'of-alice-secret' };
  await scene.server.admin('PUT', 'add-service-account', { ...key, targetUser: 'alice' });
  const get = (name: string, target: string): TableRequest => ({
    method: 'GET',
    target,
    headers: { 'user-agent': name },
    body: '',
  });
  const form = formOf(BUCKET, key);
  const forged = `${OBJECT}?x-amz-credential=${ROOT.accessKey}%2F`;
  await scene.signed(get('header', OBJECT), key);
  await scene.signed(get('admin', '/minio/admin/v3/groups'), key);
  await scene.signed(get('wrong signature', OBJECT), { ...ROOT, secretKey: 'guessed' });
  await scene.presigned(get('presigned', forged));
  await scene.console('admin', get('console', '/groups'));
  await rawRequest(scene.server.port, { ...form, headers: { ...form.headers, 'user-agent': 'form' } });
  await rawRequest(scene.server.port, { ...get('', forged), headers: { host: 'x', 'user-agent': 'anonymous' } });

  const expected = {
    header: ['of-alice', 'alice'],
    admin: ['of-alice', 'alice'],
    'wrong signature': [undefined, undefined],
    presigned: ['alice', undefined],
    console: [expect.stringMatching(/^\w{20}$/), 'alice'],
    form: ['of-alice', 'alice'],
    anonymous: [undefined, undefined],
  };
  const own = (): typeof records => records.filter(({ userAgent }) => userAgent in expected);
  await vi.waitFor(() => expect(own()).toHaveLength(Object.keys(expected).length), { timeout: 120_000 });
  expect(Object.fromEntries(own().map((one) => [one.userAgent, [one.accessKey, one.parentUser]]))).toEqual(expected);

  await scene.deny('s3:GetObject', 's3:DeleteObject', 'admin:ListGroups');
  const deletion = s3Request(
    operations.find(({ operation }) => operation === 'DeleteObjects')!,
    BUCKET,
  );
  const denied = [
    get('denied', OBJECT),
    get('denied', '/minio/admin/v3/groups'),
    { ...deletion, headers: { ...deletion.headers, 'user-agent': 'denied' } },
  ];
  for (const sent of denied) expect((await scene.signed(sent)).body).not.toContain('Statement');
  const reasons = (): unknown[] => records.flatMap(({ userAgent, error }) => (userAgent === 'denied' ? error : []));
  await vi.waitFor(() => expect(reasons()).toHaveLength(3), { timeout: 120_000 });
  expect(reasons().sort()).toEqual([
    'Access Denied. admin:ListGroups is denied by Statement[5] of the policy "alice".',
    'Access Denied. s3:GetObject on vault/file is denied by Statement[3] of the policy "alice".',
    'Access was denied for 1 of 1 keys. s3:DeleteObject on vault/file is denied by Statement[4] of the policy "alice".',
  ]);
});
