import { createHmac } from 'node:crypto';
import { describe, expect, it } from 'vitest';

import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import {
  Authority,
  Identities,
  openSources,
  type IamDocuments,
  type RootSettings,
} from '../../../src/server/iam/index.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';

const ROOT = { accessKey: 'root', secretKey: 'root-secret' };
const NOW = Date.parse('2026-06-01T00:00:00Z');
const clock = { now: () => NOW };

const token = (claims: object, secret: string): string => {
  const text = [{ alg: 'HS512', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${createHmac('sha512', secret).update(text).digest('base64url')}`;
};
const account = (secretKey: string, more: object = {}): object => ({
  version: 1,
  credentials: { secretKey, status: 'on', expiration: '1970-01-01T00:00:00Z', ...more },
});
const allow = (...actions: string[]): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: actions, Resource: ['arn:aws:s3:::docs/*'] }],
});
const sealed = (policy: unknown): string => Buffer.from(JSON.stringify(policy)).toString('base64');
const LDAP_USER = 'uid=ada,dc=example';
const ADAS_TOKEN = token({ accessKey: 'temp', parent: 'ada' }, ROOT.secretKey);

/** A policy with an unknown condition. */
const riddle = (Effect: string): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect, Action: ['s3:*'], Resource: ['arn:aws:s3:::*'], Condition: { StringGuess: { 'aws:x': 'y' } } }],
});

const DOCUMENTS: Readonly<Record<string, object | string>> = {
  'users/ada/identity.json': account('ada-secret'),
  'users/bob/identity.json': account('bob-secret', { status: 'off' }),
  'users/eve/identity.json': account('eve-secret'),
  'users/kim/identity.json': account('kim-secret'),
  'users/old/identity.json': account('old-secret', { status: 'enabled', expiration: '2020-01-01T00:00:00Z' }),
  'users/rotten/identity.json': '\u0001\u0002',
  'service-accounts/app/identity.json': account('app-secret', {
    parentUser: 'ada',
    sessionToken: token({ parent: 'ada', 'sa-policy': 'inherited-policy' }, 'app-secret'),
  }),
  'service-accounts/narrow/identity.json': account('narrow-secret', {
    parentUser: 'root',
    sessionToken: token(
      { parent: 'root', 'sa-policy': 'embedded-policy', sessionPolicy: sealed(allow('s3:GetObject')) },
      'narrow-secret',
    ),
  }),
  // MinIO stores an access key like this if its console created the key without a policy.
  'service-accounts/of-console/identity.json': account('of-console-secret', {
    parentUser: 'ada',
    sessionToken: token(
      { parent: 'ada', 'sa-policy': 'embedded-policy', sessionPolicy: sealed({ Version: '', Statement: null }) },
      'of-console-secret',
    ),
  }),
  ...Object.fromEntries(
    Object.entries({ 'not-text': 7, 'not-json': 'bm8=', 'not-policy': sealed({ Statement: 7 }) }).map(
      ([name, sessionPolicy]) => [
        `service-accounts/${name}/identity.json`,
        account('key-secret', {
          parentUser: 'ada',
          sessionToken: token({ parent: 'ada', 'sa-policy': 'embedded-policy', sessionPolicy }, 'key-secret'),
        }),
      ],
    ),
  ),
  'service-accounts/of-max/identity.json': account('key-secret', {
    parentUser: 'max',
    sessionToken: token(
      { parent: 'max', 'sa-policy': 'embedded-policy', sessionPolicy: sealed(allow('s3:*')) },
      'key-secret',
    ),
  }),
  'service-accounts/of-ldap/identity.json': account('key-secret', {
    parentUser: LDAP_USER,
    sessionToken: token({ parent: LDAP_USER, ldapUser: LDAP_USER, 'sa-policy': 'inherited-policy' }, 'key-secret'),
  }),
  'sts/temp/identity.json': account('temp-secret', {
    parentUser: 'ada',
    expiration: '2026-06-01T01:00:00Z',
    sessionToken: ADAS_TOKEN,
  }),
  'sts/gone/identity.json': account('gone-secret', {
    parentUser: 'ada',
    expiration: '2026-05-31T23:00:00Z',
    sessionToken: ADAS_TOKEN,
  }),
  'sts/foreign/identity.json': account('foreign-secret', {
    parentUser: 'ada',
    expiration: '2026-06-01T01:00:00Z',
    sessionToken: token({ parent: 'ada' }, 'secret of another server'),
  }),
  'groups/writers/members.json': { version: 1, status: 'enabled', members: ['ada', 'nobody-any-more'] },
  'groups/closed/members.json': { version: 1, status: 'disabled', members: ['eve'] },
  'policies/reads/policy.json': { Version: 1, Policy: allow('s3:GetObject') },
  'policies/writes/policy.json': allow('s3:PutObject'),
  // Stored by a MinIO release of 2022. Today `*` belongs to another family of actions, for which this condition is
  // invalid.
  'policies/of-2022/policy.json': {
    Version: 1,
    Policy: {
      Version: '2012-10-17',
      Statement: [
        {
          Effect: 'Deny',
          Action: ['*'],
          Resource: ['arn:aws:s3:::docs/*'],
          Condition: { Bool: { 'aws:SecureTransport': ['false'] } },
        },
      ],
    },
  },
  'policies/riddles/policy.json': riddle('Allow'),
  'policies/denies-riddles/policy.json': riddle('Deny'),
  'users/lea/identity.json': account('lea-secret'),
  'users/max/identity.json': account('max-secret'),
  'policydb/users/kim.json': { version: 1, policy: 'reads,of-2022' },
  'policydb/users/lea.json': { version: 1, policy: 'reads,riddles' },
  'policydb/users/max.json': { version: 1, policy: 'readwrite,denies-riddles' },
  'policydb/users/ada.json': { version: 1, policy: 'reads,deleted' },
  'policydb/users/eve.json': { version: 1, policy: 'readwrite' },
  'policydb/groups/writers.json': { version: 1, policy: 'writes' },
};

const documents: IamDocuments = {
  // eslint-disable-next-line @typescript-eslint/require-await -- a list is an async iterable
  async *list(folder) {
    for (const path of Object.keys(DOCUMENTS)) if (path.startsWith(folder)) yield { path, tag: '' };
  },
  read(path) {
    const document = DOCUMENTS[path];
    if (document === undefined) return Promise.resolve(undefined);
    return Promise.resolve(Buffer.from(typeof document === 'string' ? document : JSON.stringify(document)));
  },
  write: () => Promise.resolve(),
  remove: () => Promise.resolve(),
};

async function authority(root: RootSettings = ROOT, sources = NO_SOURCES): Promise<Authority> {
  const identities = new Identities(documents, silentLog);
  await identities.load();
  return new Authority(root, identities, clock, () => sources);
}

/** Tests whether the credentials may read, write and list. */
async function rightsOf(accessKey: string, sessionToken = ''): Promise<string> {
  const known = await authority();
  const who = known.requester(accessKey, sessionToken, { isLocal: false });
  return Object.entries({ r: 's3:GetObject', w: 's3:PutObject', l: 's3:ListAllMyBuckets' })
    .filter(
      ([, action]) =>
        known.decide(who, { action, bucket: 'docs', key: 'a', conditionValues: () => undefined }) === 'allowed',
    )
    .map(([letter]) => letter)
    .join('');
}

describe('the identities of a deployment', () => {
  it("have the permissions of their own and their groups' policies, ignoring deleted ones", async () => {
    expect(await rightsOf('root')).toBe('rwl');
    expect(await rightsOf('ada')).toBe('rw');
    expect(await rightsOf('eve'), 'a member of a disabled group').toBe('');
  });

  it('are still denied by a policy that an older release stored and that would be refused as invalid today', async () => {
    const known = await authority();
    const decideFor = (isSecure: string): string =>
      known.decide(known.requester('kim', '', { isLocal: false }), {
        action: 's3:GetObject',
        bucket: 'docs',
        key: 'a',
        conditionValues: (name) => (name === 'SecureTransport' ? [isSecure] : undefined),
      });
    expect(decideFor('true')).toBe('allowed');
    expect(decideFor('false')).toBe('denied');
  });

  it('get no permission from an invalid Allow statement, or from a policy with an invalid Deny statement', async () => {
    expect(await rightsOf('lea')).toBe('r');
    expect(await rightsOf('max')).toBe('');
  });

  it('pass their permissions to access keys and temporary credentials, fully or restricted', async () => {
    expect(await rightsOf('app')).toBe('rw');
    expect(await rightsOf('of-console')).toBe('rw');
    expect(await rightsOf('narrow')).toBe('r');
    expect(await rightsOf('temp', ADAS_TOKEN)).toBe('rw');
  });

  it('are authenticated by their secret keys, unless disabled, expired or unreadable', async () => {
    const known = await authority();
    expect(known.secretOf('root')).toBe('root-secret');
    expect(known.secretOf('ada')).toBe('ada-secret');
    expect(() => known.secretOf('bob')).toThrow('The access key bob is disabled');
    for (const nobody of ['old', 'gone', 'rotten', 'Ada', '', 'constructor'])
      expect(known.secretOf(nobody), nobody).toBeUndefined();
  });

  it('exclude the root user and its access keys if root access is disabled', async () => {
    const known = await authority({ ...ROOT, isDisabled: () => true });
    for (const accessKey of ['root', 'narrow'])
      expect(() => known.requester(accessKey, '', { isLocal: false }), accessKey).toThrow(
        'disabled by MINIO_API_ROOT_ACCESS',
      );
    expect(known.requester('app', '', { isLocal: false }).user).toBe('ada');
  });

  it('include temporary credentials that were signed with the previous root credentials, if those are still configured', async () => {
    const known = await authority({ accessKey: 'root', secretKey: 'new-secret', former: ROOT });
    expect(known.requester('temp', ADAS_TOKEN, { isLocal: false }).user).toBe('ada');
  });

  it('are not authenticated by the token of another identity', async () => {
    await expect(rightsOf('temp')).rejects.toThrow('does not belong to this access key');
    await expect(rightsOf('temp', `${ADAS_TOKEN}x`)).rejects.toThrow('does not belong');
    await expect(rightsOf('ada', ADAS_TOKEN)).rejects.toThrow('not a temporary credential');
    await expect(rightsOf('foreign', ADAS_TOKEN)).rejects.toThrow('signed with a different key');
  });
});

describe('an access key', () => {
  it.each(['not-text', 'not-json', 'not-policy'])(
    'has no permissions if its stored policy is unreadable: %s',
    async (name) => {
      expect([await rightsOf('app'), await rightsOf(name)]).toEqual(['rw', '']);
    },
  );

  it('is denied an action that its own policy allows but a policy of its user denies', async () => {
    expect(await rightsOf('of-max')).toBe('');
  });

  it('of an LDAP user is refused while the LDAP settings are invalid', async () => {
    const ldap = (name: string): string => ({ enable: 'on', srv_record_name: 'wrong' })[name] ?? '';
    const sources = openSources(
      { openId: new Map(), ldap, certificates: () => '' },
      { region: '', authorities: [], clock: new SystemClock(), log: silentLog },
    );
    expect((await authority()).requester('of-ldap', '', { isLocal: false }).user).toBe(LDAP_USER);
    const known = await authority(ROOT, sources);
    expect(() => known.requester('of-ldap', '', { isLocal: false })).toThrow('The LDAP settings do not cover');
  });
});

it('the owner of an access key or of temporary credentials is their user, and a user is its own owner', async () => {
  const known = await authority();
  expect(['app', 'temp', 'ada', 'unknown'].map((key) => known.ownerOf(key))).toEqual(['ada', 'ada', 'ada', 'unknown']);
});
