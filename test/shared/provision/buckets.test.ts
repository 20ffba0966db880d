/** The plans for buckets, against an HTTP server that stores their settings and presents itself as mts or MinIO. */
import { describe, expect, it } from 'vitest';
import { applyPlan, connect, makePlan, type Plan } from '../../../src/shared/provision/index.js';
import { withServer, type Reply } from '../../support/doubles/fake-server.js';
import { fileOf, policyOf, statement } from './file-of.js';

interface Scene {
  /** The settings that the bucket has. Without them, it does not exist. */
  readonly before?: object;
  /** A lifecycle configuration that an older server has stored. */
  readonly lifecycleXml?: string;
  readonly isEmpty?: boolean;
  /** The release of MinIO. Without it, the server is mts. */
  readonly minio?: string;
  /** Requests that fail: maps the beginning of a request to the status and error code of its response. */
  readonly failures?: Readonly<Record<string, readonly [number, string]>>;
}

const HOOK = 'arn:minio:sqs::hook:webhook';

/** Applies the settings of one bucket. Returns the plan, and the requests that changed something. */
async function apply(settings: object, { before, lifecycleXml, isEmpty, minio, failures = {} }: Scene = {}) {
  const stored = new Map<string, Buffer>();
  const writes: string[] = [];
  let isPrepared = false;
  const reply: Reply = ({ method, url, headers, body }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://server');
    const call = /^\/minio\/\w+\/v\d\/(?:[gs]et-bucket-)?(.*)/.exec(pathname)?.[1];
    const resource = call ?? (searchParams.has('versions') ? 'versions' : ([...searchParams.keys()][0] ?? 'bucket'));
    const send = (status: number, text: string | Buffer = ''): void =>
      void response.writeHead(status, { server: minio && isPrepared ? 'MinIO' : 'mts' }).end(text);
    const fail = (status: number, code: string): void =>
      send(
        status,
        call
          ? JSON.stringify({ Code: code, Message: code })
          : `<Error><Code>${code}</Code><Message>${code}</Message></Error>`,
      );
    const failure = isPrepared ? failures[`${method} ${resource}`] : undefined;
    if (failure?.[1] === 'BucketAlreadyOwnedByYou') stored.set('bucket', body);
    if (failure !== undefined) return fail(...failure);
    if (method === 'PUT' || method === 'DELETE') {
      writes.push(`${method} ${resource}${headers['x-amz-bucket-object-lock-enabled'] === 'true' ? ' with lock' : ''}`);
      if (method === 'PUT') stored.set(resource, body);
      else stored.delete(resource);
      return send(200);
    }
    const version =
      '<Version><Key>key</Key><VersionId>null</VersionId><LastModified>2020-01-01T00:00:00Z</LastModified><Size>1</Size></Version>';
    const fixed: Record<string, string> = {
      location: '<LocationConstraint/>',
      versioning: '<VersioningConfiguration/>',
      versions: `<ListVersionsResult><IsTruncated>false</IsTruncated>${isEmpty || !isPrepared ? '' : version}</ListVersionsResult>`,
      quota: '{}',
      tier: '[{"Name": "WARM"}, {"Name": "COLD"}]',
      'key/status': searchParams.get('key-id') === 'lost' ? '{"encryption-error": "no such key"}' : '{}',
      info: JSON.stringify({
        sqsARN: ['arn:minio:sqs:eu-west-1:hook:webhook'],
        servers: [minio && isPrepared ? { version: `${minio}T00:00:00Z` } : { mts: { version: '1.0.0' } }],
      }),
    };
    const text = stored.get(resource) ?? fixed[resource];
    return text !== undefined ? send(200, text) : call ? fail(403, 'AccessDenied') : fail(404, 'NotFound');
  };
  let plan!: Plan;
  await withServer(
    [reply],
    async (s3) => {
      const run = async (declared: object): Promise<Plan> => {
        const [target, file] = [await connect(s3), await fileOf({ buckets: [{ name: 'logs', ...declared }] })];
        const made = await makePlan(target, file);
        await applyPlan(target, file, made, () => undefined);
        return made;
      };
      if (before !== undefined) await run(before);
      if (lifecycleXml !== undefined) stored.set('lifecycle', Buffer.from(lifecycleXml));
      [isPrepared, writes.length] = [true, 0];
      plan = await run(settings);
    },
    {},
    { attempts: 1 },
  );
  return { ...plan, writes, stored };
}

