/** The dialog that creates a folder: an empty object whose key ends with a slash. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { CallError, isDenied } from '../base/http.js';
import { useAction } from '../base/load.js';
import { addressOf, go } from '../base/route.js';
import { listObjects, pathOf, put } from '../base/s3.js';
import { t } from '../base/text.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';

interface NewFolderProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly onCreated: () => void;
  readonly onClose: () => void;
}

/**
 * Whether any key starts with `prefix`. A listing is needed because a folder can exist without an object of its own:
 * uploading `a/b.txt` creates no object `a/`. Returns false if the listing is denied, because the user may still be
 * allowed to create the folder.
 */
const hasObjects = (bucket: string, prefix: string): Promise<boolean> =>
  listObjects(bucket, { prefix, delimiter: '/', 'max-keys': '1' }).then(
    ({ items, folders }) => items.length + folders.length > 0,
    (error: unknown) => {
      if (isDenied(error)) return false;
      throw error;
    },
  );

export function NewFolder({ bucket, prefix, onCreated, onClose }: NewFolderProps): JSX.Element {
  const [name, setName] = useState('');
  const { isBusy, error, run } = useAction();
  const trimmed = name.trim().replace(/^\/+|\/+$/g, '');
  const key = `${prefix}${trimmed}/`;
  const make = (): void =>
    run(async () => {
      const taken = new Error(t('The folder {name} already exists.', { name: trimmed }));
      if (await hasObjects(bucket, key)) throw taken;
      await put(pathOf(bucket, key), '', { headers: { 'if-none-match': '*' } }).catch((failure: unknown) => {
        throw failure instanceof CallError && failure.status === 412 ? taken : failure;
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
