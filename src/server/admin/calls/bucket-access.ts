/** `mts/bucket-access`: the users, groups and OpenID roles whose policies give access to a bucket's objects. */
import { setImmediate } from 'node:timers/promises';
import { matchesWildcard } from '../../../shared/base/index.js';
import { bucketReach, isPrincipal, principalNames, type Statement } from '../../../shared/policy/index.js';
import { plainRequester, type Requester } from '../../iam/index.js';
import { bucketPolicyFor } from '../../s3/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { requiredParameter } from '../sealed.js';
import { ldapHolders } from './ldap-names.js';

const ACTIONS = { list: 's3:ListBucket', read: 's3:GetObject', write: 's3:PutObject', delete: 's3:DeleteObject' };

type Holder = readonly [kind: 'user' | 'group' | 'role', name: string, who: Requester];

export async function bucketAccess(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { authority, store, changes } = context;
  const bucket = requiredParameter(request, 'bucket');
  request.demand(['ListUsers']);
  request.demand(['ListGroups']);
  // This throws if the bucket does not exist.
  await store.bucketSettings(bucket);
  const accessBy = (statements: readonly Statement[], user?: string): object | undefined => {
    const reaches = Object.entries(ACTIONS).map(
      ([name, action]) =>
        [name, bucketReach(statements, { action, bucket, user, rules: authority.policyRules })] as const,
    );
    return reaches.some(([, reach]) => reach !== 'none') ? Object.fromEntries(reaches) : undefined;
  };
  const { statements: ofBucket } = await bucketPolicyFor(authority, store, undefined, bucket);
  const { statements: denials } = await bucketPolicyFor(authority, store, plainRequester('', []), bucket);
  const ofAnyone = accessBy(ofBucket.filter(({ principals }) => principals?.some((one) => matchesWildcard(one, ''))));
  const holders: object[] = ofAnyone ? [{ kind: 'anonymous', name: '', policies: [], ...ofAnyone }] : [];
  const { users } = await changes.directory();
  for (const [kind, name, who] of await holdersOf(context)) {
    await setImmediate(undefined, { signal: request.signal });
    const user = users.has(who.user) ? who.user : undefined;
    const [own, names] = [authority.policiesOf(who), principalNames(who)];
    const denied = denials.filter(({ principals }) =>
      principals?.some((one) => isPrincipal(one, names, { steps: Infinity })),
    );
    const access = accessBy([...own.flatMap(({ statements }) => statements), ...denied], user);
    if (access === undefined) continue;
    const policies = own.flatMap(({ statements, origin }) => (accessBy(statements, user) && origin?.name) ?? []);
    holders.push({ kind, name, policies, ...access });
  }
  return { json: { holders } };
}

async function holdersOf(context: AdminContext): Promise<readonly Holder[]> {
  const { users, groups } = await context.changes.directory();
  const sorted = (map: ReadonlyMap<string, unknown>): string[] => [...map.keys()].sort();
  const [ldapUsers, ldapGroups] = [await ldapHolders(context, 'user'), await ldapHolders(context, 'group')];
  const roles = [...context.authority.sources().providers.values()].flatMap(({ roleArn }) => roleArn || []);
  return [
    ...sorted(users).map((name): Holder => ['user', name, plainRequester(name, [])]),
    ...sorted(ldapUsers).map((dn): Holder => ['user', dn, { ...plainRequester(dn, []), claims: { ldapUser: dn } }]),
    ...[...sorted(groups), ...sorted(ldapGroups)].map((name): Holder => ['group', name, plainRequester('', [name])]),
    ...roles.map((roleArn): Holder => ['role', roleArn, { ...plainRequester('', []), claims: { roleArn } }]),
  ];
}
