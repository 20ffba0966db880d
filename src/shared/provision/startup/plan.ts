/**
 * Plans the changes of a starting server as `mts apply` does, but leaves out the fields of the provisioning file that
 * the server refuses or that would need a confirmation. `part` is a copy of the file's entries from which those fields
 * are removed.
 *
 * A risky change, such as one that could expire existing objects, needs the operator's confirmation. No operator is
 * present when a server starts.
 */
import { forEachParallel } from '../../base/index.js';
import { Support } from '../buckets/support.js';
import { denialsOf, statementsOf } from '../documents.js';
import type { ProvisioningFile } from '../file/read.js';
import { markOf } from '../identities/holds.js';
import { readIdentities, type ServerIdentities } from '../identities/state.js';
import { without } from '../identities/transition.js';
import { wantedIdentities } from '../identities/wanted.js';
import { makePlan, type Plan } from '../plan.js';
import { ChangeRefused, CONCURRENCY } from '../target.js';
import { nameSet, SECTION_NAMES, withoutField } from '../types.js';
import type { Declared, FieldPath, Json, Section } from '../types.js';
import { acceptedSettings } from './buckets.js';
import type { Skip, Start } from './types.js';

export type Part = Record<Section, Map<string, Json>>;

export const copyOf = (declared?: Declared): Part =>
  Object.fromEntries(SECTION_NAMES.map((section) => [section, new Map<string, Json>(declared?.[section])])) as Part;

/**
 * Changes nothing on the server.
 * @param failed the entries whose requests the server has rejected
 */
export async function planStart(
  start: Start,
  failed: readonly Skip[] = [],
): Promise<{ readonly file: ProvisioningFile; readonly plan: Plan; readonly skipped: readonly Skip[] }> {
  const { target } = start;
  const [part, support, skipped] = [copyOf(start.file.declared), new Support(target), [] as Skip[]];
  const file = { holdMark: markOf(start.file.declared), ...start.file, declared: part as Declared };
  await forEachParallel([...file.declared.buckets], CONCURRENCY, async (entry) => {
    const settings = await acceptedSettings(start, support, entry, (one) => skipped.push(one));
    if (settings === undefined) part.buckets.delete(entry[0]);
    else part.buckets.set(entry[0], settings);
  });
  // Repeat until the remaining entries can be planned. Skipping one entry can invalidate others: if one iteration skips
  // a new user, the next has to skip that user's group memberships.
  for (let found = failed; ;) {
    let refusal: Error | undefined;
    if (found.length === 0)
      try {
        const plan = await makePlan(target, file);
        const changed = plan.changes.find(({ kind, confirmation }) => kind === 'bucket' && confirmation !== undefined);
        if (changed !== undefined) return await planStart(start, failed);
        if (plan.confirmations.length === 0) return { file, plan, skipped };
        found = plan.confirmations.map((one) => ({ ...one, cause: 'confirmation' }));
      } catch (error) {
        if (!(error instanceof ChangeRefused)) throw error;
        [refusal, found] = [error, [refused(error)]];
      }
    const current = await readIdentities(target);
    const all = new Map(found.map((one) => [JSON.stringify(one.place), one]));
    const onRefusal = (error: ChangeRefused): unknown => all.set(JSON.stringify(error.place), refused(error));
    wantedIdentities(current, file, { prunes: false, nowMs: Date.now(), warnings: new Set(), onRefusal });
    const made = [...all.values()].filter(({ place }) => leaveOut(part, place, current));
    if (refusal !== undefined && made.length === 0) throw refusal;
    skipped.push(...made);
    for (const { place } of all.values()) if (place[0] === 'policies') withholdPolicy(part, place[1], current);
    found = [];
  }
}

const refused = ({ place, message }: ChangeRefused): Skip => ({ place, cause: 'refusal', reason: message });

/** Removes a field or a whole entry from `part`, or reduces the field to what is safe. False if `part` is unchanged. */
function leaveOut(part: Part, [section, name, field]: FieldPath, current: ServerIdentities): boolean {
  const entry = part[section].get(name);
  if (entry === undefined) return false;
  let rest: Json | undefined = withoutField(entry, String(field));
  if (field === 'members') {
    const exists = (user: string): boolean => current.users.has(user) || part.users.has(user);
    rest = { ...entry, members: (entry[field] as string[]).filter(exists) };
  } else if (field === 'policies' && (section === 'users' || section === 'groups')) {
    // A policy in the list does not exist, or its update was skipped. It may be meant as a Deny, or as the replacement
    // of one, so apply only the attachments and detachments that take access away.
    const [wanted, attached = []] = [entry[field] as string[], current.attached[section].get(name)];
    const policy = (one: string) =>
      (part.policies.get(one) ?? current.policies.get(one))?.['policy'] as Json | undefined;
    const allows = (one: string): boolean => statementsOf(policy(one)).length > denialsOf(policy(one)).length;
    const added = wanted.filter((one) => attached.includes(one) || !allows(one));
    const kept = without(attached, wanted).filter((one) => denialsOf(policy(one)).length > 0);
    rest = { ...entry, policies: nameSet([...added, ...kept]).filter((one) => policy(one) !== undefined) };
  } else if (field === 'user' && current.accessKeys.has(name))
    // The key belongs to another user than the file says, so the other fields are not meant for it. Only disabling is
    // safe.
    rest = entry['status'] === 'disabled' ? { status: 'disabled' } : undefined;
  else if (field === undefined || section === 'policies' || (section !== 'buckets' && !current[section].has(name)))
    // A new account needs all of its fields: a key without its expiration, for example, would never expire.
    rest = undefined;
  if (rest === undefined) part[section].delete(name);
  else part[section].set(name, rest);
  return JSON.stringify(rest) !== JSON.stringify(entry);
}

/** Keeps a policy whose update was skipped from being attached to anyone new, because it still has its old content. */
function withholdPolicy(part: Part, policy: string, current: ServerIdentities): void {
  for (const section of ['users', 'groups'] as const)
    for (const [name, { policies }] of (part as Declared)[section])
      if (without(policies, current.attached[section].get(name)).includes(policy))
        leaveOut(part, [section, name, 'policies'], current);
}
