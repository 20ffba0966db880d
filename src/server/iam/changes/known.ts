/** Lookups that throw if the entity does not exist. */
import { StorageError } from '../../../shared/base/index.js';
import type { StoredPolicy } from '../accounts/directory.js';
import { SITE_ACCESS_KEY, type Account, type Group } from '../accounts/documents.js';
import type { Draft } from './draft.js';

type Known = Pick<Draft, 'directory'>;

/** Throws user-not-found, and identity-refused for access keys and the root user. */
export function userOf({ directory, root }: Pick<Draft, 'directory' | 'root'>, name: string): Account {
  refuseRoot({ root }, name, 'This operation is not allowed on the root user');
  const user = directory.users.get(name);
  if (user !== undefined) return user;
  if (directory.account(name) !== undefined)
    throw new StorageError('identity-refused', `${name} is an access key, not a user`);
  throw userNotFound(name);
}

/**
 * Provisioning tools detect that a user, group, policy or access key was deleted by the first words of the not-found
 * messages in this file, so those words must not change.
 */
export const userNotFound = (name: string): StorageError =>
  new StorageError('user-not-found', `The specified user does not exist: ${JSON.stringify(name)}`);

export function refuseRoot({ root }: Pick<Draft, 'root'>, name: string, why: string): void {
  if (name === root) throw new StorageError('identity-refused', why);
}

export function refuseSiteKey(name: string | undefined): void {
  if (name === SITE_ACCESS_KEY) throw new StorageError('identity-refused', `${name} is reserved for site replication`);
}

/** Throws group-not-found. */
export function knownGroup({ directory }: Known, group: string): Group {
  const known = directory.groups.get(group);
  if (known === undefined)
    throw new StorageError('group-not-found', `The specified group does not exist: ${JSON.stringify(group)}`);
  return known;
}

/** Throws access-key-not-found. */
export function accessKeyOf({ directory }: Known, accessKey: string): Account {
  const account = directory.accessKeys.get(accessKey);
  if (account === undefined) throw accessKeyNotFound(accessKey);
  return account;
}

export const accessKeyNotFound = (accessKey: string): StorageError =>
  new StorageError(
    'access-key-not-found',
    `The specified service account is not found: the access key ${JSON.stringify(accessKey)} does not exist`,
  );

/** Throws policy-not-found. */
export function policyOf({ directory }: Known, name: string): StoredPolicy {
  const policy = directory.policy(name);
  if (policy === undefined)
    throw new StorageError('policy-not-found', `The canned policy does not exist: ${JSON.stringify(name)}`);
  return policy;
}
