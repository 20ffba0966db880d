import { expect, it } from 'vitest';

import { Directory, Grantor, pathOf, type Requester } from '../../../src/server/iam/index.js';
import { isWithin } from '../../../src/shared/policy/containment.js';
import { decide, parsePolicy, type Policy } from '../../../src/shared/policy/index.js';
import { scaled } from '../../support/soak.js';
import { generatePolicies, PROBES } from '../../support/models/policy/generated.js';

const END_MS = Date.parse('2030-01-01T00:00:00Z');
const documentOf = (...Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });
const allow = (Action: string, name: string): object => ({ Effect: 'Allow', Action, Resource: `arn:aws:s3:::${name}` });

/** For credentials of the user `ada` that expire at END_MS. */
function grantorWith(changes: Partial<Requester>, mayAttach = false): Grantor {
  const directory = new Directory();
  const expiration = new Date(END_MS).toISOString();
  directory.learn(pathOf.accessKey('key'), {
    credentials: { accessKey: 'key', secretKey: 'key-secret', parentUser: 'ada', expiration },
  });
  directory.learn(pathOf.attachedToUser('ada'), { policy: 'readwrite' });
  const who = {
    accessKey: 'key',
    user: 'ada',
    isRoot: false,
    isOwner: false,
    groups: [],
    claims: {},
    session: undefined,
    ...changes,
  };
  return new Grantor({ policiesOf: () => [], policyRules: 'aws' }, { directory, root: 'root' }, who, () => mayAttach);
}

const OWN = { user: 'ada', groups: [], claims: {} };

it.each([
  ['an access key', { 'sa-policy': 'inherited-policy' }, false],
  ['an access key from the console', { 'sa-policy': 'inherited-policy', tokenRevokeType: 'console' }, false],
  ['an access key of an LDAP user', { 'sa-policy': 'inherited-policy', ldapUser: 'ada' }, false],
  ['credentials from AssumeRole', { parent: 'ada' }, false],
  ['a console session', { tokenRevokeType: 'console' }, true],
  ['an LDAP login', { ldapUser: 'ada' }, true],
  ['an OpenID login', { iss: 'https://id.example.org' }, true],
])(
  'only a console, LDAP or OpenID login may create an access key that expires later than its own credentials: %s',
  (_, claims, mayOutlive) => {
    const grantor = grantorWith({ claims });
    expect(() => grantor.checkNewKey({ ...OWN, expires: { ms: END_MS } })).not.toThrow();
    for (const key of [OWN, { ...OWN, expires: { ms: END_MS + 1000 } }]) {
      if (mayOutlive) expect(() => grantor.checkNewKey(key)).not.toThrow();
      else expect(() => grantor.checkNewKey(key)).toThrow('would outlive key');
    }
  },
);

it('the check of delegated permissions keeps a key from extending its own expiry, unless it may attach policies', () => {
  const change = { expires: { ms: undefined } };
  expect(() => grantorWith({}).checkKeyChange('key', change)).toThrow('would outlive');
  expect(() => grantorWith({}, true).checkKeyChange('key', change)).not.toThrow();
});

it('the check of delegated permissions keeps a restricted key from creating a wider one, or from widening itself', () => {
  const grantor = grantorWith({ session: parsePolicy(documentOf(allow('s3:*', 'shop/*'))) });
  const create = (policy?: object) => (): void => grantor.checkNewKey({ ...OWN, policy, expires: { ms: END_MS } });
  expect(create(documentOf(allow('s3:GetObject', 'shop/public/*')))).not.toThrow();
  for (const policy of [undefined, {}, documentOf(allow('s3:GetObject', 'shop*')), documentOf(allow('s3:*', 'shop'))])
    expect(create(policy)).toThrow('could have permissions');
  expect(() => grantor.checkKeyChange('key', { policy: null })).toThrow('could have permissions');
});

it('the check of delegated permissions does not treat a policy with the aws:username variable as granting the same permissions to two different users', () => {
  const home = [[parsePolicy(documentOf(allow('s3:*', 'home/${aws:username}/*')))]];
  expect([true, false].map((isSameUser) => isWithin(home, home, { isSameUser, rules: 'aws' }))).toEqual([true, false]);
});

it(
  'the check of delegated permissions never treats a generated policy A as a subset of a policy B if A allows a request that B denies',
  () => {
    const isValid = (statement: object, bucket?: string): boolean => {
      try {
        return bucket !== undefined || Boolean(parsePolicy(documentOf(statement)));
      } catch {
        return false;
      }
    };
    const cases = Array.from({ length: scaled(60, 400) }, (_, seed) => {
      const { identity } = generatePolicies(seed + 1, isValid);
      const policy: Policy = parsePolicy(documentOf(...identity));
      const allowed = PROBES.map(({ action, bucket, key, context }) => {
        const conditionValues = (name: string): readonly string[] | undefined =>
          context[`s3:${name}`] ?? context[`aws:${name}`];
        return decide([policy], { action, bucket, key, conditionValues }) === 'allowed';
      });
      return { identity, policy, allowed };
    });
    const proven = cases.flatMap((inner) =>
      cases
        .filter((outer) => isWithin([[inner.policy]], [[outer.policy]], { isSameUser: true, rules: 'aws' }))
        .map((outer) => ({ inner, outer })),
    );
    const wrong = proven.filter(({ inner, outer }) => inner.allowed.some((is, at) => is && !outer.allowed[at]));
    expect(wrong.slice(0, 8).map(({ inner, outer }) => JSON.stringify([inner.identity, outer.identity]))).toEqual([]);
    expect(proven.length).toBeGreaterThan(2 * cases.length);
  },
  scaled(60_000, 600_000),
);
