/**
 * Moves orphaned data, a data directory that no xl.meta names, into the quarantine directory of its drive and back.
 * Such an entry has the data directory and `about.json`, but no xl.meta.
 */
import { StorageError } from '../../../shared/base/index.js';
import { encodeObjectPath, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { withLock, type StoreContext } from '../context.js';
import { DIRECTORY, entryInfoDocument, hashOf, INFO_FILE, type EntryInfo } from './quarantine-entry.js';

type OrphanInfo = Omit<EntryInfo, 'versionId'> & { readonly dataDir: string };

/** The action that makes a drive move the data directory into a quarantine entry. A retry uses the same entry. */
export function quarantineAction(set: ErasureSet, info: OrphanInfo): Parameters<Drive['handleOrphan']>[2] {
  const id = `orphan-${hashOf([set.id, info.bucket, info.object, info.dataDir].join('\0'))}`;
  const record = Buffer.from(entryInfoDocument.encode({ ...info, versionId: '' })).toString();
  return { kind: 'quarantine', entry: `${DIRECTORY}/${id}`, recordName: INFO_FILE, record };
}

/** Moves the data dir back to where it was, and replaces nothing. Throws precondition-failed. */
export function restoreOrphan(
  context: StoreContext,
  drives: readonly Drive[],
  id: string,
  { bucket, object, dataDir }: OrphanInfo,
): Promise<void> {
  const path = encodeObjectPath(object);
  const entry = `${DIRECTORY}/${id}`;
  return withLock(context, `${bucket}/${path}`, async (lock) => {
    for (const drive of drives) {
      const { obstacle } = await lock.on(drive).handleOrphan(bucket, { path, dataDir }, { kind: 'restore', entry });
      if (obstacle !== undefined)
        throw new StorageError(
          'precondition-failed',
          `${bucket}/${path}/${dataDir} cannot be restored on ${drive.endpoint}, because ${obstacle}; its files are in ` +
            `${SYSTEM_VOLUME}/${entry}`,
        );
      await lock.on(drive).remove(SYSTEM_VOLUME, entry);
    }
  });
}
