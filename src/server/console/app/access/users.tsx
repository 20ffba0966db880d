/** Built-in users, and LDAP users who have a policy. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminDelete, adminRequest } from '../base/admin.js';
import { holderName } from '../base/format.js';
import { useAction, useEditor, useLoad } from '../base/load.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { CreateButton, Editable, IconButton, StatusButton } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { Empty, Problem, showToast, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import {
  builtIn,
  createUser,
  isLdap,
  listed,
  listGroupNames,
  listPolicyNames,
  listUsers,
  mayAttach,
  mayChangeMembers,
  readUser,
  saveUser,
  type User,
} from './calls.js';
import { AttachToLdap, LdapPolicies } from './ldap.js';
import { Picks } from './picks.js';

export function Users(): JSX.Element {
  const { value, error, reload } = useLoad(listUsers, 'users');
  const [edited, setEdited, closeEditor] = useEditor<User | 'new'>(reload);
  const action = useAction();
  const setStatus = async ({ name }: User, status: User['status']): Promise<void> => {
    await adminRequest('PUT', 'set-user-status', { accessKey: name, status });
    await reload();
  };
  const disable = (user: User): void =>
    confirmAction({
      title: t('Disable user {name}?', { name: user.name }),
      action: t('Disable'),
      read: (signal) => readUser(user.name, signal),
      consequences: () => [
        t('Requests from this user and their service accounts are denied until you enable the user again.'),
      ],
      run: () => setStatus(user, 'disabled'),
    });
  const remove = ({ name }: User): void =>
    confirmAction({
      title: t('Delete user {name}?', { name }),
      action: t('Delete'),
      read: (signal) => readUser(name, signal),
      consequences: () => [
        t('The user, their service accounts and their sessions are permanently deleted. Their objects are kept.'),
      ],
      run: (consent) => adminDelete(consent, 'remove-user', { accessKey: name }).then(reload),
    });
  const problem = error ?? action.error;
  return (
    <>
      <div class="finder">
        {may('admin:CreateUser') && <CreateButton label={t('Create user')} onClick={() => setEdited('new')} />}
        <AttachToLdap kind="user" reload={reload} />
      </div>
      {problem !== undefined && <Problem error={problem} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value?.length === 0 && (
        <Empty title={t('No users other than root.')}>
          <p>{t('Create a user for each person, so that access can be revoked individually.')}</p>
        </Empty>
      )}
      {value !== undefined && value.length > 0 && (
        <Table
          columns={[
            t('User'),
            t('Policies'),
            { title: t('Groups'), class: 'narrow-out' },
            { title: t('Actions'), isHidden: true },
          ]}
        >
          {value.map((user) => (
            <tr key={user.name}>
              <th scope="row">
                <button type="button" class="quiet name-button" onClick={() => setEdited(user)}>
                  {holderName(user.name)}
                </button>
                {isLdap(user.name) && <span class="badge">LDAP</span>}
                {user.status === 'disabled' && <span class="badge">{t('Disabled')}</span>}
              </th>
              <td class="wrap">{listed(user.policyName).join(', ') || <span class="hint">{t('None')}</span>}</td>
              <td class="narrow-out wrap">{(user.memberOf ?? []).join(', ')}</td>
              <td class="last">
                {!isLdap(user.name) && (
                  <>
                    {may(user.status === 'enabled' ? 'admin:DisableUser' : 'admin:EnableUser') && (
                      <StatusButton
                        isEnabled={user.status === 'enabled'}
                        isBusy={action.isBusy}
                        onDisable={() => disable(user)}
                        onEnable={() => action.run(() => setStatus(user, 'enabled'))}
                      />
                    )}
                    {may('admin:DeleteUser') && (
                      <IconButton
                        icon="trash"
                        label={t('Delete {name}', { name: user.name })}
                        onClick={() => remove(user)}
                      />
                    )}
                  </>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {typeof edited === 'object' && isLdap(edited.name) ? (
        <LdapPolicies kind="user" dn={edited.name} seen={listed(edited.policyName)} onClose={closeEditor} />
      ) : (
        edited !== undefined && <EditUser user={edited === 'new' ? undefined : edited} onClose={closeEditor} />
      )}
    </>
  );
}

interface EditUserProps {
  /** The user to edit; undefined to create one. */
  readonly user: User | undefined;
  readonly onClose: () => void;
}

function EditUser({ user: opened, onClose }: EditUserProps): JSX.Element {
  // Undefined until the user exists. If a new user is created but setting its policies or groups fails, saving again
  // edits that user instead of trying to create it again.
  const [user, setUser] = useState(opened);
  const [name, setName] = useState(user?.name ?? '');
  const [secretKey, setSecretKey] = useState('');
  const [policies, setPolicies] = useState(listed(user?.policyName));
  const [groups, setGroups] = useState(user?.memberOf ?? []);
  const { isBusy, error, run } = useAction();
  const mayChange = may('admin:CreateUser') || mayAttach() || mayChangeMembers();
  const save = (): void =>
    run(async () => {
      if (user === undefined) {
        const created = await createUser(name, secretKey);
        setUser(created);
        setSecretKey('');
        await saveUser(created, created, { secretKey: '', policies, groups });
      } else await saveUser(user, await readUser(name), { secretKey, policies, groups });
      showToast(t('Saved.'));
      onClose();
    });
  return (
    <Dialog
      title={user === undefined ? t('Create user') : user.name}
      {...(mayChange && { action: user === undefined ? t('Create') : t('Save') })}
      isBlocked={name.length < 3 || (secretKey.length < 8 && (user === undefined || secretKey !== ''))}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      {user === undefined && (
        <TextField
          label={t('Access key')}
          value={name}
          onChange={setName}
          hint={t('The user name, at least 3 characters.')}
          isFirst
        />
      )}
      {may('admin:CreateUser') && (
        <TextField
          label={user === undefined ? t('Secret key') : t('New secret key')}
          type="password"
          value={secretKey}
          onChange={setSecretKey}
          hint={
            user === undefined
              ? t('At least 8 characters.')
              : t(
                  'Leave empty to keep the current secret key. A new one invalidates it and ends the console sessions of this user.',
                )
          }
          more={{ autocomplete: 'new-password' }}
        />
      )}
      <Editable isAllowed={mayAttach()}>
        <Picks label={t('Policies')} list={listPolicyNames} chosen={policies} onChange={setPolicies} />
      </Editable>
      <Editable isAllowed={mayChangeMembers()}>
        <Picks label={t('Groups')} list={builtIn(listGroupNames)} chosen={groups} onChange={setGroups} />
      </Editable>
    </Dialog>
  );
}
