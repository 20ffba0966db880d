/** Resolves the ways to name an LDAP user or group to the DN under which their policies and credentials are stored. */
import { ldapNamesIn, normalName, readableName } from '../../../shared/policy/index.js';
import { tokenClaims, type Attachment } from '../../iam/index.js';
import type { AdminContext } from '../context.js';

type Kind = 'user' | 'group';

/** The LDAP users or groups that have policies, by DN. */
export async function ldapHolders(context: AdminContext, kind: Kind): Promise<ReadonlyMap<string, Attachment>> {
  const attachments = await attachmentsOf(context, kind);
  const { ldap } = context.authority.sources();
  if (ldap === undefined) return new Map();
  const isHolder = (name: string): boolean => (kind === 'user' ? ldap.isUser(name) : ldap.isGroup(name));
  // Leave out certificate users (`tls:…`, `tls/…`), whose names can end like a DN.
  return new Map([...attachments].filter(([name]) => !/^tls[:/]/.test(name) && isHolder(name)));
}

/**
 * Returns the normalized DN of a user or group, or undefined if there is none. `name` is a DN in any spelling, or a
 * user's login name. A user or group that was removed from the LDAP directory is still found by DN, as long as policies
 * are attached to that DN. Throws outsider-refused if the LDAP directory is needed and unreachable.
 */
export async function ldapName(context: AdminContext, kind: Kind, name: string): Promise<string | undefined> {
  const attachments = await attachmentsOf(context, kind);
  const { ldap } = context.authority.sources();
  const normal = normalName(name);
  if (normal !== undefined && attachments.has(normal)) return normal;
  const found = await (kind === 'user' ? ldap?.userNamed(name) : ldap?.groupNamed(name));
  if (found !== undefined || !name.includes('=')) return found;
  // The name may have been copied from the output of `policy-entities`, which prints DNs without their escapes. So
  // compare it with the stored DNs in that form.
  const spellings = [name, readableName(normal ?? name)].map((one) => one.toLowerCase());
  const stored = [...attachments.keys()].filter((one) => spellings.includes(readableName(one).toLowerCase()));
  return stored.length === 1 ? stored[0] : undefined;
}

/**
 * Resolves a name to the users whose temporary credentials are to be revoked. A user who has left the LDAP directory is
 * found by the DN and login names in their temporary credentials.
 */
export async function sessionOwners(
  { changes, authority }: AdminContext,
  name: string,
  isLdap: boolean,
): Promise<readonly string[]> {
  const directory = await changes.latestDependents();
  if (!isLdap && (name === changes.root || directory.users.has(name) || directory.derivedFrom(name).length > 0))
    return [name];
  const current = await authority.sources().ldap?.userNamed(name);
  if (current !== undefined) return [current];
  const wanted = [name.trim(), readableName(normalName(name) ?? name)].map((one) => one.toLowerCase());
  const owners = [...directory.temporary.values()].flatMap(({ parent, ldapNames = [], sessionToken }) => {
    const claims = parent.includes('=') ? tokenClaims(sessionToken) : {};
    const names = 'ldapUser' in claims ? [readableName(parent), ...ldapNames, ...ldapNamesIn(claims)] : [];
    return names.some((one) => wanted.includes(one.toLowerCase())) ? parent : [];
  });
  return owners.length === 0 ? [name] : [...new Set(owners)];
}

async function attachmentsOf({ changes }: AdminContext, kind: Kind): Promise<ReadonlyMap<string, Attachment>> {
  const { externalAttachments, groupAttachments } = await changes.directory();
  return kind === 'user' ? externalAttachments : groupAttachments;
}
