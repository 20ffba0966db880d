/**
 * If a client uploads a part twice, a drive that missed the second upload still has a shard of the first, with valid
 * bitrot hashes. That shard must not become part of the object.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { inGroups, partIdentity, readMetas, type AgreedPart } from './part-metas.js';
import type { Upload } from './upload.js';
import { unshared, type Held } from '../../cluster/index.js';

/**
 * Call it before CompleteMultipartUpload commits the object. Removes the files of the `chosen` parts from the drive at
 * position `slot` of the set, unless they are proven to be from the UploadPart whose ETag the client named. Returns
 * false if the drive has none of the parts left. Throws drive errors; the drive must then be left out of the commit.
 */
export async function removeOutdatedParts(
  { driveQueues }: StoreContext,
  { set, directory, version }: Upload,
  chosen: readonly AgreedPart[],
  slot: number,
  lock: Held,
): Promise<boolean> {
  const uncertain = chosen.filter(({ slots }) => !slots.includes(slot));
  if (uncertain.length === 0) return true;
  const drive = set.drives[slot];
  const refusal = driveQueues.refuse(drive);
  if (drive === undefined || refusal !== undefined) throw refusal ?? new StorageError('drive-not-found', 'No drive');
  const dataDirectory = `${directory}/${version.dataDir}`;
  const listed = await outcomeOf(drive.listDir(SYSTEM_VOLUME, dataDirectory));
  if (!listed.ok && !isStorageError(listed.error, 'file-not-found')) throw listed.error;
  const names = new Set(listed.ok ? listed.value : []);
  const identify = partIdentity(version);
  let hasParts = uncertain.length < chosen.length;
  const present = uncertain.filter(({ meta }) => names.has(`part.${meta.number}`));
  // The drive may have the right parts and only have been too slow to report them, so read its part metadata.
  const metas = await readMetas(
    drive,
    SYSTEM_VOLUME,
    dataDirectory,
    present.map(({ meta }) => meta.number),
  );
  const outdated: string[] = [];
  for (const { meta } of present) {
    const name = `part.${meta.number}`;
    const own = metas.get(meta.number);
    if (own === 'unresponsive')
      throw new StorageError('drive-faulty', `Cannot read ${dataDirectory}/${name}.meta`, { drive: drive.endpoint });
    if (own !== undefined && identify(own) === identify(meta)) hasParts = true;
    else outdated.push(name);
  }
  for (const files of [outdated.map((name) => `${name}.meta`), outdated])
    await inGroups(files, (group) => lock.on(drive).removeFiles(SYSTEM_VOLUME, dataDirectory, group));
  return hasParts;
}

/**
 * Call it after the commit. Removes the part metadata, and the parts that the client did not list, from the object's
 * data directory. A delayed UploadPart may have replaced a listed part on this drive in the meantime. Such a part is
 * removed too, and the result is then true.
 */
export async function removeUnlistedFiles(
  drive: Drive,
  { ref, version }: Upload,
  chosen: readonly AgreedPart[],
): Promise<boolean> {
  const directory = `${ref.path}/${version.dataDir}`;
  const listed = await outcomeOf(drive.listDir(ref.bucket, directory));
  const names = new Set(listed.ok ? listed.value.filter((name) => name.startsWith('part.')) : []);
  const identify = partIdentity(version);
  let isReplaced = false;
  const numbers = chosen.map(({ meta }) => meta.number).filter((number) => names.has(`part.${number}.meta`));
  const metas = await readMetas(drive, ref.bucket, directory, numbers);
  for (const { meta } of chosen) {
    const own = metas.get(meta.number);
    if (typeof own === 'object' && identify(own) !== identify(meta)) isReplaced = true;
    else names.delete(`part.${meta.number}`);
  }
  const unused = unshared('no version uses these files, and no other upload has this directory');
  await inGroups([...names], async (group) => {
    await outcomeOf(unused.on(drive).removeFiles(ref.bucket, directory, group));
  });
  return isReplaced;
}
