/** The dialog that creates a bucket. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { errorMessage } from '../../../../shared/base/error-text.js';
import { useAction } from '../base/load.js';
import { addressOf, go } from '../base/route.js';
import { pathOf, put } from '../base/s3.js';
import { t } from '../base/text.js';
import { Checkbox } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';

const GOOD_NAME = /^[a-z0-9](?:[a-z0-9.-]{1,61})[a-z0-9]$/;
const VERSIONS = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';

export function NewBucket({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const [name, setName] = useState('');
  const [keepsVersions, setVersions] = useState(false);
  const [hasLocks, setLocks] = useState(false);
  // The name of the bucket once it is created. If enabling versioning then fails, a retry skips CreateBucket.
  const [created, setCreated] = useState<string>();
  const { isBusy, error, run } = useAction();
  const isGood = GOOD_NAME.test(name);
  const make = (): void =>
    run(async () => {
      // Object Lock is requested with CreateBucket. If the user selects Object Lock only for a retry, when the bucket
      // already exists, CreateBucket is sent again and the server refuses it. Skipping the call would report success
      // for a bucket without Object Lock.
      if (created !== name || hasLocks)
        await put(pathOf(name), '', hasLocks ? { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } } : {});
      setCreated(name);
      if (keepsVersions && !hasLocks)
        await put(pathOf(name, '', { versioning: '' }), VERSIONS).catch((failure: unknown) => {
          const reason = errorMessage(failure);
          throw new Error(
            t('The bucket {name} was created, but versioning is not enabled: {reason}', { name, reason }),
          );
        });
      onClose();
      go(addressOf(['files', name]));
    });
  return (
    <Dialog
      title={t('Create bucket')}
      action={t('Create')}
      isBlocked={!isGood}
      isBusy={isBusy}
      error={error}
      onSubmit={make}
      onClose={onClose}
    >
      <TextField
        label={t('Name')}
        value={name}
        onChange={(text) => setName(text.toLowerCase().replace(/[ _]/g, '-'))}
        hint={t('3 to 63 lowercase letters, digits, dots and hyphens.')}
        isFirst
        more={{ maxLength: 63, 'aria-invalid': name.length > 2 && !isGood }}
      />
      <Checkbox
        label={t('Enable versioning')}
        hint={t('Keep previous versions of overwritten and deleted objects.')}
        value={keepsVersions || hasLocks}
        disabled={hasLocks}
        onChange={setVersions}
      />
      <Checkbox
        label={t('Enable Object Lock')}
        hint={t('Allows retention periods and legal holds. Requires versioning and cannot be disabled later.')}
        value={hasLocks}
        onChange={setLocks}
      />
    </Dialog>
  );
}
