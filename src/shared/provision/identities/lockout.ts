/** Refuses a plan after which, or during which, the caller could not apply a file any more. */
import { UsageError } from '../../base/index.js';
import { decide, denialByBucket, parseBucketDenials, parseStoredPolicy } from '../../policy/index.js';
import { denialsOf, notAmong, statementsOf, type PolicyUpdate } from '../documents.js';
import { isEmpty, withoutField, type Json } from '../types.js';
import type { Caller, IdentityState, ServerIdentities } from './state.js';
import type { Transition } from './transition.js';

/** With these, a caller can get any other permission back. */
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

function refuse({ accessKey }: Caller, reason: string): never {
  throw new UsageError(
    `Nothing was changed, because the file would lock out ${accessKey}, whose credentials apply it: ${reason}.`,
    'Declare these credentials as they are, or apply the file with other ones.',
  );
}

/** Conditions are not evaluated: a new one may or may not hold, so it counts against the caller. */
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
export function checkIdentityLockout(transition: Transition): void {
  const { current, wanted } = transition;
  const { caller } = current;
  const { accessKey, user } = caller;
  const statements = (state: IdentityState, names: readonly string[]): Json[] =>
    names.flatMap((name) => statementsOf(state.policies.get(name)?.policy));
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
  // `never` sorts after every time.
  if (end < oldEnd) refuse(caller, 'the key would expire earlier');
  const ofKey = ({ accessKeys }: IdentityState): readonly Json[] => {
    const { policy = {} } = accessKeys.get(accessKey) ?? {};
    return isEmpty(policy) ? UNRESTRICTED : statementsOf(policy);
  };
  compare(ofKey(current), ofKey(wanted));
  // Only the identity provider knows which policies its user has.
  if (caller.kind === 'external')
    for (const name of current.policies.keys())
      if (transition.changedFields('policies', name).length > 0)
        compare(statements(current, [name]), statements(wanted, [name]));
  if (caller.kind !== 'built-in') return;
  const { before, after, stable, isAtomic, isSafe, endsSuspended } = transition.exposure(user);
  if (endsSuspended) refuse(caller, `a group of ${user} would be disabled`);
  compare(statements(current, before), statements(wanted, after));
  if (!isSafe) refuse(caller, `the permissions of ${user} cannot be changed in one step`);
  if (!isAtomic) compare(statements(current, before), statements(wanted, stable), ' during the change');
}

/** A client does not know the address and time that the server will see, so such a condition may hold. */
function withoutUnknownConditions({ Condition = {}, ...statement }: Json): Json {
  const known = Object.entries(Condition as Readonly<Record<string, Json>>).flatMap(([operator, keys]) => {
    const left = Object.entries(keys).filter(([key]) => !/:(?:SourceIp|CurrentTime|EpochTime|UserAgent)$/i.test(key));
    return left.length > 0 ? [[operator, Object.fromEntries(left)] as const] : [];
  });
  return known.length > 0 ? { ...statement, Condition: Object.fromEntries(known) } : statement;
}

/** mts applies the denials of a bucket policy to everyone but the root user. Throws UsageError. */
export function checkBucketLockout(
  { accessKeys, caller }: Pick<ServerIdentities, 'accessKeys' | 'caller'>,
  { bucket = '', before, after }: PolicyUpdate,
  isSecure: boolean,
): void {
  if (caller.kind === 'root' && isEmpty(accessKeys.get(caller.accessKey)?.policy ?? {})) return;
  const values: Readonly<Record<string, string[]>> = {
    SecureTransport: [String(isSecure)],
    username: [caller.user],
    userid: [caller.user],
  };
  const names = { exact: [caller.user, caller.accessKey], ofDirectory: [caller.user.toLowerCase()] };
  const denials = parseBucketDenials({
    Statement: notAmong(denialsOf(after), denialsOf(before)).map(withoutUnknownConditions),
  });
  const action = BUCKET_ACTIONS.find((one) =>
    denialByBucket(denials, names, { action: one, bucket, key: '', conditionValues: (name) => values[name] }),
  );
  if (action !== undefined) refuse(caller, `the policy of bucket ${bucket} could deny them ${action}`);
}
