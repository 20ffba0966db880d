/** The dialog that changes when an access key expires. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminGet } from '../base/admin.js';
import { expectUnchanged } from '../base/documents.js';
import { localTime } from '../base/format.js';
import { useAction } from '../base/load.js';
import { t } from '../base/text.js';
import { Checkbox } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { showToast } from '../ui/notes.js';
import { updateKey } from './calls.js';

const NEVER = '1970-01-01T00:00:00Z';

interface EditKeyExpiryProps {
  readonly accessKey: string;
  readonly expiration: string;
  readonly onClose: () => void;
}

export function EditKeyExpiry({ accessKey, expiration, onClose }: EditKeyExpiryProps): JSX.Element {
  const seen = expiration === NEVER ? '' : localTime(expiration);
  const [isNever, setNever] = useState(seen === '');
  const [until, setUntil] = useState(seen);
  const { isBusy, error, run } = useAction();
  const save = (): void =>
    run(async () => {
      const current = await adminGet<{ expiration?: string }>('info-service-account', { accessKey });
      expectUnchanged(expiration, current.expiration ?? NEVER);
      await updateKey(accessKey, { newExpiration: isNever ? NEVER : new Date(until).toISOString() });
      showToast(t('Saved.'));
      onClose();
    });
  return (
    <Dialog
      title={t('Expiry of {name}', { name: accessKey })}
      action={t('Save')}
      isBlocked={(isNever ? '' : until) === seen}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      <Checkbox label={t('Never expires')} value={isNever} onChange={setNever} />
      {!isNever && (
        <TextField
          label={t('Expires')}
          type="datetime-local"
          value={until}
          onChange={setUntil}
          hint={t('In your time zone, between 15 minutes and 365 days from now.')}
          more={{ required: true, max: '9999-01-01T00:00' }}
        />
      )}
    </Dialog>
  );
}
