/** Access keys (service accounts): credentials for applications, with their user's permissions or a subset. */
import { StorageError } from '../../../shared/base/index.js';
import {
  checkAccessKey,
  checkKeyAttributes,
  checkSecretKey,
  isNoPolicy,
  KEY_POLICY_LENGTH_MAX,
  validatePolicy,
} from '../../../shared/policy/index.js';
import { newAccessKey, newSecretKey } from '../accounts/key-text.js';
import { objectOf, pathOf, type Account, type Document } from '../accounts/documents.js';
import { signToken, tokenClaims, type Claims } from '../accounts/session-token.js';
import { temporaryKeysOf } from '../accounts/temporary.js';
import type { Draft } from './draft.js';
import { accessKeyOf, refuseSiteKey } from './known.js';
import { removeDerived, statusOf } from './users.js';

const NEVER = '1970-01-01T00:00:00Z';

/** The settable attributes of an access key; undefined leaves one unchanged. */
export interface AccessKeyInfo {
  readonly secretKey?: string | undefined;
  readonly isEnabled?: boolean | undefined;
  readonly name?: string | undefined;
  readonly description?: string | undefined;
  /** An undefined `ms` means no expiration. */
  readonly expires?: { readonly ms: number | undefined } | undefined;
  /** The policy that restricts the key; with an empty document, it inherits all of the user's permissions. */
  readonly policy?: unknown;
}

export interface NewAccessKey extends AccessKeyInfo {
  /** Generated if omitted, like the secret key. */
  readonly accessKey?: string | undefined;
  readonly user: string;
  /** The user's groups and claims from an external identity provider. */
  readonly groups: readonly string[];
  readonly claims: Claims;
}

export async function addAccessKey(draft: Draft, options: NewAccessKey): Promise<Account> {
  refuseSiteKey(options.accessKey);
  return putAccessKey(draft, options, false);
}

/**
 * Creates or replaces an access key from an export. It takes one write, so if the import is refused, the existing key
 * stays as it is. The limits on the name, description and lifetime of new keys do not apply, because the exporting
 * server may have had different limits.
 */
export function importAccessKey(draft: Draft, options: NewAccessKey): Promise<Account> {
  return putAccessKey(draft, options, true);
}

async function putAccessKey(draft: Draft, options: NewAccessKey, isImport: boolean): Promise<Account> {
  if (!isImport) checkKeyAttributes(options, draft.nowMs);
  const { directory, root } = draft;
  const { user, groups, claims } = options;
  if ((options.accessKey === undefined) !== (options.secretKey === undefined))
    throw new StorageError('secret-key-invalid', 'Specify both the access key and the secret key, or neither');
  const { accessKey = newAccessKey(), secretKey = newSecretKey() } = options;
  checkAccessKey(accessKey);
  if (accessKey === user || accessKey === root)
    throw new StorageError('identity-refused', `${accessKey} is a user name and cannot also be an access key`);
  if (directory.account(accessKey) !== undefined && !(isImport && directory.accessKeys.has(accessKey)))
    throw new StorageError('access-key-taken', `The access key ${accessKey} already exists; choose another one`);
  if (directory.accessKeys.has(user))
    throw new StorageError('access-key-taken', `${user} is an access key; only a user can own access keys`);
  const credentials = changed(
    { accessKey, parentUser: user, status: 'on', expiration: NEVER, ...(groups.length > 0 && { groups }) },
    { ...claims, accessKey, parent: user, 'sa-policy': 'inherited-policy' },
    { ...options, secretKey },
  );
  return write(draft, accessKey, credentials);
}

export async function updateAccessKey(draft: Draft, accessKey: string, attributes: AccessKeyInfo): Promise<Account> {
  const { sessionToken } = accessKeyOf(draft, accessKey);
  checkKeyAttributes(attributes, draft.nowMs);
  const credentials = objectOf((await draft.read(pathOf.accessKey(accessKey)))?.['credentials']) ?? {};
  return write(draft, accessKey, changed(credentials, tokenClaims(sessionToken), attributes));
}

export async function removeAccessKey(draft: Draft, accessKey: string): Promise<void> {
  accessKeyOf(draft, accessKey);
  await draft.remove(pathOf.accessKey(accessKey));
}

/** Revokes a user's temporary credentials; a non-empty `kind` selects those with that `tokenRevokeType`. */
export async function revokeTemporary(draft: Draft, user: string, kind: string): Promise<void> {
  await removeDerived(draft, temporaryKeysOf(draft.directory, user, kind));
}

/** Removes up to `limit` expired temporary credentials. Returns true if more may remain. */
export async function removeExpired(draft: Draft, limit: number): Promise<boolean> {
  const expired = [...draft.directory.temporary].flatMap(([accessKey, { expiresMs = Infinity }]) =>
    expiresMs <= draft.nowMs ? [accessKey] : [],
  );
  await removeDerived(draft, expired.slice(0, limit));
  return expired.length > limit;
}

async function write(draft: Draft, accessKey: string, credentials: Document): Promise<Account> {
  await draft.write(pathOf.accessKey(accessKey), { version: 1, credentials, updatedAt: draft.updatedAt });
  return accessKeyOf(draft, accessKey);
}

/**
 * Returns a key's stored credentials with `attributes` applied. The session token holds the key's policy, and is signed
 * again with the key's secret key.
 */
function changed(before: Document, claims: Claims, attributes: AccessKeyInfo): Document {
  const { name, description, expires, isEnabled } = attributes;
  const secretKey = attributes.secretKey ?? String(before['secretKey']);
  if (attributes.secretKey !== undefined) checkSecretKey(secretKey);
  return {
    ...before,
    secretKey,
    sessionToken: signToken(attributes.policy === undefined ? claims : narrowed(claims, attributes), secretKey),
    ...(isEnabled !== undefined && { status: statusOf(isEnabled) }),
    ...(name !== undefined && { name }),
    ...(description !== undefined && { description }),
    ...(expires !== undefined && { expiration: expirationOf(expires.ms) }),
  };
}

function narrowed(before: Claims, { policy }: AccessKeyInfo): Claims {
  const { sessionPolicy: _, ...claims } = before;
  // Validate first: a policy whose only field is misspelt would otherwise count as empty, and restrict nothing.
  const text = JSON.stringify(validatePolicy(policy ?? {}));
  if (isNoPolicy(policy)) return { ...claims, 'sa-policy': 'inherited-policy' };
  if (Math.min(text.length, JSON.stringify(policy).length) > KEY_POLICY_LENGTH_MAX)
    throw new StorageError(
      'policy-too-large',
      `The policy of an access key must not exceed ${KEY_POLICY_LENGTH_MAX} characters`,
    );
  return { ...claims, 'sa-policy': 'embedded-policy', sessionPolicy: Buffer.from(text).toString('base64') };
}

const expirationOf = (ms: number | undefined): string =>
  ms === undefined ? NEVER : new Date(ms).toISOString().replace(/\.\d+/, '');
