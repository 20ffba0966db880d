/** Creates, disables and removes users, including everything that they own. */
import { StorageError } from '../../../shared/base/index.js';
import { checkSecretKey, checkUserName, USER_SECRET_LENGTH_MAX } from '../../../shared/policy/index.js';
import { objectOf, pathOf, SITE_ACCESS_KEY } from '../accounts/documents.js';
import { tokenClaims, type Claims } from '../accounts/session-token.js';
import type { Draft } from './draft.js';
import { leaveGroup } from './groups.js';
import { refuseRoot, refuseSiteKey, userOf } from './known.js';
import { checkSshKeys } from './ssh-keys.js';

interface UserFields {
  readonly secretKey: string;
  readonly isEnabled: boolean;
  /** The user's SSH public keys. Undefined keeps those of an existing user. */
  readonly sshKeys?: readonly string[] | undefined;
}

/** Creates or updates a user. An existing user gets the new secret key and keeps their policies and groups. */
export async function putUser(
  draft: Draft,
  name: string,
  { secretKey, isEnabled, sshKeys }: UserFields,
): Promise<void> {
  refuseRoot(draft, name, 'To change the root user, restart the server with new root credentials');
  const existing = draft.directory.users.get(name);
  if (existing === undefined) {
    checkUserName(name);
    refuseSiteKey(name);
    if (draft.directory.account(name) !== undefined)
      throw new StorageError('identity-refused', `${name} is already an access key and cannot also be a user name`);
  }
  checkSecretKey(secretKey, USER_SECRET_LENGTH_MAX);
  checkSshKeys(sshKeys ?? []);
  if (existing === undefined) await removeOrphans(draft, name);
  await draft.write(pathOf.user(name), {
    version: 1,
    credentials: { accessKey: name, secretKey, expiration: '1970-01-01T00:00:00Z', status: statusOf(isEnabled) },
    // After a user's last SSH key is removed, an empty list stays, so that importing an export removes that key on
    // another server too. A user who never had a key gets no field.
    sshKeys: sshKeys?.length === 0 ? existing?.sshKeys && [] : (sshKeys ?? existing?.sshKeys),
    createdAt: existing === undefined ? draft.updatedAt : existing.createdAt,
    updatedAt: draft.updatedAt,
  });
}

/** Removes the credentials of an earlier account with this name, which would get the permissions of the new user. */
async function removeOrphans(draft: Draft, name: string): Promise<void> {
  const { directory } = draft;
  const orphans = directory.derivedFrom(name);
  if (orphans.some((accessKey) => isExternal(tokenClaims(directory.account(accessKey)?.sessionToken ?? ''))))
    throw new StorageError('identity-refused', `${name} is the name of a user of an identity provider`);
  await removeDerived(draft, orphans);
}

export const isExternal = (claims: Claims): boolean => ['sub', 'roleArn', 'ldapUser'].some((claim) => claim in claims);

export async function setUserStatus(draft: Draft, name: string, isEnabled: boolean): Promise<void> {
  userOf(draft, name);
  const document = await draft.read(pathOf.user(name));
  const credentials = { ...objectOf(document?.['credentials']), status: statusOf(isEnabled) };
  await draft.write(pathOf.user(name), { ...document, credentials, updatedAt: draft.updatedAt });
}

/**
 * Removes the user's memberships, credentials and policy attachments first and the user last, so that an interrupted
 * removal can be repeated.
 */
export async function removeUser(draft: Draft, name: string): Promise<void> {
  userOf(draft, name);
  const { directory } = draft;
  const siteKey = directory.accessKeys.get(SITE_ACCESS_KEY);
  if (siteKey?.parent === name && siteKey.isEnabled)
    throw new StorageError('identity-refused', `The user ${name} owns ${SITE_ACCESS_KEY}, which site replication uses`);
  for (const group of directory.groupsOf(name)) await leaveGroup(draft, group, [name]);
  await removeDerived(draft, directory.derivedFrom(name));
  await draft.remove(pathOf.attachedToUser(name));
  await draft.remove(pathOf.user(name));
}

/** Removes access keys and temporary credentials. */
export async function removeDerived(draft: Draft, accessKeys: readonly string[]): Promise<void> {
  await draft.each(accessKeys, (accessKey) =>
    draft.remove(draft.directory.accessKeys.has(accessKey) ? pathOf.accessKey(accessKey) : pathOf.temporary(accessKey)),
  );
}

export const statusOf = (isEnabled: boolean): 'on' | 'off' => (isEnabled ? 'on' : 'off');
