/** Keeps the credentials of LDAP users in step with the LDAP directory: their existence, groups and login names. */
import { groupBy } from '../../../shared/base/index.js';
import { ldapNamesIn } from '../../../shared/policy/index.js';
import { objectOf, pathOf, type Account, type Document } from '../accounts/documents.js';
import { tokenClaims } from '../accounts/session-token.js';
import type { LdapSource } from '../sources/ldap.js';
import type { Changes, Draft } from './draft.js';
import { removeDerived } from './users.js';

const FAILURES_PER_CHECK = 3;

interface LdapSync {
  /** Users who have left the directory; their credentials were removed. */
  readonly left: readonly string[];
  /** Users who could not be checked or updated. One user's failure does not stop the others. */
  readonly failures: readonly { readonly user: string; readonly error: unknown }[];
}

/** Throws if the directory is unreachable or shows no user base DN; nothing is removed then. */
export async function syncLdapUsers(changes: Changes, ldap: LdapSource): Promise<LdapSync> {
  await ldap.checkUsersVisible();
  const left: string[] = [];
  const failures = await forEachUser(changes, ldap, async (user, accounts) => {
    if (!(await followUser(changes, ldap, user, accounts))) left.push(user);
  });
  return { left, failures };
}

/**
 * Gives credentials the current login names of their user. MinIO and mts 0.4 stored the name as it was typed. Throws
 * if the directory is unreachable.
 */
export function syncLdapNames(changes: Changes, ldap: LdapSource, signal: AbortSignal): Promise<LdapSync['failures']> {
  const namesIn = (account: Account): readonly string[] =>
    account.ldapNames ?? ldapNamesIn(tokenClaims(account.sessionToken));
  return forEachUser(changes, ldap, async (user, accounts) => {
    const ofLdap = accounts.filter(({ sessionToken }) => 'ldapUser' in tokenClaims(sessionToken));
    for (const [typed, some] of groupBy(ofLdap, (account) => namesIn(account)[0] ?? '')) {
      if (signal.aborted) return;
      const names = await ldap.namesOf(typed || undefined, user);
      const stale = some.filter((account) => JSON.stringify(namesIn(account)) !== JSON.stringify(names));
      if (names.length > 0 && stale.length > 0)
        await changes.make((draft) => amend(draft, stale, { mtsLdapNames: names }));
    }
  });
}

async function forEachUser(
  changes: Changes,
  ldap: LdapSource,
  visit: (user: string, accounts: readonly Account[]) => Promise<void>,
): Promise<LdapSync['failures']> {
  const { accessKeys, temporary } = await changes.latest();
  const derived = [...accessKeys.values(), ...temporary.values()].filter(({ parent }) => ldap.isUser(parent));
  const failures: LdapSync['failures'][number][] = [];
  for (const [user, accounts] of groupBy(derived, ({ parent }) => parent)) {
    try {
      await visit(user, accounts);
    } catch (error) {
      failures.push({ user, error });
      // After every few failures, check the LDAP server. If it is down, the check throws and ends the loop, which would
      // otherwise wait for a timeout for every remaining user.
      if (failures.length % FAILURES_PER_CHECK === 0) await ldap.checkUsersVisible();
    }
  }
  return failures;
}

/** Updates a user's credentials from the LDAP directory. If the user has left it, removes them and returns false. */
async function followUser(
  changes: Changes,
  ldap: LdapSource,
  user: string,
  accounts: readonly Account[],
): Promise<boolean> {
  const claims = accounts.map(({ sessionToken }) => tokenClaims(sessionToken));
  const claimed = (name: string): string | undefined =>
    claims.map((one) => one[name]).find((value) => typeof value === 'string');
  const written = claimed('ldapActualUser') ?? user;
  if (!(await ldap.hasUser(written))) {
    await changes.make((draft) => removeDerived(draft, draft.directory.derivedFrom(user)));
    return false;
  }
  const groups = await ldap.groupsOf(claimed('ldapUsername') ?? '', written);
  const stale = accounts.filter((account) => !isSame(account.groups, groups));
  if (stale.length > 0) await changes.make((draft) => amend(draft, stale, { groups }, { updatedAt: draft.updatedAt }));
  return true;
}

const isSame = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((group) => other.includes(group));

async function amend(
  draft: Draft,
  accounts: readonly Account[],
  ofCredentials: Document,
  ofDocument: Document = {},
): Promise<void> {
  for (const { accessKey, parent } of accounts) {
    const isKey = draft.directory.accessKeys.has(accessKey);
    const path = isKey ? pathOf.accessKey(accessKey) : pathOf.temporary(accessKey);
    const document = await draft.read(path);
    const credentials = objectOf(document?.['credentials']);
    // Skip an access key that has been deleted, or created again for another user, since `accounts` was read.
    if (credentials?.['parentUser'] === parent)
      await draft.write(path, { ...document, credentials: { ...credentials, ...ofCredentials }, ...ofDocument });
  }
}
