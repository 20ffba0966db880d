/** The Groups tab, which lists, creates, edits and deletes groups of users. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminRequest } from '../base/admin.js';
import { holderName } from '../base/format.js';
import { useAction, useEditor, useLoad } from '../base/load.js';
import { may, session } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { CreateButton, Editable, StatusButton } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { Empty, Problem, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import {
  builtIn,
  createGroup,
  deleteGroup,
  isLdap,
  listed,
  listGroups,
  listPolicyNames,
  listUserNames,
  mayAttach,
  mayChangeMembers,
  readGroup,
  saveGroup,
  type Group,
} from './calls.js';
import { AttachToLdap, LdapPolicies } from './ldap.js';
import { Picks } from './picks.js';

export function Groups(): JSX.Element {
  const { value, error, reload } = useLoad(listGroups, 'groups');
  const [edited, setEdited, closeEditor] = useEditor<Group | 'new'>(reload);
  const action = useAction();
  const setStatus = ({ name }: Group, status: Group['status']): Promise<void> =>
    adminRequest('PUT', 'set-group-status', { group: name, status }).then(reload);
  const disable = (group: Group): void =>
    confirmAction({
      title: t('Disable group {name}?', { name: group.name }),
      action: t('Disable'),
      read: (signal) => readGroup(group.name, signal),
      consequences: ({ members }) => [
        t(
          'All requests of its {count|member|members} are denied until you enable the group again, even those that other policies allow.',
          { count: members.length },
        ),
        members.includes(session.value?.user ?? '') && t('You are a member, so you cannot enable it again yourself.'),
      ],
      run: () => setStatus(group, 'disabled'),
    });
  return (
    <>
      <div class="finder">
        {may('admin:AddUserToGroup') && <CreateButton label={t('Create group')} onClick={() => setEdited('new')} />}
        <AttachToLdap kind="group" reload={reload} />
      </div>
      {action.error !== undefined && <Problem error={action.error} />}
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value?.length === 0 && (
        <Empty title={t('No groups.')}>
          <p>{t('Policies attached to a group apply to all of its members.')}</p>
        </Empty>
      )}
      {value !== undefined && value.length > 0 && (
        <Table
          columns={[
            t('Group'),
            t('Policies'),
            { title: t('Members'), class: 'narrow-out' },
            { title: t('Actions'), isHidden: true },
          ]}
        >
          {value.map((group) => (
            <tr key={group.name}>
              <th scope="row">
                <button type="button" class="quiet name-button" onClick={() => setEdited(group)}>
                  {holderName(group.name)}
                </button>
                {isLdap(group.name) && <span class="badge">LDAP</span>}
                {group.status === 'disabled' && <span class="badge">{t('Disabled')}</span>}
              </th>
              <td class="wrap">{listed(group.policy).join(', ') || <span class="hint">{t('None')}</span>}</td>
              <td class="narrow-out wrap">{group.members.join(', ')}</td>
              <td class="last">
                {!isLdap(group.name) &&
                  may(group.status === 'enabled' ? 'admin:DisableGroup' : 'admin:EnableGroup') && (
                    <StatusButton
                      isEnabled={group.status === 'enabled'}
                      isBusy={action.isBusy}
                      onDisable={() => disable(group)}
                      onEnable={() => action.run(() => setStatus(group, 'enabled'))}
                    />
                  )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {typeof edited === 'object' && isLdap(edited.name) ? (
        <LdapPolicies kind="group" dn={edited.name} seen={listed(edited.policy)} onClose={closeEditor} />
      ) : (
        edited !== undefined && <EditGroup group={edited === 'new' ? undefined : edited} onClose={closeEditor} />
      )}
    </>
  );
}

interface EditGroupProps {
  readonly group: Group | undefined;
  readonly onClose: () => void;
}

function EditGroup({ group: opened, onClose }: EditGroupProps): JSX.Element {
  // Undefined until the group exists. If a new group is created but attaching its policies fails, saving again edits
  // that group instead of trying to create it again.
  const [group, setGroup] = useState(opened);
  const [name, setName] = useState(group?.name ?? '');
  const [policies, setPolicies] = useState(listed(group?.policy));
  const [members, setMembers] = useState(group?.members ?? []);
  const { isBusy, error, run } = useAction();
  const save = (): void =>
    run(async () => {
      const seen = group ?? (await createGroup(name, members));
      setGroup(seen);
      await saveGroup(seen, members, policies);
      onClose();
    });
  const remove = (): void =>
    confirmAction({
      title: t('Delete group {name}?', { name }),
      action: t('Delete'),
      read: (signal) => readGroup(name, signal),
      consequences: (seen) => [
        t('The policies of this group no longer apply to its {count|member|members}. The users are kept.', {
          count: seen.members.length,
        }),
        seen.status === 'disabled' && t('The group is disabled. Deleting it restores the access of its members.'),
      ],
      run: (consent, seen) => deleteGroup(consent, seen).then(onClose),
    });
  return (
    <Dialog
      title={group === undefined ? t('Create group') : group.name}
      {...((mayAttach() || mayChangeMembers()) && { action: group === undefined ? t('Create') : t('Save') })}
      isBlocked={name.trim() === '' || (group === undefined && members.length === 0)}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      {group === undefined && <TextField label={t('Name')} value={name} onChange={setName} isFirst />}
      <Editable isAllowed={mayChangeMembers()}>
        <Picks label={t('Members')} list={builtIn(listUserNames)} chosen={members} onChange={setMembers} />
      </Editable>
      <Editable isAllowed={mayAttach()}>
        <Picks label={t('Policies')} list={listPolicyNames} chosen={policies} onChange={setPolicies} />
      </Editable>
      {group !== undefined && may('admin:RemoveUserFromGroup') && (
        <button type="button" class="danger" disabled={isBusy} onClick={remove}>
          {t('Delete group')}
        </button>
      )}
    </Dialog>
  );
}
