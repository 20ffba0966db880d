/** The quarantined items as a table. */
import type { QuarantinedItem } from '../../../shared/client/index.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { formatTime } from '../output/time.js';

export async function quarantineTable(items: readonly QuarantinedItem[]): Promise<string> {
  if (items.length === 0) return 'The quarantine is empty.';
  const rows = items.map(({ id, bucket, object, versionId, size, quarantined, drives, reason }) => [
    id,
    // If the server could not read the metadata of an entry, `bucket` is empty, and the object, size and time are
    // unknown.
    ...(bucket === ''
      ? ['unknown', '', '']
      : [
          `${bucket}/${object}${versionId === '' || versionId === 'null' ? '' : ` (${versionId})`}`,
          formatSize(size),
          formatTime(new Date(quarantined)),
        ]),
    String(drives.length),
    reason,
  ]);
  return renderTable(['ID', 'Object', 'Size', 'Quarantined', 'Copies', 'Reason'], rows);
}
