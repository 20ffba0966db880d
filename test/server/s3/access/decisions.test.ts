/** Decisions that depend on stored state, and their repetition while a request or a delegated job continues. */
import { describe, expect, it, vi } from 'vitest';

import { StorageError, type StorageErrorCode } from '../../../../src/shared/base/index.js';
import { SITE_ACCESS_KEY, type Authority, type Requester } from '../../../../src/server/iam/index.js';
import type { AccessRequest } from '../../../../src/shared/policy/index.js';
import { parseStoredPolicy, type Policy } from '../../../../src/shared/policy/policy.js';
import { Access } from '../../../../src/server/s3/access/access.js';
import { bucketPolicyFor, evaluateWithBucketPolicy } from '../../../../src/server/s3/access/bucket-policies.js';
import { currentDelegate, delegationOf } from '../../../../src/server/s3/access/delegation.js';
import { OWNER } from '../../../../src/server/s3/access/permission.js';
import { RevocationWatch, type WatchedRequest } from '../../../../src/server/s3/access/revocation.js';
import type { OperationName } from '../../../../src/server/s3/operations.js';
import { TAGGING_KEY } from '../../../../src/server/s3/parameters/metadata.js';
import { requester, requestOf } from './requests.js';

const fails = (code: StorageErrorCode) => (): Promise<never> => Promise.reject(new StorageError(code, code));
const clock = { now: () => 0 };
const statement = (Effect: string, Action: string): object => ({
  Effect,
  Principal: '*',
  Action,
  Resource: 'arn:aws:s3:::b/*',
});
const POLICY = JSON.stringify({
  Version: '2012-10-17',
  Statement: [statement('Allow', 's3:GetObject'), statement('Deny', 's3:DeleteObject')],
});
const withPolicy = (text = POLICY) => ({
  bucketSettings: () => Promise.resolve({ documents: new Map([['PolicyConfigJSON', Buffer.from(text)]]) } as never),
});

/** Fakes IAM so that a request is allowed only if the condition key `key` has `value`. */
function authorityOf(key: string, value: string | undefined, more: object = {}) {
  const evaluate = vi.fn((_: Requester, { conditionValues }: AccessRequest) => ({
    decision: conditionValues(key)?.[0] === value ? 'allowed' : 'open',
  }));
  return { evaluate, authority: { policyRules: 'aws', evaluate, ...more } as unknown as Authority };
}

describe('a bucket policy', () => {
  const count = async (store: object, who?: Partial<Requester>, bucket = 'b', policyRules = 'aws'): Promise<unknown> =>
    bucketPolicyFor({ policyRules } as Authority, store as never, who && requester(who), bucket).then(
      ({ statements }) => statements.length,
      (error: Error) => error.message,
    );

  it('applies in full to anonymous requests, and only with its Deny statements to ordinary users', async () => {
    const store = withPolicy();
    const counts = [
      count(store),
      count(store, undefined, 'b', 'minio'),
      count(store, {}),
      count(store, {}, 'b', 'minio'),
    ];
    const exempt = [
      count(store, { isOwner: true }),
      count(store, { accessKey: SITE_ACCESS_KEY }),
      count(store, {}, ''),
    ];
    expect(await Promise.all([...counts, ...exempt])).toEqual([2, 2, 1, 0, 0, 0, 0]);
  });

  it('counts as empty if it is invalid or its bucket is missing, but not if the drives lack a read quorum', async () => {
    for (const text of ['{', '{"Statement":1}']) expect(await count(withPolicy(text))).toBe(0);
    const failing = (code: StorageErrorCode, who?: object): unknown => count({ bucketSettings: fails(code) }, who);
    expect(await failing('bucket-not-found')).toBe(0);
    expect(await failing('read-quorum', {})).toBe('read-quorum');
    expect([await failing('bucket-name-invalid', {}), await failing('bucket-name-invalid')]).toEqual([
      0,
      'bucket-name-invalid',
    ]);
  });

  it('is parsed only once, and the refusal of an anonymous request has the cause "anonymous"', async () => {
    const { authority } = authorityOf('', undefined);
    const settings = withPolicy().bucketSettings();
    const read = (): ReturnType<typeof bucketPolicyFor> =>
      bucketPolicyFor(authority, { bucketSettings: () => settings }, undefined, 'b');
    const policy = await read();
    expect(await read()).toBe(policy);
    const request = { action: 's3:PutObject', bucket: 'b', key: 'k', conditionValues: () => undefined };
    expect(evaluateWithBucketPolicy(authority, undefined, policy, request)).toMatchObject({ cause: 'anonymous' });
  });
});

