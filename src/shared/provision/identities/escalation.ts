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

/** The user or access key that the server would refuse to such a caller under any of its settings. */
export function escalationIn({ transition, before, after }: CallerAccess): string | undefined {
  const { current, wanted } = transition;
  const { caller } = current;
  const limits = [parsed(before), parsed(after)];
  // `never` sorts after every time.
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
    // A new user gets the secret key before their groups, unless that order is unsafe.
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
