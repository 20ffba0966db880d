/** Shown when the user may not list a folder: the subfolders in which the user has permissions. */
import type { JSX } from 'preact';
import { useLoad } from '../base/load.js';
import { namedFolders } from '../base/permissions.js';
import { addressOf, Link } from '../base/route.js';
import { t } from '../base/text.js';
import { Empty } from '../ui/notes.js';

interface UnlistedFolderProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly mayUpload: boolean;
}

export function UnlistedFolder({ bucket, prefix, mayUpload }: UnlistedFolderProps): JSX.Element {
  const { value: folders = [] } = useLoad(
    async (signal) => (await namedFolders(bucket, prefix, signal)).folders,
    `${bucket}/${prefix}`,
  );
  return (
    <Empty title={t('You are not allowed to list this folder.')}>
      {mayUpload && <p>{t('Drag files or folders here to upload them.')}</p>}
      {folders.length > 0 && (
        <>
          <p>{t('You have access to these folders:')}</p>
          <ul>
            {folders.map((folder) => (
              <li key={folder}>
                <Link to={addressOf(['files', bucket], { prefix: folder })}>{folder.slice(prefix.length)}</Link>
              </li>
            ))}
          </ul>
        </>
      )}
    </Empty>
  );
}
