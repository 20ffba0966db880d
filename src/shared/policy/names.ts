/** Validates names and keys by the rules of MinIO, which can open the same drives. */
import { StorageError } from '../base/index.js';

/** Lengths are counted in UTF-8 bytes, so two non-ASCII characters already reach the minimum of 3. */
const ACCESS_KEY = { min: 3, max: 20 };
const SECRET_KEY = { min: 8, max: 40 };
export const USER_SECRET_LENGTH_MAX = 1024;
const LASTS_MS = { min: 15 * 60_000, max: 365 * 24 * 3_600_000 };
/** The display name of an access key. As in MinIO, it must start with a letter. Control characters are refused. */
const NAME = /^[a-z]\P{Cc}*$/iu;
const NAME_BYTES_MAX = 32;
const DESCRIPTION_BYTES_MAX = 256;

const fits = (text: string, { min, max }: { readonly min: number; readonly max: number }): boolean =>
  Buffer.byteLength(text) >= min && Buffer.byteLength(text) <= max;

/** Throws access-key-invalid. Users may have longer names than access keys. */
export function checkUserName(name: string): void {
  if (!fits(name, { ...ACCESS_KEY, max: Infinity }) || /[=,]/.test(name))
    throw new StorageError(
      'access-key-invalid',
      `A user name must have at least ${ACCESS_KEY.min} characters and must not contain "=" or ","`,
    );
  checkName('user', name);
}

/** Throws access-key-invalid. */
export function checkAccessKey(name: string): void {
  // A comma would end the key in the Authorization header.
  if (!fits(name, ACCESS_KEY) || name.includes(','))
    throw new StorageError(
      'access-key-invalid',
      `An access key must have ${ACCESS_KEY.min} to ${ACCESS_KEY.max} characters and must not contain ","`,
    );
  checkName('access key', name);
}

/** True for the name of an LDAP group; no local group can have such a name. */
export const isExternalGroup = (name: string): boolean => /[=,]/.test(name);

/** Throws name-invalid. */
export function checkGroupName(name: string): void {
  if (isExternalGroup(name)) throw new StorageError('name-invalid', 'A group name must not contain "=" or ","');
  checkName('group', name);
}

/** Throws name-invalid, policy-name-invalid. */
export function checkPolicyName(name: string): void {
  checkName('policy', name);
  if (name.includes(',')) throw new StorageError('policy-name-invalid', 'A policy name must not contain a comma');
}

/** Throws secret-key-invalid. */
export function checkSecretKey(secret: string, max = SECRET_KEY.max): void {
  if (!fits(secret, { ...SECRET_KEY, max }))
    throw new StorageError('secret-key-invalid', `A secret key must have ${SECRET_KEY.min} to ${max} characters`);
}

/**
 * Checks that a name can be part of the path under which its user, group, key or policy is stored. Throws name-invalid.
 */
export function checkName(kind: string, name: string): void {
  const parts = name.split('/');
  if (name.trim() !== name || parts.some((part) => part === '' || part === '.' || part === '..'))
    throw new StorageError(
      'name-invalid',
      `${JSON.stringify(name)} is not a valid ${kind} name: it must not be empty, start or end with a space, or have an empty, "." or ".." path segment`,
    );
  if (Buffer.byteLength(name) > 255 || /[\p{Cc}\uFFFD]/u.test(name))
    throw new StorageError('name-invalid', `The ${kind} name must not exceed 255 bytes or contain control characters`);
}

interface KeyAttributes {
  readonly name?: string | undefined;
  readonly description?: string | undefined;
  readonly expires?: { readonly ms: number | undefined } | undefined;
}

/** Checks the attributes of a new or changed access key. Throws name-invalid, duration-invalid. */
export function checkKeyAttributes({ name = '', description = '', expires }: KeyAttributes, nowMs: number): void {
  if (name !== '' && (!NAME.test(name) || Buffer.byteLength(name) > NAME_BYTES_MAX))
    throw new StorageError(
      'name-invalid',
      `The name of an access key must start with a letter, and have at most ${NAME_BYTES_MAX} bytes and no control characters`,
    );
  if (Buffer.byteLength(description) > DESCRIPTION_BYTES_MAX)
    throw new StorageError('name-invalid', `The description must not exceed ${DESCRIPTION_BYTES_MAX} bytes`);
  if (expires?.ms !== undefined && (expires.ms < nowMs + LASTS_MS.min || expires.ms > nowMs + LASTS_MS.max))
    throw new StorageError('duration-invalid', 'An access key must expire between 15 minutes and 365 days from now');
}
