/** The dialog that deletes objects and folders. It says how many are affected and whether they can be restored. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Consent } from '../base/consent.js';
import { size } from '../base/format.js';
import { usePermissions } from '../base/permissions.js';
import {
  ANY_ETAG,
  findObjects,
  keysBelow,
  REMOVALS_MAX,
  removeObjects,
  versionsIn,
  type StoredObject,
} from '../base/s3.js';
import { checksumOf, tally, type Tally } from '../base/tally.js';
import { t } from '../base/text.js';
import { deletionConsequence, readVersioning } from '../base/versioning.js';
import { Confirm } from '../ui/confirm.js';
import { Checkbox } from '../ui/controls.js';
import { showToast } from '../ui/notes.js';
import type { Entry } from './listing.js';
import { Names } from './names.js';
import { needsOf } from './needs.js';

interface RemoveProps {
  readonly bucket: string;
  readonly entries: readonly Entry[];
  readonly isVersioned: boolean;
  /**
   * Called after an attempt to delete, even one that failed or was canceled partway, because some objects may be gone.
   */
  readonly onChange: () => void;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

interface Plan extends Tally {
  /** The current state of the selected objects, without folders. Empty if "Delete all versions" is checked. */
  readonly files: readonly StoredObject[];
  /** The sentence that tells the user whether the deletion can be undone. */
  readonly permanence: string;
}

export function Remove({ bucket, entries, isVersioned, onChange, onDone, onClose }: RemoveProps): JSX.Element {
  const [withVersions, setWithVersions] = useState(false);
  const may = usePermissions({ removeVersions: isVersioned ? needsOf('s3:DeleteObjectVersion', bucket, entries) : [] });
  const [progress, setProgress] = useState('');
  const deleted = (count: number): string =>
    withVersions ? t('{count|version|versions} deleted', { count }) : t('{count|object|objects} deleted', { count });
  const changed = (count: number): Error =>
    new Error(
      t('The objects have changed since they were counted ({deleted}). Review and confirm again.', {
        deleted: deleted(count),
      }),
    );

  /** Yields the objects or versions to delete, in pages that each fit in one DeleteObjects request. */
  async function* pagesOf(files: Plan['files'], signal?: AbortSignal): AsyncGenerator<readonly StoredObject[]> {
    for (let at = 0; at < files.length; at += REMOVALS_MAX) yield files.slice(at, at + REMOVALS_MAX);
    for (const entry of entries)
      if (withVersions) yield* versionsIn(bucket, entry, signal);
      else if (entry.isFolder) yield* keysBelow(bucket, entry.key, signal);
  }

  const read = async (signal: AbortSignal): Promise<Plan> => {
    const keys = withVersions ? [] : entries.flatMap(({ isFolder, key }) => (isFolder ? [] : [key]));
    const [files, versioning] = await Promise.all([findObjects(bucket, keys, signal), readVersioning(bucket, signal)]);
    const report = (count: number): void => setProgress(t('{count} counted…', { count }));
    const contents = await tally(pagesOf(files, signal), report).finally(() => setProgress(''));
    const permanence = withVersions
      ? t('Deleting a version is permanent and cannot be undone.')
      : deletionConsequence(versioning, entries);
    return { files, permanence, ...contents };
  };

  const remove = async (consent: Consent, plan: Plan, closed: AbortSignal): Promise<void> => {
    let [count, page] = [0, 0];
    try {
      for await (const items of pagesOf(plan.files)) {
        if (closed.aborted) break;
        if (plan.pages[page++] !== checksumOf(items)) throw changed(count);
        const failures = await removeObjects(consent, bucket, items);
        count += items.length - failures.length;
        setProgress(deleted(count));
        const [first] = failures;
        if (first?.code === 'PreconditionFailed') throw changed(count);
        if (first !== undefined) throw new Error(`${first.key}: ${first.message} (${deleted(count)})`);
      }
      showToast(deleted(count));
      if (!closed.aborted) onDone();
    } finally {
      onChange();
    }
  };

  const consequences = ({ count, bytes, files, permanence }: Plan): readonly (string | false)[] => [
    files.some(({ etag }) => etag === ANY_ETAG)
      ? t('You are not allowed to read these objects, so their sizes and changes to them cannot be checked.')
      : withVersions
        ? t('This deletes {count|version|versions} ({size}).', { count, size: size(bytes) })
        : t('This deletes {count|object|objects} ({size}).', { count, size: size(bytes) }),
    permanence,
    withVersions &&
      t('Versions that Object Lock protects are kept, and the newest of them becomes the current version.'),
  ];

  const only = entries.length === 1 ? entries[0] : undefined;
  return (
    <Confirm
      title={only === undefined ? t('Delete the selected items?') : t('Delete {name}?', { name: only.name })}
      action={t('Delete')}
      choices={String(withVersions)}
      read={read}
      {...(only === undefined && { subject: () => <Names names={entries.map(({ name }) => name)} /> })}
      consequences={consequences}
      run={remove}
      onClose={onClose}
    >
      {(isBusy) => (
        <>
          {progress !== '' && <p role="status">{progress}</p>}
          {isVersioned && may.removeVersions === true && (
            <Checkbox
              label={t('Delete all versions')}
              value={withVersions}
              disabled={isBusy}
              onChange={setWithVersions}
            />
          )}
        </>
      )}
    </Confirm>
  );
}
