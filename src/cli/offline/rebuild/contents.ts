/**
 * Before a drive gets a new format.json, checks as the server would that any data on it belongs to its erasure set. The
 * data is compared with the data on witnesses. These are chosen from the peers, the other drives that still have their
 * format.json.
 */
import { getOrInsert, orUndefined } from '../../../shared/base/index.js';
import { refuseOccupied, witnessOf, type Witness } from '../../../engine/cluster/index.js';
import { LocalDrive, nestedDrives, type Drive } from '../../../engine/drive/index.js';
import type { FormatJson } from '../../../shared/format/index.js';
import type { FormatObservation } from '../format/observation.js';
import type { InspectedLocation } from '../format/sources.js';
import { fail } from './fail.js';
import type { RebuiltDrive } from './types.js';

interface Known {
  readonly tables: readonly FormatJson[];
  readonly peers: readonly FormatObservation[];
  readonly seen: readonly InspectedLocation[];
}

type Open = (path: string) => Drive;

/**
 * Throws a UsageError if a drive holds data that may not belong to its erasure set. Returns a warning for each drive
 * that passes, but has a bucket that the other drives lack.
 */
export async function checkContents(
  drives: readonly RebuiltDrive[],
  { tables, peers, seen }: Known,
): Promise<string[]> {
  const opened = new Map<string, LocalDrive>();
  const open: Open = (path) => getOrInsert(opened, path, () => new LocalDrive(path, { isReadOnly: true }));
  const warnings: string[] = [];
  try {
    for (const { path, driveId, pool, set: setIndex } of drives) {
      const format = tables.find(({ sets }) => sets[setIndex]?.includes(driveId)) ?? fail();
      const ids = format.sets[setIndex] ?? fail();
      // A peer is in this drive's erasure set if the set lists its ID. A peer with an empty drive ID is in the set too:
      // only deployments created by a MinIO of 2017 can have such drives, and they have only one set.
      const isMate = (peer: FormatObservation): boolean =>
        peer.format !== undefined && (peer.format.driveId === '' || ids.includes(peer.format.driveId));
      const witnesses = seen.flatMap((location) => witnessesAt(location, location.observations.filter(isMate), open));
      const hasSource = peers.some((peer) => isMate(peer) && !peer.isHealing);
      // Every erasure set has all buckets. So if all peers in this set are absent or healing, compare the buckets with
      // the drives of other sets.
      const sources = hasSource ? witnesses : localSources(seen, open);
      const { shared, extra } = await compareBuckets(open(path), sources);
      const companions = drives
        .filter((other) => other.path !== path && other.pool === pool && other.set === setIndex)
        .map((other) => open(other.path));
      // If all peers in this set are absent or healing, the drives being rebuilt (`companions`) may serve as witnesses
      // for each other. That is allowed only if the other sets have all of this drive's buckets, because healing would
      // remove a bucket that the other sets lack.
      const mayBeWholeSet = !hasSource && extra.length === 0 && (shared.length > 0 || format.sets.length === 1);
      const set = { size: ids.length, witnesses, place: { format, setIndex }, ...(mayBeWholeSet && { companions }) };
      await refuseOccupied(open(path), { deploymentId: format.deploymentId, nested: nestedDrives(path), set });
      const [bucket] = extra;
      if (bucket !== undefined)
        warnings.push(
          `${path} has the bucket ${bucket}, which the peers lack. Healing treats it as a bucket that was deleted.`,
        );
    }
    return warnings;
  } finally {
    await Promise.all([...opened.values()].map((drive) => drive.close()));
  }
}

function witnessesAt({ readCopies }: InspectedLocation, mates: readonly FormatObservation[], open: Open): Witness[] {
  const paths = mates.map(({ path }) => path);
  if (readCopies === undefined || paths.length === 0) return paths.map((path) => witnessOf(open(path)));
  const copiesOf: Witness['copiesOf'] = async (volume, path) => {
    const copies = await readCopies(paths, volume, `${path}/xl.meta`);
    return copies.length > 0 ? copies : readCopies(paths, volume, `${path}/xl.json`);
  };
  return [{ copiesOf }];
}

/** The formatted local drives of all sets, as witnesses. Drives being healed are left out, as they may lack buckets. */
const localSources = (seen: readonly InspectedLocation[], open: Open): Witness[] =>
  seen
    .flatMap(({ readCopies, observations }) => (readCopies === undefined ? observations : []))
    .flatMap(({ path, format, isHealing }) => (format === undefined || isHealing ? [] : witnessOf(open(path))));

/**
 * Splits the drive's buckets into those that other drives (the witnesses) have and those that they lack. Both lists are
 * empty if no witness can be listed.
 */
async function compareBuckets(
  drive: Drive,
  witnesses: readonly Witness[],
): Promise<{ shared: string[]; extra: string[] }> {
  const own = (await drive.listVolumes()).map(({ name }) => name);
  const lists = await Promise.all(witnesses.map(async (each) => each.drive && orUndefined(each.drive.listVolumes())));
  if (lists.every((list) => list === undefined)) return { shared: [], extra: [] };
  const known = new Set(lists.flatMap((list = []) => list.map(({ name }) => name)));
  return { shared: own.filter((name) => known.has(name)), extra: own.filter((name) => !known.has(name)) };
}
