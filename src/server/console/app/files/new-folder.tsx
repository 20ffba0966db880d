/** The dialog that creates a folder: an empty object whose key ends with a slash. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { CallError } from '../base/http.js';
import { useAction } from '../base/load.js';
import { addressOf, go } from '../base/route.js';
import { pathOf, put } from '../base/s3.js';
import { t } from '../base/text.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';

interface NewFolderProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly onCreated: () => void;
  readonly onClose: () => void;
}

export function NewFolder({ bucket, prefix, onCreated, onClose }: NewFolderProps): JSX.Element {
  const [name, setName] = useState('');
  const { isBusy, error, run } = useAction();
  const trimmed = name.trim().replace(/^\/+|\/+$/g, '');
  const key = `${prefix}${trimmed}/`;
  const make = (): void =>
    run(async () => {
      await put(pathOf(bucket, key), '', { headers: { 'if-none-match': '*' } }).catch((failure: unknown) => {
        const exists = failure instanceof CallError && failure.status === 412;
        throw exists ? new Error(t('The folder {name} already exists.', { name: trimmed })) : failure;
      });
      onCreated();
      onClose();
      go(addressOf(['files', bucket], { prefix: key }));
    });
  return (
    <Dialog
      title={t('Create folder')}
      action={t('Create')}
      isBlocked={trimmed === ''}
      isBusy={isBusy}
      error={error}
      onSubmit={make}
      onClose={onClose}
    >
      <TextField label={t('Name')} value={name} onChange={setName} isFirst />
    </Dialog>
  );
}
