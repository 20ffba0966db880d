/** The dialog in which a user changes their own password (secret key). Root, LDAP and OpenID users cannot use it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useAction } from './base/load.js';
import { changePassword } from './base/session.js';
import { t } from './base/text.js';
import { Dialog } from './ui/dialog.js';
import { TextField } from './ui/field.js';
import { showToast } from './ui/notes.js';

export function ChangePassword({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const [current, setCurrent] = useState('');
  const [wanted, setWanted] = useState('');
  const [repeated, setRepeated] = useState('');
  const { isBusy, error, run } = useAction();
  const save = (): void =>
    run(async () => {
      if (wanted !== repeated) throw new Error(t('The new passwords do not match.'));
      await changePassword(current, wanted);
      showToast(t('Your password was changed.'));
      onClose();
    });
  return (
    <Dialog
      title={t('Change password')}
      action={t('Save')}
      isBlocked={current === '' || wanted.length < 8}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      <p>
        {t(
          'Your password is your secret key. Clients that use it, your other sessions and your shared URLs stop working. Your access keys are not affected.',
        )}
      </p>
      <TextField
        label={t('Current password')}
        type="password"
        value={current}
        onChange={setCurrent}
        isFirst
        more={{ autocomplete: 'current-password' }}
      />
      <TextField
        label={t('New password')}
        type="password"
        value={wanted}
        onChange={setWanted}
        hint={t('At least 8 characters.')}
        more={{ autocomplete: 'new-password' }}
      />
      <TextField
        label={t('Repeat the new password')}
        type="password"
        value={repeated}
        onChange={setRepeated}
        more={{ autocomplete: 'new-password' }}
      />
    </Dialog>
  );
}