describe('the permission check of a request', () => {
  const tagged = (tags: string): never =>
    ({ key: 'k', metaUser: new Map([[TAGGING_KEY, tags]]), metaSys: new Map(), initiatedMs: 0 }) as never;
  const permissionOf = (authority: Authority, store: object, url: string, operation: OperationName = 'GetObject') =>
    new Access(authority, { ...withPolicy(), ...store } as never, clock).of(requestOf(url), operation, requester());

  it('uses the tags of the requested version, and is repeated for the version that was actually opened', async () => {
    const stat = vi.fn(() => Promise.resolve(tagged('team=a')));
    const permission = permissionOf(
      authorityOf('ExistingObjectTag/team', 'a').authority,
      { stat },
      '/b/k?versionId=null',
    );
    await permission.confirm('b', tagged('team=b'));
    expect([permission.dependsOnTags(), await permission.may('GetObject'), permission.dependsOnTags()]).toEqual([
      false,
      true,
      true,
    ]);
    expect(await permission.may('GetObject', 'b', '')).toBe(false);
    await expect(permission.confirm('b', tagged('team=b'))).rejects.toMatchObject({ code: 'AccessDenied' });
    expect(stat.mock.calls).toEqual([['b', 'k', { versionId: 'null' }]]);
  });

  it.each<[OperationName, string, string, object]>([
    ['GetObjectAcl', '/b/k', 'GetBucketPolicy', { key: '', awsAction: 's3:GetObjectAcl', aclKey: 'k' }],
    ['GetObjectAcl', '/b/k', 'GetObject', { key: 'k', awsAction: undefined, aclKey: undefined }],
    ['ListenNotification', '/b', 'ListenNotification', { awsAction: 's3:ListenBucketNotification' }],
    ['ListenNotification', '/', 'ListenNotification', { awsAction: undefined }],
  ])(
    'also evaluates the AWS name of an action that MinIO names differently: %s on %s, action %s',
    async (operation, url, action, expected) => {
      const { authority, evaluate } = authorityOf('', undefined);
      await permissionOf(authority, {}, url, operation).may(action);
      expect(evaluate.mock.calls[0]![1]).toMatchObject(expected);
    },
  );

  it("lists the resource paths that the user's policies and session policy grant, and none for an anonymous request", () => {
    const granting = (path: string): Policy =>
      parseStoredPolicy({ Statement: [{ Effect: 'Allow', Action: 's3:*', Resource: `arn:aws:s3:::${path}` }] });
    const { authority } = authorityOf('', '', { policiesOf: () => [granting('b/${aws:username}/*')] });
    const pathsOf = (who?: Requester): unknown =>
      new Access(authority, withPolicy() as never, clock).of(requestOf('/'), undefined, who).grantedPaths();
    expect([pathsOf(), pathsOf(requester({ session: granting('c/*') }))]).toEqual([[], ['c/*', 'b/ada/*']]);
  });

  it('lets other requests run during a long evaluation', async () => {
    const evaluate = (_: Requester, { budget }: AccessRequest): object => {
      Object.defineProperty(budget, 'spent', { value: 600_000, configurable: true });
      return { decision: 'allowed' };
    };
    const permission = permissionOf(authorityOf('', '', { evaluate }).authority, {}, '/b/k');
    const steps: unknown[] = [];
    setImmediate(() => steps.push('other'));
    for (const turn of [1, 2, 3]) steps.push((await permission.may('GetObject')) && turn);
    expect(steps).toEqual([1, 'other', 2, 3]);
  });

  it.each<[string, string | undefined, StorageErrorCode | 'open' | 'completed', unknown]>([
    ['RequestObjectTag/team', 'a', 'open', true],
    ['RequestObjectTag/team', 'a', 'completed', true],
    ['RequestObjectTag/team', undefined, 'open', false],
    ['x-amz-storage-class', 'STANDARD', 'open', true],
    ['RequestObjectTagKeys', undefined, 'upload-not-found', true],
    ['RequestObjectTagKeys', undefined, 'read-quorum', 'read-quorum'],
    ['x-amz-storage-class', undefined, 'upload-not-found', 'upload-not-found'],
  ])(
    'of UploadPart takes tags and storage class from the stored upload: key %s, value %s, upload %s',
    async (key, value, state, expected) => {
      const found = (): Promise<never> => Promise.resolve(tagged('team=a'));
      const store = {
        uploadInfo: state === 'open' ? found : fails(state === 'completed' ? 'upload-not-found' : state),
        completedUpload: state === 'completed' ? found : fails('upload-not-found'),
      };
      const permission = permissionOf(authorityOf(key, value).authority, store, '/b/k?uploadId=1', 'UploadPart');
      expect(await permission.may('PutObject').catch((error: Error) => error.message)).toBe(expected);
    },
  );
});

