/** The versions of an object, which can be viewed, restored or permanently deleted. */
import type { JSX } from 'preact';
import { harmless, type Consent } from '../base/consent.js';
import { expectUnchanged } from '../base/documents.js';
import { size, time } from '../base/format.js';
import { call } from '../base/http.js';
import { useAction, useLoad } from '../base/load.js';
import { onObject, usePermissions, type Question } from '../base/permissions.js';
import {
  addressOfObject,
  pathOf,
  REMOVALS_MAX,
  removeObject,
  removeObjects,
  versionsIn,
  type Version,
} from '../base/s3.js';
import { t } from '../base/text.js';
import { exclusionsOf, readVersioning } from '../base/versioning.js';
import { confirmAction } from '../ui/confirm.js';
import { IconButton } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Problem, showToast, Waiting } from '../ui/notes.js';
import { attachment } from './attachment.js';

interface VersionsProps {
  readonly bucket: string;
  readonly objectKey: string;
  readonly shownId: string | undefined;
  readonly onShow: (versionId: string | undefined) => void;
  readonly onChange: () => void;
}

async function versionsOf(bucket: string, key: string, signal?: AbortSignal): Promise<readonly Version[]> {
  const versions: Version[] = [];
  for await (const page of versionsIn(bucket, { key, isFolder: false }, signal)) versions.push(...page);
  return versions;
}

const describe = ({ key, id, modifiedMs, isDeleteMarker, size: bytes }: Version): string =>
  [key, time(modifiedMs), isDeleteMarker ? t('Delete marker') : size(bytes), id].join(' · ');

/** The version that restoring `version` would permanently overwrite, if any. */
async function overwrittenBy(bucket: string, version: Version, signal: AbortSignal): Promise<Version | undefined> {
  const { key } = version;
  const [versioning, current] = await Promise.all([readVersioning(bucket, signal), versionsOf(bucket, key, signal)]);
  const isVersioned =
    versioning.status === 'enabled' && exclusionsOf(versioning, [{ key, isFolder: false }]).length === 0;
  // Without versioning, a write replaces the version whose ID is `null`.
  return isVersioned || version.id === 'null'
    ? undefined
    : current.find(({ id, isDeleteMarker }) => id === 'null' && !isDeleteMarker);
}

/** The requests that each version's buttons would send, under the keys `read ID`, `restore ID` and `remove ID`. */
function controlsOf(bucket: string, versions: readonly Version[]): Record<string, readonly Question[]> {
  return Object.fromEntries(
    versions.flatMap(({ key, id }) => {
      const read = onObject('s3:GetObject', bucket, key, id);
      return [
        [`read ${id}`, [read]],
        [`restore ${id}`, [read, onObject('s3:PutObject', bucket, key)]],
        [`remove ${id}`, [onObject('s3:DeleteObject', bucket, key, id)]],
      ];
    }),
  );
}

