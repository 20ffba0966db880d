/** Counts the disk space that one drive uses by reading it directly, without a running server. */
import { isStorageError, unlessStorageError } from '../../../shared/base/index.js';
import { parseXlMetaIndex } from '../../../shared/format/index.js';
import { addTally, type SpaceCount, type SpaceTally } from '../../../shared/space/index.js';
import type { Drive, Measured } from '../../drive/index.js';
import { storedAs } from '../repair/heal-items.js';
import { addShares, divided, nothingCounted, sweepInto, WHOLE_BUCKET } from '../scan/space-count.js';

/** Writes nothing. A drive that fails is listed as uncounted. */
export async function countDrive(drive: Drive, signal: AbortSignal): Promise<SpaceCount> {
  try {
    const except = (await drive.listVolumes()).map(({ name }) => name);
    const buckets = [];
    for (const bucket of except) buckets.push({ bucket, tally: await countBucket(drive, bucket, signal) });
    const rest: SpaceTally = {};
    const fileSystem = await sweepInto(rest, drive, { kind: 'measure', except }, () => signal.throwIfAborted());
    return { fileSystems: [fileSystem], uncounted: [], buckets, rest };
  } catch (error) {
    if (!isStorageError(error) || signal.aborted) throw error;
    return nothingCounted([{ drive: drive.endpoint, reason: error.message }]);
  }
}

async function countBucket(drive: Drive, bucket: string, signal: AbortSignal): Promise<SpaceTally> {
  const tally: SpaceTally = {};
  const shares: SpaceTally = {};
  const onMeasured = (measured: Measured): void => addTally(tally, measured.tally);
  for await (const batch of drive.walk(bucket, { ...WHOLE_BUCKET, onMeasured, signal }))
    for (const { meta } of batch) {
      const all = meta && unlessStorageError(() => parseXlMetaIndex(meta).versions);
      const versions = all?.filter(({ header }) => !header.isFreeVersion) ?? [];
      addShares(shares, versions, versions.map(storedAs));
    }
  return divided(tally, shares);
}
