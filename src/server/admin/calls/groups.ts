/** Groups: `groups`, `group`, `update-group-members`, `set-group-status`. */
import { joinGroup, knownGroup, leaveGroup, setGroupStatus } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';
import { isEnabledBy, readPlain, textIn, textsIn, requiredParameter } from '../sealed.js';
import { refuseExisting } from './create-only.js';

export async function listGroups({ changes }: AdminContext): Promise<AdminResponse> {
  return { json: [...(await changes.directory()).groups.keys()].sort() };
}

export async function groupInfo({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const name = requiredParameter(request, 'group');
  const directory = await changes.directory();
  const { isEnabled, members, updatedAt } = knownGroup({ directory }, name);
  const policy = directory.groupAttachments.get(name)?.policies.join(',') ?? '';
  return { json: { name, status: isEnabled ? 'enabled' : 'disabled', members, policy, updatedAt } };
}

/** Adds members, creating the group if needed, or removes them. Removing no members deletes an empty group. */
export async function updateMembers({ changes }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const update = await readPlain(request);
  const group = textIn(update, 'group');
  if (group === undefined) throw invalidArgument('The group name is missing.');
  const members = textsIn(update, 'members');
  const isRemoval = update['isRemove'] === true;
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
