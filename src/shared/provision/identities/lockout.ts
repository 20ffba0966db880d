/**
 * Refuses a plan after which, or during which, the caller could not apply a file any more.
 *
 * The file is a provisioning file, which declares the buckets and identities that a server should have. The caller is
 * the account whose credentials apply the file.
 */
import { UsageError } from '../../base/index.js';
import { isS3Error } from '../../client/index.js';
import {
  decide,
  denialByBucket,
  isExternalGroup,
  ldapNamesIn,
  parseBucketDenials,
  parseStoredPolicy,
  principalNames,
} from '../../policy/index.js';
import { notAmong, statementsOf } from '../documents.js';
import { about, type Target } from '../target.js';
import { isEmpty, withoutField, type Json } from '../types.js';
import { isOwner, statementsIn as statements, unlessRefused, type CallerAccess } from './caller.js';
import { readIdentities, sessionOf, type Caller, type IdentityState, type ServerIdentities } from './state.js';

/** With these actions, a caller can get any other permission back. */
const ADMIN_ACTIONS = [
  'ExportIAM',
  'CreatePolicy',
  'AttachUserOrGroupPolicy',
  'CreateUser',
  'AddUserToGroup',
  'UpdateServiceAccount',
].map((name) => `admin:${name}`);
const BUCKET_ACTIONS = ['s3:ListBucket', 's3:GetBucketPolicy', 's3:PutBucketPolicy'];
const UNRESTRICTED: readonly Json[] = [{ Effect: 'Allow', Action: ['admin:*'] }];

function refuse({ accessKey }: Pick<Caller, 'accessKey'>, reason: string): never {
  throw new UsageError(
    `Nothing was changed, because the file would lock out ${accessKey}, whose credentials apply it: ${reason}.`,
    'Declare these credentials as they are, or apply the file with other ones.',
  );
}

/**
 * The first of ADMIN_ACTIONS that the caller could lose if its statements change from `before` to `after`. Conditions
 * are not evaluated, so the worst is assumed: a new condition fails in an Allow, and holds in a Deny.
 */
function lostAction(before: readonly Json[], after: readonly Json[]): string | undefined {
  return ADMIN_ACTIONS.find((action) => {
    const request = { action, bucket: '', key: '', conditionValues: () => undefined };
    const deciding = (statements: readonly Json[], decision: string): Json[] =>
      statements.filter(
        (statement) =>
          decide([parseStoredPolicy({ Statement: [withoutField(statement, 'Condition')] })], request) === decision,
      );
    const [had, has] = [deciding(before, 'allowed'), deciding(after, 'allowed')];
    const keepsAllow = has.some((statement) => !('Condition' in statement)) || notAmong(had, has).length === 0;
    return !keepsAllow || notAmong(deciding(after, 'denied'), deciding(before, 'denied')).length > 0;
  });
}

/** Throws UsageError. */
export function checkIdentityLockout({ transition, external }: CallerAccess): void {
  const { current, wanted } = transition;
  const { caller } = current;
  const { accessKey, user } = caller;
  const compare = (before: readonly Json[], after: readonly Json[], when = ''): void => {
    const action = lostAction(before, after);
    if (action !== undefined) refuse(caller, `they could lose ${action}${when}`);
  };
  for (const [section, name] of [
    ['accessKeys', accessKey],
    ['users', user],
  ] as const) {
    if (!current[section].has(name)) continue;
    if (!wanted[section].has(name)) refuse(caller, `${name} would be removed`);
    const field = transition.changedFields(section, name).find((one) => one === 'secretKey' || one === 'status');
    if (field !== undefined) refuse(caller, `the ${field} of ${name} would change`);
  }
  const [oldEnd = '', end = ''] = [current, wanted].map((state) => state.accessKeys.get(accessKey)?.expiration);
  // Expirations are compared as strings. `never` sorts after every ISO timestamp.
  if (end < oldEnd) refuse(caller, 'the key would expire earlier');
  const ofKey = ({ accessKeys }: IdentityState): readonly Json[] => {
    const { policy = {} } = accessKeys.get(accessKey) ?? {};
    return isEmpty(policy) ? UNRESTRICTED : statementsOf(policy);
  };
  compare(ofKey(current), ofKey(wanted));
  if (external !== undefined) {
    const changed = external.possible.filter((name) => transition.changedFields('policies', name).length > 0);
    for (const names of [external.certain, ...changed.map((name) => [...external.certain, name])])
      compare(statements(current, names), statements(wanted, names));
  }
  if (caller.kind !== 'built-in') return;
  const { before, after, stable, isAtomic, isSafe, endsSuspended } = transition.exposure(user);
  if (endsSuspended) refuse(caller, `a group of ${user} would be disabled`);
  compare(statements(current, before), statements(wanted, after));
  if (!isSafe) refuse(caller, `the permissions of ${user} cannot be changed in one step`);
  if (!isAtomic) compare(statements(current, before), statements(wanted, stable), ' during the change');
}