export function Versions({ bucket, objectKey, shownId, onShow, onChange }: VersionsProps): JSX.Element {
  const { value, error, reload } = useLoad((signal) => versionsOf(bucket, objectKey, signal), `${bucket}/${objectKey}`);
  const allowed = usePermissions(controlsOf(bucket, value ?? []));
  const may = (control: string, { id }: Version): boolean => allowed[`${control} ${id}`] === true;
  const action = useAction();
  const changed = async (): Promise<void> => {
    await reload();
    onChange();
  };
  /** Restores an old version by copying it, which makes the copy the current version. */
  const copy = async ({ id }: Version, overwritten?: Version): Promise<void> => {
    const source = `/${bucket}/${objectKey.split('/').map(encodeURIComponent).join('/')}?versionId=${encodeURIComponent(id)}`;
    const headers = {
      'x-amz-copy-source': source,
      ...(overwritten?.isLatest === true && { 'if-match': overwritten.etag }),
    };
    await call(pathOf(bucket, objectKey), { method: 'PUT', headers });
    showToast(t('Restored.'));
    onShow(undefined);
    await changed();
  };
  const restore = (version: Version): void =>
    action.run(async (closed) => {
      if ((await overwrittenBy(bucket, version, closed)) === undefined) return copy(version);
      confirmAction({
        title: t('Overwrite the unversioned copy?'),
        action: t('Restore'),
        read: (signal) => overwrittenBy(bucket, version, signal),
        subject: (overwritten) => (overwritten === undefined ? objectKey : describe(overwritten)),
        consequences: () => [
          t('Unless versioning is enabled for this object, restoring permanently overwrites this copy.'),
        ],
        run: (_, overwritten) => copy(version, overwritten),
      });
    });
  /**
   * Reads the object's versions again and returns them. Throws if `version` has changed since it was shown, which can
   * happen under the same ID: each unversioned write reuses the ID `null`, and a later write clears `isLatest`.
   */
  const readWith = async (version: Version, signal: AbortSignal): Promise<readonly Version[]> => {
    const current = await versionsOf(bucket, objectKey, signal);
    expectUnchanged(
      version,
      current.find(({ id }) => id === version.id),
    );
    return current;
  };
  const remove = async (consent: Consent, version: Version): Promise<void> => {
    await removeObject(consent, bucket, version);
    await changed();
    if (shownId === version.id) onShow(undefined);
  };
  const undelete = (marker: Version): void =>
    action.run(async (closed) => {
      await readWith(marker, closed);
      await remove(harmless('a delete marker has no data'), marker);
    });
  const confirmRemoval = (version: Version): void =>
    confirmAction({
      title: t('Delete this version?'),
      action: t('Delete'),
      read: (signal) => readWith(version, signal),
      subject: () => describe(version),
      consequences: (current) => [
        t('Deleting a version is permanent and cannot be undone.'),
        version.isLatest && current.length > 1 && t('The previous version becomes the current version.'),
      ],
      run: (consent) => remove(consent, version),
    });
  if (error !== undefined) return <Problem error={error} onRetry={() => void reload()} />;
  if (value === undefined) return <Waiting />;
  return (
    <>
      {action.error !== undefined && <Problem error={action.error} />}
      <ol class="versions">
        {value.map((version) => (
          <li
            key={version.id}
            class={version.id === shownId || (shownId === undefined && version.isLatest) ? 'shown' : ''}
          >
            <button
              type="button"
              class="quiet version"
              disabled={version.isDeleteMarker}
              onClick={() => onShow(version.isLatest ? undefined : version.id)}
            >
              <span>{time(version.modifiedMs)}</span>
              <span class="hint">
                {version.isDeleteMarker ? t('Delete marker') : size(version.size)}
                {version.isLatest && ` · ${t('Current version')}`}
              </span>
            </button>
            {!version.isDeleteMarker && may('read', version) && <Download bucket={bucket} version={version} />}
            {version.isDeleteMarker
              ? version.isLatest &&
                may('remove', version) && (
                  <button type="button" class="quiet" disabled={action.isBusy} onClick={() => undelete(version)}>
                    {t('Undelete')}
                  </button>
                )
              : !version.isLatest &&
                may('restore', version) && (
                  <button type="button" class="quiet" disabled={action.isBusy} onClick={() => restore(version)}>
                    {t('Restore')}
                  </button>
                )}
            {!(version.isDeleteMarker && version.isLatest) && may('remove', version) && (
              <IconButton icon="trash" label={t('Delete this version')} onClick={() => confirmRemoval(version)} />
            )}
            <code class="hint" title={t('Version ID')}>
              {version.id}
            </code>
          </li>
        ))}
      </ol>
      {value.length > 1 && value.every((version) => may('remove', version)) && (
        <DeleteAll bucket={bucket} objectKey={objectKey} onChange={changed} onDone={() => onShow(undefined)} />
      )}
    </>
  );
}

function Download({ bucket, version }: { readonly bucket: string; readonly version: Version }): JSX.Element {
  const address = addressOfObject(bucket, version.key, attachment(version.key, version.id));
  return (
    <a class="button quiet bare" href={address} download aria-label={t('Download')}>
      <Icon name="download" />
    </a>
  );
}

interface DeleteAllProps {
  readonly bucket: string;
  readonly objectKey: string;
  /** Reloads the versions after an attempt to delete them, even one that deleted only some. */
  readonly onChange: () => Promise<void>;
  readonly onDone: () => void;
}

function DeleteAll({ bucket, objectKey, onChange, onDone }: DeleteAllProps): JSX.Element {
  const removeAll = async (consent: Consent, seen: readonly Version[]): Promise<void> => {
    try {
      for (let at = 0; at < seen.length; at += REMOVALS_MAX) {
        const [failure] = await removeObjects(consent, bucket, seen.slice(at, at + REMOVALS_MAX));
        if (failure !== undefined)
          throw new Error(t('Some versions were not deleted: {reason}', { reason: failure.message }));
      }
    } finally {
      await onChange();
    }
    onDone();
  };
  const confirm = (): void =>
    confirmAction({
      title: t('Delete all versions?'),
      action: t('Delete'),
      read: (signal) => versionsOf(bucket, objectKey, signal),
      subject: () => objectKey,
      consequences: (seen) => [
        t('This deletes {count|version|versions} ({size}).', {
          count: seen.length,
          size: size(seen.reduce((sum, version) => sum + version.size, 0)),
        }),
        t('Deleting a version is permanent and cannot be undone.'),
        t('Versions that Object Lock protects are kept, and the newest of them becomes the current version.'),
      ],
      run: removeAll,
    });
  return (
    <button type="button" class="danger" onClick={confirm}>
      {t('Delete all versions')}
    </button>
  );
}
