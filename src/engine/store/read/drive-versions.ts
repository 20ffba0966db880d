/** Reads some versions of a key from one drive, at a cost that hardly depends on the number of its other versions. */
import { parseExcerpt, type XlExcerpt } from '../../../shared/format/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive, ReadMetaOptions } from '../../drive/index.js';
import { onEachDrive } from '../outcomes.js';
import { versionsOfError } from '../quorum.js';
import { sameVersions } from '../same-version.js';

/** The result may have more versions than `only` selects. Throws what the drive throws, and metadata-corrupt. */
export function readVersions(
  drive: Drive,
  volume: string,
  path: string,
  inline: boolean,
  only: ReadMetaOptions['only'],
): Promise<XlExcerpt> {
  return drive.readXlMeta(volume, path, { inline, only }).then(parseExcerpt);
}

/** True if every online drive of the set responds, and all of them have the same newest versions of the key, or none. */
export async function agreeOnNewest(set: ErasureSet, volume: string, path: string): Promise<boolean> {
  const outcomes = await onEachDrive(set, (drive) => readVersions(drive, volume, path, false, { versionIds: [] }));
  const lists = outcomes
    .filter(({ drive }) => drive?.state === 'online')
    .map(({ value, error }) => value?.versions ?? (versionsOfError(error) === 'absent' ? [] : undefined));
  const [first] = lists;
  return first !== undefined && lists.every((list) => list !== undefined && sameVersions(list, first));
}
