/** Reads some versions of a key from one drive, at a cost that hardly depends on the number of its other versions. */
import { parseExcerpt, type XlExcerpt } from '../../../shared/format/index.js';
import type { Drive, ReadMetaOptions } from '../../drive/index.js';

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
