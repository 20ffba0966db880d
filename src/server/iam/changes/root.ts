/** Migrates access keys after the root user is renamed. */
import { StorageError } from '../../../shared/base/index.js';
import { objectOf, pathOf } from '../accounts/documents.js';
import { signToken, tokenClaims } from '../accounts/session-token.js';
import type { Draft } from './draft.js';

/**
 * Reassigns the access keys of `formerName`, the root user's previous name, to the current root name. Returns the
 * number of keys. Throws identity-refused if `formerName` is the name of another user, who owns the keys.
 */
export async function adoptRoot(draft: Draft, formerName: string): Promise<number> {
  const { directory, root } = draft;
  if (formerName === root) return 0;
  const keys = directory.derivedFrom(formerName).filter((accessKey) => directory.accessKeys.has(accessKey));
  const isOfAnotherUser = (accessKey: string): boolean => {
    const claims = tokenClaims(directory.accessKeys.get(accessKey)?.sessionToken ?? '');
    return directory.users.has(formerName) || 'ldapUser' in claims || 'iss' in claims;
  };
  if (keys.some(isOfAnotherUser))
    throw new StorageError(
      'identity-refused',
      `The access keys of ${JSON.stringify(formerName)} were not moved to the root user, because another user has ` +
        'that name; check the previous root user name',
    );
  for (const accessKey of keys) {
    const path = pathOf.accessKey(accessKey);
    const document = await draft.read(path);
    const credentials = objectOf(document?.['credentials']) ?? {};
    const claims = { ...tokenClaims(String(credentials['sessionToken'])), parent: root };
    const sessionToken = signToken(claims, String(credentials['secretKey']));
    await draft.write(path, {
      ...document,
      credentials: { ...credentials, parentUser: root, sessionToken },
      updatedAt: draft.updatedAt,
    });
  }
  return keys.length;
}