const VERSIONED = { versioning: { Status: 'Enabled' } };
const SUSPENDED = { versioning: { Status: 'Suspended' } };
const excluding = (...prefixes: string[]): object => ({
  versioning: { Status: 'Enabled', ExcludedPrefixes: prefixes.map((Prefix) => ({ Prefix })) },
});
const lock = (period?: object): object => ({
  objectLock: { ObjectLockEnabled: 'Enabled', Rule: period && { DefaultRetention: { Mode: 'GOVERNANCE', ...period } } },
});
const rules = (...all: object[]): object => ({
  lifecycle: { Rules: all.map((rule) => ({ Status: 'Enabled', ...rule })) },
});
const days = (Days: number, more: object = {}): object => ({ Expiration: { Days }, ...more });
const encryption = (KMSMasterKeyID: string): object => ({
  encryption: { Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'aws:kms', KMSMasterKeyID } }] },
});
const notifying = (more: object = {}): object => ({
  notifications: { QueueConfigurations: [{ QueueArn: HOOK, Events: ['s3:ObjectCreated:*'], ...more }] },
});
const origins = (...names: string[]): object => ({
  cors: { CORSRules: names.map((name) => ({ AllowedOrigins: [`https://${name}`], AllowedMethods: ['GET'] })) },
});
const WEBSITE = { website: { IndexDocument: { Suffix: 'index.html' } } };
const policy = (Effect: 'Allow' | 'Deny', action: string, more: object = {}): object => ({
  policy: policyOf(
    statement(Effect, action, {
      Principal: { AWS: ['*'] },
      Resource: ['arn:aws:s3:::logs', 'arn:aws:s3:::logs/*'],
      ...more,
    }),
  ),
});
const ABORT = { AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 } };
const [OLD_MINIO, MINIO] = [{ minio: '2023-08-01' }, { minio: '2025-10-15' }];

describe('a bucket setting in a provisioning file', () => {
  it.each<[object, string, string?]>([
    [{ versioning: { Status: 'Enabled', ExcludedPrefixes: [{ Prefix: 'tmp/' }], ExcludeFolders: true } }, 'versioning'],
    [encryption('key'), 'encryption', 'DELETE'],
    [{ quota: { size: 1024 } }, 'quota', 'PUT'],
    [{ tags: { team: 'a' } }, 'tagging', 'DELETE'],
    [origins('a'), 'cors', 'DELETE'],
    [
      {
        cors: {
          CORSRules: [
            {
              ID: 'a',
              AllowedOrigins: ['*'],
              AllowedMethods: ['GET'],
              AllowedHeaders: ['a'],
              ExposeHeaders: ['b'],
              MaxAgeSeconds: 1,
            },
          ],
        },
      },
      'cors',
    ],
    [notifying(), 'notification', 'PUT'],
    [notifying({ Id: 'a', Filter: { Key: { FilterRules: [{ Name: 'suffix', Value: '.jpg' }] } } }), 'notification'],
    [WEBSITE, 'website', 'DELETE'],
    [
      rules({ ID: 'a', Filter: { Prefix: 'a/' }, Expiration: { Days: 1, ExpiredObjectAllVersions: true } }),
      'lifecycle',
      'DELETE',
    ],
    [rules({ Filter: { Prefix: 'a/' }, Transition: { Days: 1, StorageClass: 'COLD' }, ...ABORT }), 'lifecycle'],
    [policy('Allow', 's3:GetObject'), 'policy', 'DELETE'],
  ])(
    'such as %j appears in the plan as declared, is written with one request, and is removed if the file sets it to {}',
    async (settings, resource, removal) => {
      const [[field, after]] = Object.entries(settings) as [[string, unknown]];
      const { changes, writes, warnings } = await apply(settings, { before: {} });
      expect(changes).toMatchObject([{ action: 'update', fields: [{ field, before: undefined }] }]);
      if (field === 'lifecycle') expect(changes[0]!.fields[0]!.after).toMatchObject(after as object);
      else expect(changes[0]!.fields[0]!.after).toEqual(after);
      expect([writes, warnings]).toEqual([[`PUT ${resource}`], []]);
      if (removal !== undefined)
        expect((await apply({ [field]: {} }, { before: settings })).writes).toEqual([`${removal} ${resource}`]);
    },
  );

  it.each<[string, object, object, string[]]>([
    ['omitted settings', { ...VERSIONED, tags: { a: 'b' } }, {}, []],
    ['an ID that the server gave a lifecycle rule', rules(days(1, { ID: 'made-up' })), rules(days(1)), []],
    ['an ID that the server gave a notification', notifying({ Id: 'made-up' }), notifying(), []],
    ['the old form of a prefix', rules(days(1, { Prefix: 'a/' })), rules(days(1, { Filter: { Prefix: 'a/' } })), []],
    ['an empty prefix', rules(days(1, { Filter: { Prefix: '' } })), rules(days(1)), []],
    [
      'a default that is spelled out',
      rules({ Expiration: { Days: 1, ExpiredObjectAllVersions: false } }),
      rules(days(1)),
      [],
    ],
    ['another ID', rules(days(1, { ID: 'a' })), rules(days(1, { ID: 'b' })), ['PUT lifecycle']],
    ['the order of CORS rules', origins('a', 'b'), origins('b', 'a'), ['PUT cors']],
    ['the unit of a retention', lock({ Days: 1 }), lock({ Years: 1 }), ['PUT object-lock']],
    [
      'versioning, which comes before new rules',
      {},
      { ...rules(days(1)), ...VERSIONED },
      ['PUT versioning', 'PUT lifecycle'],
    ],
    [
      'versioning, which ends after old rules',
      { ...rules(days(1)), ...VERSIONED },
      { lifecycle: {}, ...SUSPENDED },
      ['DELETE lifecycle', 'PUT versioning'],
    ],
  ])(
    'is written only if it differs from the stored one, and in a safe order: %s',
    async (_, before, settings, writes) => {
      expect((await apply(settings, { before })).writes).toEqual(writes);
    },
  );

  it('with a rate or request quota is not written, and causes a warning', async () => {
    for (const quota of [{ rate: 1 }, { requests: 1 }])
      expect(await apply({ quota }, { before: {} })).toMatchObject({
        writes: [],
        warnings: [expect.stringContaining('quota.rate')],
      });
  });

  it('is written to MinIO without AbortIncompleteMultipartUpload, which MinIO does not store, and causes a warning', async () => {
    const { stored, warnings } = await apply(
      rules(days(1, { ID: 'a', ...ABORT }), { ID: 'b', ...ABORT }, days(2, { ID: 'c' })),
      MINIO,
    );
    expect(warnings).toEqual([expect.stringContaining('MinIO does not store it')]);
    expect(String(stored.get('lifecycle')).match(/<ID>\w|Abort/g)).toEqual(['<ID>a', '<ID>c']);
    expect((await apply(rules(ABORT), MINIO)).writes).toEqual(['PUT bucket']);
  });
});

