/** Groups: `groups`, `group`, `update-group-members`, `set-group-status`. */
import { joinGroup, knownGroup, leaveGroup, setGroupStatus } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';
import { isEnabledBy, readPlain, textIn, textsIn, requiredParameter } from '../sealed.js';
import { refuseExisting } from './create-only.js';
import { ldapHolders, ldapName } from './ldap-names.js';

/** As in MinIO, LDAP groups that have a policy are listed by their DN, without members. */
export async function listGroups(context: AdminContext): Promise<AdminResponse> {
  const { groups } = await context.changes.directory();
  return { json: [...new Set([...groups.keys(), ...(await ldapHolders(context, 'group')).keys()])].sort() };
}

export async function groupInfo(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const asked = requiredParameter(request, 'group');
  const directory = await context.changes.directory();
  const dn = directory.groups.has(asked) ? undefined : await ldapName(context, 'group', asked);
  const name = dn ?? asked;
  const { isEnabled, members, updatedAt } =
    dn === undefined
      ? knownGroup({ directory }, name)
      : { isEnabled: true, members: [], updatedAt: directory.groupAttachments.get(dn)?.updatedAt };
  const policy = directory.groupAttachments.get(name)?.policies.join(',') ?? '';
  return { json: { name, status: isEnabled ? 'enabled' : 'disabled', members, policy, updatedAt } };
}

/**
 * Adds members, creating the group if needed, or removes them. A removal with an empty list of members deletes the
 * group, provided that the group is empty.
 */
export async function updateMembers({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const update = await readPlain(request);
  const group = textIn(update, 'group');
  if (group === undefined) throw invalidArgument('The group name is missing.');
  const members = textsIn(update, 'members');
  const isRemoval = update['isRemove'] ?? false;
  if (typeof isRemoval !== 'boolean') throw invalidArgument('"isRemove" must be true or false.');
  request.note({ group, members: members.join(','), change: isRemoval ? 'remove' : 'add' });
  request.demand([isRemoval ? 'RemoveUserFromGroup' : 'AddUserToGroup']);
  await changes.make((draft) => {
    refuseExisting(request, draft.directory.groups.has(group), `The group ${group}`);
    return isRemoval ? leaveGroup(draft, group, members) : joinGroup(draft, group, members);
  });
  return { empty: 200 };
}

export async function setStatusOfGroup({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const group = requiredParameter(request, 'group');
  const isEnabled = isEnabledBy(requiredParameter(request, 'status'));
  request.demand([isEnabled ? 'EnableGroup' : 'DisableGroup']);
  await changes.make((draft) => setGroupStatus(draft, group, isEnabled));
  return { empty: 200 };
}
