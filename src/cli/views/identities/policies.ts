/** Policy attachments. */
import type { PolicyChange, PolicyEntities, PolicyHolder } from '../../../shared/client/index.js';

export const policyChangeObject = (
  { policiesAttached, policiesDetached }: PolicyChange,
  { user, group }: PolicyHolder,
): object => ({ status: 'success', policiesAttached, policiesDetached, user, group });

export function policyChangeText(change: PolicyChange, { user, group }: PolicyHolder): string {
  const { policiesAttached, policiesDetached = [] } = change;
  const [verb, direction] = policiesAttached === undefined ? ['Detached', 'From'] : ['Attached', 'To'];
  const holder = group === undefined ? `User: ${user ?? ''}` : `Group: ${group}`;
  return `${verb} Policies: [${(policiesAttached ?? policiesDetached).join(' ')}]\n${direction} ${holder}`;
}

const indented = (blanks: number, lines: readonly string[]): string[] =>
  lines.map((line) => `${' '.repeat(blanks)}${line}`);

/** Joins names on one line, quoting those with commas, such as LDAP DNs. */
const together = (names: readonly string[]): string[] =>
  names.length === 0 ? [] : [names.map((name) => (name.includes(',') ? `"${name}"` : name)).join(', ')];

/** A heading and its names; nothing if there are no names. */
const section = (blanks: number, heading: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [...indented(blanks, [heading]), ...indented(blanks + 2, names)];

export const hasMappings = ({ userMappings = [], groupMappings = [], policyMappings = [] }: PolicyEntities): boolean =>
  userMappings.length + groupMappings.length + policyMappings.length > 0;

export function entitiesText(entities: PolicyEntities): string {
  const { timestamp, userMappings = [], groupMappings = [], policyMappings = [] } = entities;
  const users = userMappings.flatMap(({ user, policies, memberOfMappings = [] }) => {
    const own = policies ?? [];
    const effective = new Set([...own, ...memberOfMappings.flatMap(({ policies: ofGroup }) => ofGroup ?? [])]);
    return [
      `User: ${user}`,
      ...section(2, 'Policies:', together(own)),
      ...section(2, 'Group Memberships:', together(memberOfMappings.map(({ group }) => group))),
      ...(memberOfMappings.length === 0 ? [] : section(2, 'Effective Policies:', together([...effective].sort()))),
    ];
  });
  const groups = groupMappings.flatMap(({ group, policies }) => [
    `Group: ${group}`,
    ...section(2, 'Policies:', policies ?? []),
  ]);
  const policies = policyMappings.flatMap(({ policy, users: ofUsers, groups: ofGroups }) => [
    `Policy: ${policy}`,
    ...section(2, 'User Mappings:', ofUsers ?? []),
    ...section(2, 'Group Mappings:', ofGroups ?? []),
  ]);
  return [
    `Query time: ${timestamp.replace(/\.\d+/, '')}`,
    ...section(0, 'User -> Policy Mappings:', users),
    ...section(0, 'Group -> Policy Mappings:', groups),
    ...section(0, 'Policy -> Entity Mappings:', policies),
  ].join('\n');
}