describe('a new bucket', () => {
  it('is created with object lock only if the file asks for it', async () => {
    expect((await apply({})).writes).toEqual(['PUT bucket']);
    expect(await apply({ ...lock(), ...rules(days(1)) }, MINIO)).toMatchObject({
      changes: [{ action: 'create', confirmation: undefined }],
      writes: ['PUT bucket with lock', 'PUT versioning', 'PUT object-lock', 'PUT lifecycle'],
    });
  });

  it('is refused if its name breaks the current naming rules, as Old_Name does', async () => {
    await expect(apply({ name: 'Old_Name' })).rejects.toThrow('buckets[0].name');
  });

  it("that another client creates at the same time gets the file's lifecycle rules only if it is still empty", async () => {
    const failures = { 'PUT bucket': [409, 'BucketAlreadyOwnedByYou'] } as const;
    expect((await apply(rules(days(1)), { failures, isEmpty: true })).writes).toEqual(['PUT lifecycle']);
    await expect(apply(rules(days(1)), { failures })).rejects.toThrow('failed: BucketAlreadyOwnedByYou');
  });

  it.each<[string, number, string]>([
    ['HEAD bucket', 403, 'Looking up bucket logs failed'],
    ['PUT bucket', 403, 'Changing bucket logs failed'],
    ['GET info', 500, 'Refused'],
  ])('makes the run fail if a request that it needs is refused: %s with %i', async (request, status, message) => {
    await expect(apply(notifying(), { isEmpty: true, failures: { [request]: [status, 'Refused'] } })).rejects.toThrow(
      message,
    );
  });
});

