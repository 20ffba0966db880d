/** Generates a provisioning file that declares the buckets and identities of an existing server. */
import { isRecord, mapParallel, UsageError } from '../base/index.js';
import { BUILT_IN_DOCUMENTS } from '../policy/index.js';
import { writeYaml } from '../yaml/index.js';
import { readSettings, SETTING_NAMES } from './buckets/settings.js';
import { isSamePolicy } from './documents.js';
import { escapeReferences } from './file/references.js';
import { readIdentities, type ServerIdentities } from './identities/state.js';
import { CONCURRENCY, type Target } from './target.js';
import { ifSet, ROOT_USER, SECTION_NAMES, SECTIONS, type Json } from './types.js';

interface Export {
  readonly document: Json;
  readonly yaml: string;
  /** What the server has and the file lacks. */
  readonly warnings: readonly string[];
}

export async function exportServer(target: Target): Promise<Export> {
  const current = await readIdentities(target);
  if (current.held.size > 0)
    throw new UsageError('An "mts apply" is running or was interrupted.', 'Let it finish, or run it again.');
  const names = (await target.s3.listBuckets()).map(({ name }) => name);
  const buckets = await mapParallel(
    names,
    CONCURRENCY,
    async (name) => [name, await readSettings(target, name, SETTING_NAMES)] as const,
  );
  const sections: Readonly<Record<string, readonly (readonly [string, Json])[]>> = { buckets, ...declarable(current) };

  const variables = new Set<string>();
  const placeholder = (name: string): string => {
    const base = `SECRET_KEY_${name.replace(/\W/g, '_').toUpperCase()}`;
    let variable = base;
    for (let number = 2; variables.has(variable); number++) variable = `${base}_${number}`;
    variables.add(variable);
    return `$(env:${variable})`;
  };
  const document: Record<string, Json[]> = {};
  for (const section of SECTION_NAMES)
    for (const [name, entry] of (sections[section] ?? []).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      // Export empty lists too. An omitted `policies` or `members` is not compared, so a policy or member that is added
      // on the server later would not show as a difference from the file.
      const fields = Object.entries(entry).filter(
        ([field, value]) => Array.isArray(value) || ifSet(field, value) !== undefined,
      );
      const literal = escaped({ [SECTIONS[section].key]: name, ...Object.fromEntries(fields) }) as Json;
      (document[section] ??= []).push('secretKey' in entry ? { ...literal, secretKey: placeholder(name) } : literal);
    }
  const hasExternal = current.externalKeys.size > 0 || current.externalPolicies.size > 0;
  const warnings = hasExternal
    ? ['The access keys and policy attachments of LDAP and OpenID users are not exported.']
    : [];
  for (const [name, { user }] of current.accessKeys)
    if (!current.users.has(user) && !isRoot(current, user))
      warnings.push(
        `Access key ${name} belongs to ${user}, who is not a built-in user. If that is the root user, write "user: ${ROOT_USER}" to apply the file to another server.`,
      );
  return { document, yaml: writeYaml(document), warnings };
}

function escaped(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(escaped);
  if (!isRecord(value)) return typeof value === 'string' ? escapeReferences(value) : value;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [escapeReferences(name), escaped(member)]));
}

/**
 * The root user can be recognized only if the export runs with root credentials. With other credentials, the root
 * user's access keys look like those of a removed user.
 */
const isRoot = ({ caller }: ServerIdentities, user: string): boolean => caller.kind === 'root' && caller.user === user;

/** Leaves out unchanged built-in policies, expired keys, and references to entries that no longer exist. */
function declarable(current: ServerIdentities): Record<string, (readonly [string, Json])[]> {
  const { policies, users, groups, accessKeys } = current;
  const existing = (names: readonly string[]): string[] => names.filter((name) => policies.has(name));
  return {
    policies: [...policies].filter(
      ([name, { policy }]) =>
        !Object.hasOwn(BUILT_IN_DOCUMENTS, name) || !isSamePolicy(policy, BUILT_IN_DOCUMENTS[name] as Json),
    ),
    users: [...users].map(([name, user]) => [name, { ...user, policies: existing(user.policies) }]),
    groups: [...groups].map(([name, group]) => [
      name,
      { ...group, members: group.members.filter((user) => users.has(user)), policies: existing(group.policies) },
    ]),
    accessKeys: [...accessKeys]
      .filter(([, { expiration }]) => expiration === 'never' || Date.parse(expiration) > Date.now())
      .map(([name, key]) => [name, isRoot(current, key.user) ? { ...key, user: ROOT_USER } : key]),
  };
}
