/** Users who share policies. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useAction, useEditor, useLoad } from '../base/load.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { CreateButton } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { Empty, Problem, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import {
  createGroup,
  deleteGroup,
  listed,
  listGroups,
  listPolicyNames,
  listUserNames,
  saveGroup,
  type Group,
} from './calls.js';
import { Picks } from './picks.js';

export function Groups(): JSX.Element {
  const { value, error, reload } = useLoad(listGroups, 'groups');
  const [edited, setEdited, closeEditor] = useEditor<Group | 'new'>(reload);
  return (
    <>
      <div class="finder">
        <CreateButton label={t('Create group')} onClick={() => setEdited('new')} />
      </div>
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value?.length === 0 && (
        <Empty title={t('No groups.')}>
          <p>{t('Policies attached to a group apply to all of its members.')}</p>
        </Empty>
      )}
      {value !== undefined && value.length > 0 && (
        <Table columns={[t('Group'), t('Policies'), t('Members')]}>
          {value.map((group) => (
            <tr key={group.name}>
              <th scope="row">
                <button type="button" class="quiet name-button" onClick={() => setEdited(group)}>
                  {group.name}
                </button>
                {group.status === 'disabled' && <span class="badge">{t('Disabled')}</span>}
              </th>
              <td class="wrap">{listed(group.policy).join(', ') || <span class="hint">{t('None')}</span>}</td>
              <td class="wrap">{group.members.join(', ')}</td>
            </tr>
          ))}
        </Table>
      )}
      {edited !== undefined && <EditGroup group={edited === 'new' ? undefined : edited} onClose={closeEditor} />}
    </>
  );
}

interface EditGroupProps {
  readonly group: Group | undefined;
  readonly onClose: () => void;
}

function EditGroup({ group: opened, onClose }: EditGroupProps): JSX.Element {
  // Set once a new group exists, so that a retry after a later error edits that group.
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
  const remove = (seen: Group): void =>
    confirmAction({
      title: t('Delete group {name}?', { name }),
      action: t('Delete'),
      consequences: [
        t('The policies of this group no longer apply to its {count|member|members}. The users are kept.', {
          count: seen.members.length,
        }),
        seen.status === 'disabled' && t('The group is disabled. Deleting it restores the access of its members.'),
      ],
      run: () => deleteGroup(seen).then(onClose),
    });
  return (
    <Dialog
      title={group === undefined ? t('Create group') : group.name}
      action={group === undefined ? t('Create') : t('Save')}
      isBlocked={name.trim() === '' || (group === undefined && members.length === 0)}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      {group === undefined && <TextField label={t('Name')} value={name} onChange={setName} isFirst />}
      <Picks label={t('Members')} list={listUserNames} chosen={members} onChange={setMembers} />
      <Picks label={t('Policies')} list={listPolicyNames} chosen={policies} onChange={setPolicies} />
      {group !== undefined && (
        <button type="button" class="danger" disabled={isBusy} onClick={() => remove(group)}>
          {t('Delete group')}
        </button>
      )}
    </Dialog>
  );
}
