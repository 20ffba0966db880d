/** The button and the confirmation that delete a bucket. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Bucket } from '../base/admin.js';
import { size } from '../base/format.js';
import { call } from '../base/http.js';
import { addressOf, go } from '../base/route.js';
import { pathOf, versionsIn } from '../base/s3.js';
import { tally } from '../base/tally.js';
import { t } from '../base/text.js';
import { Confirm } from '../ui/confirm.js';
import { TextField } from '../ui/field.js';
import { showToast } from '../ui/notes.js';

interface RemoveBucketProps {
  readonly bucket: Bucket;
  /** Whether the user may list and delete the contents. */
  readonly mayForce: boolean;
}

export function RemoveBucket(props: RemoveBucketProps): JSX.Element {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <button type="button" class="danger" onClick={() => setAsking(true)}>
        {t('Delete bucket')}
      </button>
      {isAsking && <Question {...props} onClose={() => setAsking(false)} />}
    </>
  );
}

function Question({
  bucket: { name, details },
  mayForce,
  onClose,
}: RemoveBucketProps & { readonly onClose: () => void }): JSX.Element {
  const [typed, setTyped] = useState('');
  const isForced = mayForce && !details.locking;
  const onlyIfEmpty = details.locking
    ? t('This bucket has Object Lock, so it can only be deleted when it is empty.')
    : t('Without s3:ForceDeleteBucket and s3:ListBucketVersions, you can delete this bucket only when it is empty.');
  return (
    <Confirm
      title={t('Delete bucket {name}?', { name })}
      action={t('Delete')}
      // Count the versions only for a forced deletion. Otherwise none is deleted, because the server refuses to delete
      // a bucket that is not empty.
      read={async (signal) => isForced && tally(versionsIn(name, { key: '', isFolder: true }, signal))}
      consequences={(contents) =>
        contents === false
          ? [onlyIfEmpty]
          : [
              t('This deletes {count|version|versions} ({size}).', {
                count: contents.count,
                size: size(contents.bytes),
              }),
              t('All objects, all versions and the bucket settings are permanently deleted. This cannot be undone.'),
            ]
      }
      isBlocked={typed !== name}
      run={async (consent, contents) => {
        const headers = contents === false ? {} : { 'x-minio-force-delete': 'true' };
        await call(pathOf(name), { method: 'DELETE', consent, headers });
        showToast(t('Deleted bucket {name}.', { name }));
        go(addressOf([]));
      }}
      onClose={onClose}
    >
      {() => <TextField label={t('Type the bucket name to confirm')} value={typed} onChange={setTyped} isFirst />}
    </Confirm>
  );
}