/**
 * Condition keys whose values can differ the next time that a file is applied, later or with another program. A Deny
 * with a condition on one of them is treated as if that condition held.
 */
const CHANGING_KEYS = /:(?:CurrentTime|EpochTime|UserAgent)$/i;
/** Condition keys whose values only the server knows. */
const SERVER_KEYS = /:(?:SourceIp|groups)$/i;

function withoutConditions(pattern: RegExp, { Condition = {}, ...statement }: Json): Json {
  const known = Object.entries(Condition as Readonly<Record<string, Json>>).flatMap(([operator, keys]) => {
    const left = Object.entries(keys).filter(([key]) => !pattern.test(key));
    return left.length > 0 ? [[operator, Object.fromEntries(left)] as const] : [];
  });
  return known.length > 0 ? { ...statement, Condition: Object.fromEntries(known) } : statement;
}

/**
 * Throws UsageError if a new Deny in a bucket policy could deny the caller one of BUCKET_ACTIONS. mts applies the Deny
 * statements of a bucket policy to everyone but the root user.
 * @param denials the new Deny statements, by bucket
 */
export async function checkBucketLockout(
  target: Target,
  denials: ReadonlyMap<string, readonly Json[]>,
  known: ServerIdentities | undefined,
): Promise<void> {
  if (denials.size === 0 || target.root !== undefined) return;
  const identities = known ?? (await identitiesIfPermitted(target));
  if (identities && isOwner(identities.caller)) return;
  const product = await target.s3.identify();
  for (const [bucket, added] of denials) {
    const Statement = added.map((denial) => withoutConditions(CHANGING_KEYS, denial));
    const requests = BUCKET_ACTIONS.map((action) => ({ action, bucket }));
    const asked = product === 'mts' ? unlessRefused(target.admin.ownPermissions(requests, { Statement })) : undefined;
    const denied =
      (await (asked && about(`Checking the policy of bucket ${bucket}`, asked)))?.denied ??
      estimate(target, identities, bucket, Statement, product === 'mts');
    const action = BUCKET_ACTIONS.find((_, index) => denied[index]);
    if (action !== undefined) refuse(target.s3.credentials, `the policy of bucket ${bucket} could deny them ${action}`);
  }
}

const identitiesIfPermitted = (target: Target): Promise<ServerIdentities | undefined> =>
  readIdentities(target).catch((error: Error) => {
    if (!isS3Error(error.cause)) throw error;
    return undefined;
  });

/**
 * Estimates whether each of `BUCKET_ACTIONS` may be denied, if the server cannot evaluate the statements for the
 * client.
 */
function estimate(
  { s3 }: Target,
  identities: ServerIdentities | undefined,
  bucket: string,
  denials: readonly Json[],
  isMts: boolean,
): readonly boolean[] {
  const { accessKey } = s3.credentials;
  const { user, claims } = identities?.caller ?? sessionOf(s3.credentials);
  // The groups of an LDAP caller are unknown here, so assume membership of every LDAP group that has a policy.
  const all = isMts && 'ldapUser' in claims ? [...(identities?.attached.groups.keys() ?? [])] : [];
  const names = principalNames({ accessKey, user, claims, groups: all.filter(isExternalGroup) });
  const values: Json = {
    ...claims,
    SecureTransport: String(s3.alias.url.startsWith('https:')),
    username: ldapNamesIn(claims)[0] ?? claims['username'] ?? user,
    userid: user,
    user: claims['ldapUser'],
  };
  const conditionValues = (name: string): string[] | undefined =>
    values[name] === undefined ? undefined : [values[name]].flat().map(String);
  const policy = parseBucketDenials({ Statement: denials.map((denial) => withoutConditions(SERVER_KEYS, denial)) });
  return BUCKET_ACTIONS.map(
    (action) => denialByBucket(policy, names, { action, bucket, key: '', conditionValues }) !== undefined,
  );
}
