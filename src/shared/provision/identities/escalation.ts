/**
 * Predicts an mts server's refusal: a caller who may not attach policies cannot create credentials that exceed its own.
 *
 * The caller is the account whose credentials apply a provisioning file.
 */
import { isWithin, parseStoredPolicy, type Permissions } from '../../policy/index.js';
import { statementsOf } from '../documents.js';
import { isEmpty } from '../types.js';
import { statementsIn, type CallerAccess, type Layers } from './caller.js';

const parsed = (layers: Layers): Permissions => layers.map((Statement) => [parseStoredPolicy({ Statement })]);

/**
 * Names the first user or access key whose credentials would have more permissions, or last longer, than the caller's.
 * It reports only what the server would refuse regardless of whether it evaluates policies by AWS's or MinIO's rules.
 */
export function escalationIn({ transition, before, after }: CallerAccess): string | undefined {
  const { current, wanted } = transition;
  const { caller } = current;
  const limits = [parsed(before), parsed(after)];
  // Expirations are compared as strings. `never` sorts after every ISO timestamp.
  const end = wanted.accessKeys.get(caller.accessKey)?.expiration ?? 'never';
  const exceeds = (user: string, layers: Layers, expiration: string): boolean => {
    const [permissions, isSameUser] = [parsed(layers), user === caller.user];
    const isUnder = (limit: Permissions): boolean =>
      (['aws', 'minio'] as const).some((rules) => isWithin(permissions, limit, { isSameUser, rules }));
    return expiration > end || !limits.some(isUnder);
  };
  for (const name of wanted.users.keys()) {
    if (!transition.changedFields('users', name).includes('secretKey')) continue;
    const exposure = transition.exposure(name);
    // Choose the policies that the user has when the secret key is set. A new user gets the secret key before joining
    // their groups, unless the user would have too many permissions in between (`isSafe` is false).
    const names = current.users.has(name) || !exposure.isSafe ? exposure.after : exposure.before;
    if ((current.users.has(name) || names.length > 0) && exceeds(name, [statementsIn(wanted, names)], 'never'))
      return `user ${name}`;
  }
  for (const [name, { user, secretKey, status, policy, expiration }] of wanted.accessKeys) {
    const old = current.accessKeys.get(name);
    const isWidened =
      old?.secretKey !== secretKey ||
      expiration > old.expiration ||
      (status === 'enabled' && old.status !== status) ||
      transition.changedFields('accessKeys', name).includes('policy');
    if (!isWidened) continue;
    const ofUser = wanted.users.has(user) ? [statementsIn(wanted, transition.exposure(user).after)] : [];
    if (exceeds(user, isEmpty(policy) ? ofUser : [...ofUser, statementsOf(policy)], expiration))
      return `access key ${name}`;
  }
  return undefined;
}
