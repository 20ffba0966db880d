/** Groups of users. */
import { StorageError } from '../../../shared/base/index.js';
import { checkGroupName } from '../../../shared/policy/index.js';
import { groupOf, pathOf, type Group } from '../accounts/documents.js';
import type { Draft } from './draft.js';
import { knownGroup, userOf } from './known.js';

/**
 * Adds members, and creates the group if it does not exist. If `disables` is true, the same write also disables the
 * group.
 */
export async function joinGroup(
  draft: Draft,
  group: string,
  members: readonly string[],
  { disables = false } = {},
): Promise<void> {
  for (const member of members) userOf(draft, member);
  if (!draft.directory.groups.has(group)) checkGroupName(group);
  const now = await memberDocument(draft, group);
  await write(draft, group, {
    isEnabled: now.isEnabled && !disables,
    members: [...new Set([...now.members, ...members])],
  });
}

/** Removes members. With an empty list, deletes the group, which must be empty. */
export async function leaveGroup(draft: Draft, group: string, members: readonly string[]): Promise<void> {
  const { members: before } = knownGroup(draft, group);
  if (members.length > 0) {
    const now = await memberDocument(draft, group);
    await write(draft, group, { ...now, members: now.members.filter((member) => !members.includes(member)) });
    return;
  }
  if (before.length > 0)
    throw new StorageError(
      'group-not-empty',
      `The group ${group} still has ${before.length === 1 ? 'a member' : `${before.length} members`}; remove them first`,
    );
  await draft.remove(pathOf.attachedToGroup(group));
  await draft.remove(pathOf.group(group));
}

export async function setGroupStatus(draft: Draft, group: string, isEnabled: boolean): Promise<void> {
  knownGroup(draft, group);
  await write(draft, group, { ...(await memberDocument(draft, group)), isEnabled });
}

const memberDocument = async (draft: Draft, group: string): Promise<Pick<Group, 'isEnabled' | 'members'>> =>
  groupOf((await draft.read(pathOf.group(group))) ?? {});

const write = (draft: Draft, group: string, now: Pick<Group, 'isEnabled' | 'members'>): Promise<void> =>
  draft.write(pathOf.group(group), {
    version: 1,
    status: now.isEnabled ? 'enabled' : 'disabled',
    members: now.members,
    updatedAt: draft.updatedAt,
  });
