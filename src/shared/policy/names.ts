/** Validates names and keys by the rules of MinIO, which can open the same drives. */
import { StorageError } from '../base/index.js';

/** In UTF-8 bytes: in some scripts, two characters are a valid name. */
const ACCESS_KEY = { min: 3, max: 20 };
const SECRET_KEY = { min: 8, max: 40 };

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

/** Throws secret-key-invalid. */
export function checkSecretKey(secret: string, max = SECRET_KEY.max): void {
  if (!fits(secret, { ...SECRET_KEY, max }))
    throw new StorageError('secret-key-invalid', `A secret key must have ${SECRET_KEY.min} to ${max} characters`);
}

/** Names are parts of paths. Throws name-invalid. */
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