describe('a change of bucket settings', () => {
  const [EXPIRES, PERMANENTLY, LOCKS] = ['can expire', 'permanently', 'cannot be undone'];
  const noncurrent = (NoncurrentVersionExpiration: object, Prefix = ''): object => ({
    NoncurrentVersionExpiration,
    Filter: { Prefix },
  });
  const date = (year: number): object => ({ Expiration: { Date: `${year}-01-01T00:00:00Z` } });
  const tagged = (Value: string): object => days(1, { Filter: { Tag: { Key: 'a', Value } } });

  it.each<[string, object, object, string?]>([
    ['an earlier date', rules(date(2031)), rules(date(2030)), EXPIRES],
    ['a later date', rules(date(2030)), rules(date(2031))],
    ['a date instead of days', rules(days(1)), rules(date(2030)), EXPIRES],
    ['another tag', rules(tagged('b')), rules(tagged('c')), EXPIRES],
    ['one of two rules, and a longer time', rules(days(1), tagged('b')), rules(days(2))],
    ['a second rule', rules(days(5)), rules(days(5), tagged('b')), EXPIRES],
    [
      'fewer noncurrent days',
      rules(noncurrent({ NoncurrentDays: 2 })),
      rules(noncurrent({ NoncurrentDays: 1 })),
      EXPIRES,
    ],
    ['more noncurrent days', rules(noncurrent({ NoncurrentDays: 1 })), rules(noncurrent({ NoncurrentDays: 2 }))],
    [
      'one of two rules for noncurrent days',
      rules(noncurrent({ NoncurrentDays: 1 }), noncurrent({ NoncurrentDays: 2 })),
      rules(noncurrent({ NoncurrentDays: 1 })),
    ],
    [
      'the end of a rule that keeps more versions below a prefix',
      rules(noncurrent({ NewerNoncurrentVersions: 5 }, 'a/b'), noncurrent({ NewerNoncurrentVersions: 1 }, 'a/')),
      rules(noncurrent({ NewerNoncurrentVersions: 1 }, 'a/')),
      EXPIRES,
    ],
    [
      'the end of such a rule for other keys',
      rules(noncurrent({ NewerNoncurrentVersions: 5 }, 'b/'), noncurrent({ NewerNoncurrentVersions: 1 }, 'a/')),
      rules(noncurrent({ NewerNoncurrentVersions: 1 }, 'a/')),
    ],
    ['the expiration of deleted keys', {}, rules({ DelMarkerExpiration: { Days: 1 } }), EXPIRES],
    ['a transition', {}, rules({ Transition: { Days: 1, StorageClass: 'COLD' } })],
    ['suspended versioning without rules', VERSIONED, SUSPENDED],
    ['suspended versioning that was never enabled', rules(days(1)), SUSPENDED],
    ['a further excluded prefix', { ...excluding('a/'), ...rules(days(1)) }, excluding('a/', 'b/'), PERMANENTLY],
    ['fewer excluded prefixes', { ...excluding('a/', 'b/'), ...rules(days(1)) }, excluding('a/')],
    ['a default retention', lock(), lock({ Days: 1 }), LOCKS],
    ['the end of a default retention', lock({ Days: 1 }), lock()],
    ['tags beside a default retention', lock({ Days: 1 }), { ...lock({ Days: 1 }), tags: { a: 'b' } }],
  ])(
    'needs a confirmation only if it can delete or lock more data than before: %s',
    async (_, before, settings, reason) => {
      expect((await apply(settings, { before })).changes).toMatchObject([
        { confirmation: reason && (expect.stringContaining(reason) as string) },
      ]);
    },
  );

  it('that suspends versioning still needs its confirmation if a stored lifecycle rule would be invalid in a file', async () => {
    const rule = `<Rule><ID>${'x'.repeat(300)}</ID><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>`;
    const lifecycleXml = `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`;
    expect((await apply(SUSPENDED, { before: VERSIONED, lifecycleXml })).changes).toMatchObject([
      { confirmation: expect.stringContaining(PERMANENTLY) as string },
    ]);
  });

  it.each([
    ['enabled', '1', 'Status must be Enabled or Disabled'],
    ['Enabled', '1.5', 'must be a whole number'],
  ])(
    'fails the run, instead of guessing whether it needs a confirmation, if a stored rule has an invalid status or period: %s, %s days',
    async (status, count, message) => {
      const rule = `<Rule><Status>${status}</Status><Expiration><Days>${count}</Days></Expiration></Rule>`;
      const lifecycleXml = `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`;
      await expect(apply(SUSPENDED, { before: VERSIONED, lifecycleXml })).rejects.toThrow(message);
    },
  );

  it('needs no confirmation on an empty bucket, but a failed listing does not count as empty', async () => {
    expect((await apply(rules(days(1)), { before: {}, isEmpty: true })).changes).toMatchObject([
      { confirmation: undefined },
    ]);
    await expect(
      apply(rules(days(1)), { before: {}, failures: { 'GET versions': [403, 'AccessDenied'] } }),
    ).rejects.toThrow('Listing bucket logs failed');
  });
});

