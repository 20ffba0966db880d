/** The versions of an object, which can be viewed, restored or permanently deleted. */
import type { JSX } from 'preact';
import { expectUnchanged } from '../base/documents.js';
import { size, time } from '../base/format.js';
import { call } from '../base/http.js';
import { useAction, useLoad } from '../base/load.js';
import { onObject, usePermissions, type Question } from '../base/permissions.js';
import { addressOfObject, pathOf, REMOVALS_MAX, removeObjects, versionsIn, type Version } from '../base/s3.js';
import { t } from '../base/text.js';
import { exclusionsOf, readVersioning } from '../base/versioning.js';
import { confirmAction } from '../ui/confirm.js';
import { IconButton } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Problem, showToast, Waiting } from '../ui/notes.js';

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
  const copy = async ({ id }: Version): Promise<void> => {
    const source = `/${bucket}/${objectKey.split('/').map(encodeURIComponent).join('/')}?versionId=${encodeURIComponent(id)}`;
    await call(pathOf(bucket, objectKey), { method: 'PUT', headers: { 'x-amz-copy-source': source } });
    showToast(t('Restored.'));
    onShow(undefined);
    await changed();
  };
  const restore = (version: Version): void =>
    action.run(async () => {
      const [versioning, current] = await Promise.all([readVersioning(bucket), versionsOf(bucket, objectKey)]);
      const isVersioned =
        versioning.status === 'enabled' && exclusionsOf(versioning, [{ key: objectKey, isFolder: false }]).length === 0;
      // Without versioning, a write replaces the version whose ID is `null`.
      const replaced = current.find(({ id, isDeleteMarker }) => id === 'null' && !isDeleteMarker);
      if (isVersioned || replaced === undefined || replaced.id === version.id) return copy(version);
      confirmAction({
        title: t('Overwrite the unversioned copy?'),
        action: t('Restore'),
        subject: describe(replaced),
        consequences: [t('Unless versioning is enabled for this object, restoring permanently overwrites this copy.')],
        run: () => copy(version),
      });
    });
  const remove = async (version: Version): Promise<void> => {
    // Check that the version is still the one shown. Each unversioned write reuses the ID `null`, and a delete marker
    // may no longer be the latest version.
    expectUnchanged(
      version,
      (await versionsOf(bucket, objectKey)).find(({ id }) => id === version.id),
    );
    await call(pathOf(bucket, objectKey, { versionId: version.id }), { method: 'DELETE' });
    await changed();
    if (shownId === version.id) onShow(undefined);
  };
  const confirmRemoval = (version: Version): void =>
    confirmAction({
      title: t('Delete this version?'),
      action: t('Delete'),
      subject: describe(version),
      consequences: [
        t('Deleting a version is permanent and cannot be undone.'),
        version.isLatest && value?.length !== 1 && t('The previous version becomes the current version.'),
      ],
      run: () => remove(version),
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
                  <button
                    type="button"
                    class="quiet"
                    disabled={action.isBusy}
                    onClick={() => action.run(() => remove(version))}
                  >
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
        <DeleteAll
          bucket={bucket}
          objectKey={objectKey}
          seen={value}
          onChange={changed}
          onDone={() => onShow(undefined)}
        />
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
  readonly seen: readonly Version[];
  /** Reloads the versions after an attempt to delete them, even one that deleted only some. */
  readonly onChange: () => Promise<void>;
  readonly onDone: () => void;
}

function DeleteAll({ bucket, objectKey, seen, onChange, onDone }: DeleteAllProps): JSX.Element {
  const removeAll = async (): Promise<void> => {
    expectUnchanged(seen, await versionsOf(bucket, objectKey));
    try {
      for (let at = 0; at < seen.length; at += REMOVALS_MAX) {
        const [failure] = await removeObjects(bucket, seen.slice(at, at + REMOVALS_MAX));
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
      subject: objectKey,
      consequences: [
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

/** Makes the browser download an object of any type under its own name. */
export const attachment = (key: string, versionId?: string): Readonly<Record<string, string | undefined>> => ({
  versionId,
  'response-content-disposition': `attachment; filename*=UTF-8''${encodeURIComponent(key.split('/').at(-1) ?? '')}`,
});
