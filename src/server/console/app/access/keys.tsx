/** Access keys (service accounts). Every user can create and delete their own. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminDelete, adminGet, adminRequest } from '../base/admin.js';
import { holderName, time } from '../base/format.js';
import { useAction, useEditor, useLoad } from '../base/load.js';
import { may, session } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { CreateButton, IconButton, Select, StatusButton } from '../ui/controls.js';
import { CopyField } from '../ui/copy-field.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { Empty, Problem, Waiting } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { isLdap, listUserNames, readKey, updateKey } from './calls.js';
import { EditKeyExpiry } from './key-expiry.js';
import { EditKeyPolicy, isInvalid, KeyPolicyField, type KeyPolicy } from './key-policy.js';

interface Key {
  readonly accessKey: string;
  readonly accountStatus: 'on' | 'off';
  readonly impliedPolicy: boolean;
  readonly name?: string;
  readonly expiration: string;
}

const DAYS_MAX = 365;

/** An expiration in 1970 means that the key never expires. */
const expires = ({ expiration }: Key): boolean => Date.parse(expiration) > 0;
const isExpired = (key: Key): boolean => expires(key) && Date.parse(key.expiration) <= Date.now();

export function Keys(): JSX.Element {
  const self = session.value?.user ?? '';
  const [user, setUser] = useState(self);
  const mayChoose = may('admin:ListUsers') && may('admin:ListServiceAccounts');
  const users = useLoad((signal) => (mayChoose ? listUserNames(signal) : Promise.resolve([])), 'users');
  const { value, error, reload } = useLoad(async (signal) => {
    const query = user === self ? {} : { user };
    const { accounts } = await adminGet<{ accounts: readonly Key[] | null }>('list-service-accounts', query, signal);
    return accounts ?? [];
  }, user);
  const [isMaking, setMaking, closeNewKey] = useEditor<true>(reload);
  const [edited, setEdited, closeEditor] = useEditor<string>(reload);
  const [expiring, setExpiring, closeExpiry] = useEditor<Key>(reload);
  const action = useAction();
  const enable = ({ accessKey }: Key): void => action.run(() => updateKey(accessKey, { newStatus: 'on' }).then(reload));
  const disable = ({ accessKey }: Key): void =>
    confirmAction({
      title: t('Disable access key {name}?', { name: accessKey }),
      action: t('Disable'),
      read: (signal) => readKey(accessKey, signal),
      consequences: () => [t('Applications that use this access key lose access until you enable it again.')],
      run: () => updateKey(accessKey, { newStatus: 'off' }).then(reload),
    });
  const remove = ({ accessKey }: Key): void =>
    confirmAction({
      title: t('Delete access key {name}?', { name: accessKey }),
      action: t('Delete'),
      read: (signal) => readKey(accessKey, signal),
      consequences: () => [t('Applications that use this access key lose access immediately. This cannot be undone.')],
      run: (consent) => adminDelete(consent, 'delete-service-account', { accessKey }).then(reload),
    });
  return (
    <>
      <div class="finder">
        {(user === self || may('admin:CreateServiceAccount')) && (
          <CreateButton label={t('Create access key')} onClick={() => setMaking(true)} />
        )}
        {users.value !== undefined && users.value.length > 0 && (
          <Select
            class="short-select"
            label={t('User')}
            value={user}
            options={[self, ...users.value.filter((name) => name !== self)].map((name) => [name, holderName(name)])}
            onChange={setUser}
          />
        )}
      </div>
      {action.error !== undefined && <Problem error={action.error} />}
      {users.error !== undefined && <Problem error={users.error} onRetry={() => void users.reload()} />}
      {error !== undefined && <Problem error={error} onRetry={() => void reload()} />}
      {value === undefined && error === undefined && <Waiting />}
      {value?.length === 0 && (
        <Empty title={t('No access keys.')}>
          <p>
            {t('Create an access key (service account) for each application. It inherits the permissions of its user.')}
          </p>
        </Empty>
      )}
      {value !== undefined && value.length > 0 && (
        <Table
          columns={[
            t('Access key'),
            t('Name'),
            { title: t('Expires'), class: 'narrow-out' },
            { title: t('Actions'), isHidden: true },
          ]}
        >
          {value.map((key) => (
            <tr key={key.accessKey}>
              <th scope="row" class="code wrap">
                {key.accessKey}
                {key.accountStatus === 'off' && <span class="badge">{t('Disabled')}</span>}
                {isExpired(key) && <span class="badge">{t('Expired')}</span>}
                {!key.impliedPolicy && <span class="badge">{t('Restricted')}</span>}
              </th>
              <td class="wrap label">{key.name ?? ''}</td>
              <td class="narrow-out">{expires(key) ? time(key.expiration) : t('Never')}</td>
              <td class="last many">
                {may('admin:UpdateServiceAccount') && (
                  <>
                    <StatusButton
                      isEnabled={key.accountStatus === 'on'}
                      isBusy={action.isBusy}
                      onDisable={() => disable(key)}
                      onEnable={() => enable(key)}
                    />
                    <IconButton
                      icon="clock"
                      label={t('Expiry of {name}', { name: key.accessKey })}
                      title={t('Change expiry')}
                      onClick={() => setExpiring(key)}
                    />
                  </>
                )}
                <IconButton
                  icon="policy"
                  label={t('Policy of {name}', { name: key.accessKey })}
                  title={t('Policy')}
                  onClick={() => setEdited(key.accessKey)}
                />
                {(user === self || may('admin:RemoveServiceAccount')) && (
                  <IconButton
                    icon="trash"
                    label={t('Delete {name}', { name: key.accessKey })}
                    onClick={() => remove(key)}
                  />
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {edited !== undefined && <EditKeyPolicy accessKey={edited} onClose={closeEditor} />}
      {expiring !== undefined && <EditKeyExpiry {...expiring} onClose={closeExpiry} />}
      {isMaking && <NewKey user={user === self ? undefined : user} onClose={closeNewKey} />}
    </>
  );
}

interface NewKeyProps {
  /** The user who will own the new key; undefined for the logged-in user. */
  readonly user: string | undefined;
  readonly onClose: () => void;
}

function NewKey({ user, onClose }: NewKeyProps): JSX.Element {
  const [name, setName] = useState('');
  const [days, setDays] = useState('');
  const [policy, setPolicy] = useState<KeyPolicy>(null);
  const [made, setMade] = useState<{ readonly accessKey: string; readonly secretKey: string }>();
  const { isBusy, error, run } = useAction();
  const make = (): void =>
    run(async () => {
      const expiration = days === '' ? undefined : new Date(Date.now() + Number(days) * 86_400_000).toISOString();
      const answer = await adminRequest(
        'PUT',
        isLdap(user ?? '') ? 'idp/ldap/add-service-account' : 'add-service-account',
        {},
        {
          targetUser: user,
          name: name === '' ? undefined : name,
          expiration,
          policy: policy === null ? undefined : (JSON.parse(policy) as unknown),
        },
      );
      setMade((JSON.parse(answer) as { credentials: { accessKey: string; secretKey: string } }).credentials);
    });
  if (made !== undefined)
    return (
      <Dialog title={t('Access key created')} onClose={onClose}>
        <p>{t('Copy the secret key now. It cannot be shown again.')}</p>
        <CopyField label={t('Access key')} value={made.accessKey} />
        <CopyField label={t('Secret key')} value={made.secretKey} />
      </Dialog>
    );
  return (
    <Dialog
      title={t('Create access key')}
      action={t('Create')}
      isWide={policy !== null}
      isBlocked={isInvalid(policy)}
      isBusy={isBusy}
      error={error}
      onSubmit={make}
      onClose={onClose}
    >
      <TextField
        label={t('Name')}
        value={name}
        onChange={setName}
        hint={t('Optional. Identifies the application that uses the key.')}
        isFirst
        more={{ maxLength: 32 }}
      />
      <TextField
        label={t('Expires after (days)')}
        type="number"
        value={days}
        onChange={setDays}
        hint={t('At most {days} days. Leave empty for a key that never expires.', { days: DAYS_MAX })}
        more={{ min: 1, max: DAYS_MAX }}
      />
      <KeyPolicyField value={policy} onChange={setPolicy} />
    </Dialog>
  );
}