describe("a background job that runs with a user's permissions", () => {
  const ada = requester({ userCreatedAt: 'first' });
  const delegation = delegationOf(requestOf('/').message, ada);
  const delegateOf = (more: object, stored = delegation, key = 'ExistingObjectTag/team') => {
    const { authority } = authorityOf(key, 'a', {
      findSecret: () => Promise.resolve('secret'),
      requester: () => ada,
      ...more,
    });
    return currentDelegate({ authority, clock: clock as never, store: withPolicy() }, stored, 'b');
  };

  it('ends when its credentials or its user are removed, and waits if they cannot be read', async () => {
    for (const more of [
      { findSecret: () => Promise.resolve(undefined) },
      { findSecret: fails('account-disabled') },
      { requester: () => ({ ...ada, user: 'bob' }) },
      { requester: () => ({ ...ada, userCreatedAt: 'second' }) },
    ])
      expect(await delegateOf(more)).toBeUndefined();
    expect(await delegateOf({}, { ...delegation, userCreatedAt: undefined })).toBeDefined();
    await expect(delegateOf({ findSecret: fails('read-quorum') })).rejects.toThrow('read-quorum');
  });

  it('uses the session token of temporary credentials', async () => {
    const needing =
      (code: StorageErrorCode) =>
      (_: string, token: string): Requester => {
        if (token === '') throw new StorageError(code, code);
        return ada;
      };
    const temporary = (code: StorageErrorCode) =>
      delegateOf({ requester: needing(code), findSessionToken: () => 'token' });
    expect((await temporary('token-invalid'))?.credentials.sessionToken).toBe('token');
    expect(await temporary('account-disabled')).toBeUndefined();
  });

  it('is subject to policy conditions on tags and prefixes and to the bucket policy, unless it belongs to the root user', async () => {
    const [user, root] = [
      (await delegateOf({}))!,
      (await delegateOf({ requester: () => ({ ...ada, isOwner: true }) }))!,
    ];
    const object = { bucket: 'b', key: 'k' };
    expect([user.decide('s3:GetObject', object), root.decide('s3:GetObject', object)]).toEqual([
      'needs-tags',
      'allowed',
    ]);
    expect(user.decide('s3:GetObject', { ...object, tags: new Map([['team', 'a']]) })).toBe('allowed');
    expect(user.decide('s3:DeleteObject', object)).toBe('denied');
    expect((await delegateOf({}, delegation, 'prefix'))!.decide('s3:ListBucket', { bucket: 'b', prefix: 'a' })).toBe(
      'allowed',
    );
  });
});

describe('a request in progress', () => {
  function watchOf(operation: OperationName, who: Requester | undefined) {
    const state = { nowMs: 0, revision: 1, confirm: vi.fn(() => who), isAllowed: true, checks: [] as number[] };
    const require = (): Promise<void> => (state.isAllowed ? Promise.resolve() : Promise.reject(new Error('revoked')));
    const permissionAt = (_: WatchedRequest, __: unknown, atMs: number) => (
      state.checks.push(atMs),
      { ...OWNER, require }
    );
    const tools = { authority: state as never, clock: { now: () => state.nowMs } as never, permissionAt };
    const watch = new RevocationWatch(tools, {
      raw: requestOf('/b/k'),
      operation,
      signer: who && { who, secretKey: '' },
    });
    const source = { next: () => Promise.resolve({ value: 1 }), return: vi.fn() };
    const pieces = watch.guard({ [Symbol.asyncIterator]: () => source })[Symbol.asyncIterator]();
    return { state, watch, source, pieces };
  }

  it.each<[OperationName, Requester | undefined, number[], number]>([
    ['GetObject', requester(), [0, 0], 2],
    ['GetObject', requester({ expiresMs: 1000 }), [0, 0], 0],
    ['GetObject', undefined, [0], 0],
    ['ListenNotification', requester({ expiresMs: 1000 }), [999, 1000, 1001, 1002, 1003], 5],
  ])(
    'is authorized again after each IAM change, and every second if it is an event stream with expiring credentials: %s (case %#)',
    async (operation, who, checks, confirmed) => {
      const { state, pieces } = watchOf(operation, who);
      for (state.nowMs = 999; state.nowMs <= 1003; state.nowMs++) {
        if (state.nowMs === 1002) state.revision++;
        await pieces.next();
      }
      expect([state.checks, state.confirm.mock.calls.length]).toEqual([checks, confirmed]);
    },
  );

  it('passes on no further data, and closes its source, once its permission is revoked', async () => {
    const { state, pieces, source } = watchOf('GetObject', requester());
    Object.assign(state, { isAllowed: false, revision: 2 });
    await expect(pieces.next()).rejects.toThrow('revoked');
    expect([source.return.mock.calls.length, await pieces.return?.()]).toEqual([1, { done: true }]);
  });

  it('ends after a change of its session policy only if it has already authorized items with the old one, as DeleteObjects does', async () => {
    const [deciding, plain] = [watchOf('DeleteObjects', requester()), watchOf('GetObject', requester())];
    await deciding.watch.confirm();
    for (const { state } of [deciding, plain])
      state.confirm.mockReturnValue(requester({ claims: { sessionPolicy: 'new' } }));
    await plain.watch.confirm();
    await expect(deciding.watch.confirm()).rejects.toMatchObject({ code: 'AccessDenied' });
  });
});