describe('the plan for a bucket', () => {
  const denying = (Condition: object): object => policy('Deny', 's3:*', { Condition });
  const WITHOUT_ADMIN = {
    failures: { 'GET info': [403, 'AccessDenied'], 'GET tier': [501, 'NotImplemented'] },
  } as const;

  it.each<[string, object, Scene]>([
    ['needs versioning for all keys', SUSPENDED, { before: lock() }],
    ['needs versioning for all keys', { ...lock(), ...excluding('a/') }, {}],
    [
      'cannot have ExpiredObjectAllVersions',
      rules(days(1), { Expiration: { Days: 1, ExpiredObjectAllVersions: true } }),
      { before: lock() },
    ],
    ['or DelMarkerExpiration', { ...lock(), ...rules({ DelMarkerExpiration: { Days: 1 } }) }, {}],
    ['cors: MinIO does not support', origins('a'), MINIO],
    ['website: MinIO does not support', WEBSITE, MINIO],
    ['object lock only for a new bucket', lock(), { before: {}, ...MINIO }],

    ['needs MinIO RELEASE.2024-05-01', rules({ DelMarkerExpiration: { Days: 1 } }), OLD_MINIO],
    ['no tier HOT', rules({ NoncurrentVersionTransition: { NoncurrentDays: 1, StorageClass: 'HOT' } }), {}],
    ['cannot encrypt: no such key', encryption('arn:aws:kms:lost'), {}],
    ['no KMS is configured', encryption('key'), { failures: { 'GET key/status': [501, 'NotImplemented'] } }],
    [
      `no target arn:minio:sqs::other:webhook; it has ${HOOK}`,
      notifying({ QueueArn: 'arn:minio:sqs::other:webhook' }),
      {},
    ],
    ['could deny them s3:PutBucketPolicy', policy('Deny', 's3:PutBucketPolicy'), {}],
    ['could deny them s3:ListBucket', policy('Deny', 's3:*', { Principal: { AWS: ['ak'] } }), {}],
    ['could deny them', denying({ Bool: { 'aws:SecureTransport': ['false'] } }), {}],
    [
      'could deny them',
      denying({
        StringEquals: { 'aws:username': ['ak'] },
        DateGreaterThan: { 'aws:CurrentTime': ['2100-01-01T00:00:00Z'] },
      }),
      {},
    ],
    [
      'Reading the identities',
      policy('Deny', 's3:DeleteObject'),
      { failures: { 'GET export-iam': [200, 'no archive'] } },
    ],
  ])(
    'is refused if its settings conflict, are unsupported or would lock the caller out, with an error that contains "%s"',
    async (message, settings, scene) => {
      await expect(apply(settings, scene)).rejects.toThrow(message);
    },
  );

  it.each<[string, object, Scene]>([
    ['Action on an old MinIO', policy('Allow', 's3:GetObject'), OLD_MINIO],
    ['the removal of a setting that MinIO does not support', { cors: {} }, { before: origins('a'), ...MINIO }],
    ['a default retention for a locked bucket on MinIO', lock({ Days: 1 }), { before: lock(), ...MINIO }],
    [
      'a key that the caller may not inspect',
      encryption('lost'),
      { failures: { 'GET key/status': [403, 'AccessDenied'] } },
    ],
    ['a key, for a caller without admin permissions', encryption('lost'), WITHOUT_ADMIN],
    ['a target, for that caller', notifying({ QueueArn: 'arn:minio:sqs::other:webhook' }), WITHOUT_ADMIN],
    ['a tier, for that caller', rules({ Transition: { Days: 1, StorageClass: 'HOT' } }), WITHOUT_ADMIN],
    ['a Deny of other actions', policy('Deny', 's3:DeleteObject'), {}],
    ['a Deny of another user', policy('Deny', 's3:*', { Principal: { AWS: ['other'] } }), {}],
    ['a Deny whose condition does not hold', denying({ StringEquals: { 'aws:username': ['other'] } }), {}],
  ])('is not refused for a safe change that resembles a refused one: %s', async (_, settings, scene) => {
    expect((await apply(settings, scene)).changes).toHaveLength(1);
  });
});
