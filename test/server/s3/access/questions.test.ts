/** The policy actions that replica writes, simulations, the console and admin calls evaluate, and their results. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { CallAuthorization } from '../../../../src/server/admin/authorization.js';
import { StorageError, type StorageErrorCode } from '../../../../src/shared/base/index.js';
import { withLock, type ReplicaUpdate } from '../../../../src/shared/bucket/index.js';
import { sampleKeys, usableFolders } from '../../../../src/server/s3/access/folders.js';
import { refuseDenied, refuseVersionDeletion } from '../../../../src/server/s3/access/permission.js';
import { authorizedUpdate, authorizeOrigin } from '../../../../src/server/s3/access/replica.js';
import { hideLock } from '../../../../src/server/s3/access/seen-lock.js';
import { evaluateQuestion, type S3Question } from '../../../../src/server/s3/access/simulation.js';
import { TAGGING_KEY } from '../../../../src/server/s3/parameters/metadata.js';
import type { ObjectInfo, Origin } from '../../../../src/engine/store/index.js';
import type { Decision } from '../../../../src/shared/policy/index.js';
import { permissionOf } from './requests.js';

const denying = (action: string) => ({ bucket: 'b', key: 'k', permission: permissionOf({ [action]: 'denied' }) });
const outcome = (promise: Promise<unknown>): Promise<unknown> =>
  promise.catch((error: Error) => error.message.replace(/.*would /, ''));

describe('the authorization of a replica write', () => {
  it.each<[string, Partial<Origin> | undefined, StorageErrorCode | 'exists', string | undefined, string?]>([
    ['DeleteObject', undefined, 'exists', undefined],
    ['DeleteObject', {}, 'exists', undefined],
    ['PutObject', { versionId: '1' }, 'exists', undefined],
    ['DeleteObject', { versionId: '1' }, 'exists', 'replace the version 1.'],
    ['DeleteObjectVersion', { versionId: '1' }, 'delete-marker', 'replace the version 1.'],
    ['ReplicateDelete', { versionId: 'null' }, 'exists', 'replace the version null.'],
    ['DeleteObject', { versionId: 'null' }, 'exists', undefined, 'Suspended'],
    ['DeleteObject', { versionId: '1' }, 'exists', 'replace the version 1.', 'Suspended'],
    ['DeleteObject', { versionId: '1' }, 'version-not-found', undefined],
    ['DeleteObject', { versionId: '1' }, 'read-quorum', 'read-quorum'],
    ['ReplicateTags', { isReplica: true }, 'exists', 'store tags.'],
    ['ReplicateTags', {}, 'exists', undefined],
  ])(
    'needs the permission to delete if it would replace an existing version, and the permission to replicate tags if it stores them: %s denied, origin %j, lookup %s',
    async (action, origin, found, expected, status) => {
      const versioning = `<VersioningConfiguration><Status>${status ?? 'Enabled'}</Status></VersioningConfiguration>`;
      const store = {
        stat: () => (found === 'exists' ? Promise.resolve() : Promise.reject(new StorageError(found, found))),
        bucketSettings: () => ({
          versioning: (status ?? 'Enabled').toLowerCase(),
          documents: new Map([['VersioningConfigXML', Buffer.from(versioning)]]),
        }),
      };
      const tagged = new Map([[TAGGING_KEY, 'a=1']]);
      expect(await outcome(authorizeOrigin({ store } as never, denying(action), origin as Origin, tagged))).toBe(
        expected,
      );
    },
  );

  const retention = { mode: 'GOVERNANCE', untilMs: 0 } as const;
  const current = (lock = {}): ObjectInfo =>
    ({ versionId: '1', metaUser: withLock(new Map([[TAGGING_KEY, 'a=1&b=2']]), lock) }) as unknown as ObjectInfo;
  const ONTO_ITSELF = 'copy a version onto itself.';

  it.each<[string, Partial<ReplicaUpdate>, string | object]>([
    ['ReplicateObject', {}, ONTO_ITSELF],
    ['PutObjectRetention', { lock: { retention } }, ONTO_ITSELF],
    ['PutObjectLegalHold', { lock: { legalHold: 'OFF' } }, ONTO_ITSELF],
    ['PutObjectLegalHold', {}, {}],
    ['ReplicateTags', {}, {}],
    ['DeleteObjectTagging', { tags: 'a=2' }, { tags: 'a=2' }],
    ['DeleteObjectTagging', { tags: '' }, 'change its tags.'],
    ['PutObjectTagging', { tags: 'a=2' }, 'change its tags.'],
    ['PutObjectTagging', { tags: 'b=2&a=1' }, {}],
  ])(
    'refuses a metadata update only if it changes something that the denied action covers: %s denied, update %j',
    async (action, update, expected) => {
      const result = authorizedUpdate(denying(action), current(), { lock: {}, ...update } as ReplicaUpdate);
      expect(await outcome(result)).toEqual(typeof expected === 'string' ? expected : { lock: {}, ...expected });
    },
  );

  it.each([
    [{ retention }, { retention: undefined }, { retention: 'none' }],
    [{}, { retention: undefined }, {}],
    [{ retention }, { legalHold: 'ON' }, { legalHold: 'ON' }],
  ])(
    'passes only the changed parts of an object lock to policy conditions: lock %j, update %j',
    async (before, lock, details) => {
      const request = denying('');
      await authorizedUpdate(request, current(before), { lock } as ReplicaUpdate);
      expect(request.permission.asked[0]![3]).toEqual({ versionId: '1', tags: [], ...details });
    },
  );
});

it('a replicated deletion of a version needs no Allow for s3:DeleteObjectVersion, but is refused by an explicit Deny', async () => {
  await expect(refuseVersionDeletion(denying('DeleteObjectVersion').permission, 'b', 'k', '1')).rejects.toThrow();
  await expect(refuseVersionDeletion(permissionOf({}), 'b', 'k', '1')).resolves.toBeUndefined();
});

it('an admin call that has the effect of an S3 action needs no Allow for that action, but is refused by an explicit Deny', async () => {
  await expect(refuseDenied(denying('PutObject').permission, 'PutObject', 'b', 'k')).rejects.toThrow(
    'denies s3:PutObject on b/k',
  );
  await expect(refuseDenied(permissionOf({}), 'PutObject', 'b', 'k')).resolves.toBeUndefined();
});

it('a response includes only the object lock headers that the requester has permission to read', async () => {
  const headers = { 'x-amz-object-lock-mode': 'GOVERNANCE', 'x-amz-object-lock-legal-hold': 'ON', etag: 'e' };
  await hideLock(permissionOf({ GetObjectLegalHold: 'allowed' }), headers);
  expect(Object.keys(headers)).toEqual(['x-amz-object-lock-legal-hold', 'etag']);
});

it.each<[string, Partial<S3Question>, Record<string, Decision>, string]>([
  ['DeleteObject', {}, { DeleteObject: 'allowed', DeleteObjectVersion: 'denied' }, 'allowed DeleteObject'],
  ['DeleteObjectVersion', {}, { DeleteObject: 'allowed' }, 'allowed DeleteObject DeleteObjectVersion'],
  [
    'DeleteObject',
    { versionId: '1' },
    { DeleteObject: 'allowed', DeleteObjectVersion: 'denied' },
    'denied DeleteObject DeleteObjectVersion',
  ],
  ['GetObjectVersion', {}, { GetObject: 'allowed' }, 'allowed GetObject'],
  ['GetObjectAttributes', {}, { GetObjectAttributes: 'allowed' }, 'open GetObjectAttributes GetObject'],
  ['GetObjectVersionAttributes', {}, {}, 'open GetObjectVersionAttributes'],
  ['GetObjectAcl', {}, { 'GetBucketPolicy b/': 'allowed' }, 'allowed GetBucketPolicy'],
  [
    'ListAllMyBuckets',
    {},
    { 'ListBucket two/': 'allowed' },
    'allowed ListAllMyBuckets ListBucket GetBucketLocation ListBucket',
  ],
])(
  'the policy simulator evaluates the same actions as the real request would: %s with %j and the decisions %j',
  async (action, more, decisions, expected) => {
    const permission = permissionOf(decisions);
    const question = { action: `s3:${action}`, bucket: 'b', key: 'k', ...more };
    const { decision } = await evaluateQuestion(permission, question, () => Promise.resolve(['one', 'two']));
    expect([decision, ...permission.asked.map(([name]) => name)].join(' ')).toBe(expected);
  },
);

it("sample keys and usable folders are derived from the paths that a user's policies name, with whether each folder is writable", async () => {
  const paths = [
    'b/in/*.jpg',
    'b/in/',
    'b/in/read/*',
    'b/in/write/*',
    'b/in/closed/*',
    'b/out/*.png',
    'c/in/*.gif',
    'b',
  ];
  expect(sampleKeys(paths, 'b', 'in/')).toEqual(['in/new-name', 'in/new-name.jpg']);
  const permission = permissionOf({
    PutObject: 'allowed',
    'PutObject b/in/read/new-name': 'open',
    'PutObject b/in/closed/new-name': 'open',
  });
  const may: typeof permission.may = async (...question) =>
    question[3]?.given?.get('prefix')?.[0] === 'in/read/' || permission.may(...question);
  const folders = [];
  for await (const folder of usableFolders({ ...permission, may }, paths, 'b', 'in/')) folders.push(folder);
  expect(folders).toEqual([
    { folder: 'in/read/', mayWrite: false },
    { folder: 'in/write/', mayWrite: true },
  ]);
});

describe('an admin call', () => {
  function callOf(decisions: Record<string, Decision>, resource?: string) {
    const signed = {
      who: { user: 'ada' },
      refresh: vi.fn(),
      mayManageOwnKeys: (action: string) => action === 'admin:Own',
      evaluate: vi.fn((action: string, _wanted: object) => ({
        decision: decisions[action.slice('admin:'.length)] ?? 'open',
      })),
    };
    return { signed, call: new CallAuthorization(signed as never, 'admin', resource) };
  }
  const refusalOf = (work: () => void): string => {
    try {
      work();
      return 'allowed';
    } catch (error) {
      return /admin:\w+|The call/.exec(JSON.stringify([error, (error as Error).message]))?.[0] ?? String(error);
    }
  };

  it.each<[string[], boolean, string]>([
    [['Open', 'Allowed'], false, 'allowed'],
    [['Open', 'Denied'], false, 'admin:Denied'],
    [['Open'], false, 'admin:Open'],
    [[], false, 'The call'],
    [['Open'], true, 'allowed'],
    [['Allowed', 'Denied'], true, 'admin:Denied'],
  ])(
    'is allowed if one of its actions is allowed, or, for calls that need no grant, if none is denied: actions %j, no grant needed: %s',
    (actions, unlessDenied, expected) => {
      const { call, signed } = callOf({ Allowed: 'allowed', Denied: 'denied' }, 'bucket');
      expect(refusalOf(() => call.demand(actions, unlessDenied ? { unlessDenied } : undefined))).toBe(expected);
      for (const [, wanted] of signed.evaluate.mock.calls) expect(wanted).toEqual({ bucket: 'bucket' });
    },
  );

  it("on access keys needs its admin permission for another user's keys, and for the caller's own keys only if the caller may not manage those as their owner", () => {
    const { call } = callOf({});
    const demands = [
      ['ada', 'Own'],
      ['bob', 'Own'],
      ['ada', 'Other'],
    ] as const;
    const results = demands.map(([user, action]) => refusalOf(() => call.demandForKeysOf(user, action)));
    expect(results).toEqual(['allowed', 'admin:Own', 'admin:Other']);
  });

  it('that streams checks its permission every second and reports a revocation, until the check is stopped', () => {
    const decisions: Record<string, Decision> = { Heal: 'allowed' };
    const { call, signed } = callOf(decisions);
    call.demand(['Heal']);
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const onRevoked = vi.fn();
    const stop = call.watch(onRevoked);
    vi.advanceTimersByTime(1000);
    decisions['Heal'] = 'open';
    vi.advanceTimersByTime(1000);
    stop();
    vi.advanceTimersByTime(1000);
    expect([signed.refresh.mock.calls.length, onRevoked.mock.calls.length]).toEqual([2, 1]);
  });
});
