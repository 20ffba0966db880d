/**
 * Which shard each drive holds. The version's record in the drive's xl.meta names a shard index. Normally that is the
 * shard which belongs to the drive's slot, its position in the erasure set. Two things break that:
 *
 * - When MinIO rewrites only metadata (a copy in place, a restore from a tier), it records the slot number as the shard
 *   index and leaves the data alone. A later heal records the true index on the healed drive only.
 * - An object's directory is moved or copied to another drive. Its bitrot hashes stay valid.
 *
 * A record can look the same in both cases. So unless all records follow one numbering, the data is decoded to find out
 * which shard each drive holds.
 */
import type { ObjectVersion } from '../../../shared/format/index.js';
import { describeShards, distinctShards, indexOfSlot, type DriveShard, type StoredVersion } from './drive-shard.js';
import { etagCheckOf } from './etag-check.js';
import { heldStripes, rangesOfStripe, stripeOf, type HeldStripe } from './held-stripes.js';
import { checkStripe } from './parity.js';
import type { FoundVersion } from './read-version.js';

export interface IdentifiedVersion extends StoredVersion {
  /** Shards that could not be confirmed, with the index that their record names. */
  readonly unidentified: readonly DriveShard[];
}

/** One hypothesis about which drive holds which shard. */
type Assignment = readonly DriveShard[];

/** The shards of a version that was found in a set. Reads data only where the records are inconclusive. */
export function storedVersionOf(
  { entry, queried: requested, metas }: FoundVersion,
  version: ObjectVersion,
  volume: string,
  path: string,
): Promise<IdentifiedVersion> {
  const holders = requested.drives.map((drive, slot) =>
    drive?.state === 'online' ? { drive, slot, meta: metas[slot] } : undefined,
  );
  return identifyShards({ entry, version, volume, path, shards: describeShards({ entry, version }, holders) });
}

/** Confirms or corrects the provisional index of each shard. Never rejects for drive errors. */
export async function identifyShards(stored: StoredVersion): Promise<IdentifiedVersion> {
  const { version, shards } = stored;
  if (shards.every((shard) => namesOwnShard(shard, version))) return { ...stored, unidentified: [] };
  // Each drive is taken to hold the shard of its slot, without a read, if there is no data, if all shards are equal
  // (one data shard), or if all records name their slot.
  if (version.size === 0 || version.erasure.dataShards === 1 || areNumberedBySlot(shards, version)) {
    const placed = shards.map((shard) => ({ ...shard, index: indexOfSlot(version, shard.slot) ?? shard.index }));
    return { ...stored, shards: placed, unidentified: [] };
  }
  const recorded = shards.filter(({ recordedIndex }) => recordedIndex !== undefined);
  const chosen =
    (await chooseAssignment({ ...stored, shards: recorded })) ??
    recorded.filter((shard) => namesOwnShard(shard, version));
  return {
    ...stored,
    shards: [...chosen, ...shards.filter(({ recordedIndex }) => recordedIndex === undefined)],
    unidentified: recorded.filter(({ source }) => !chosen.some((shard) => shard.source === source)),
  };
}

/** True where all records name their slot instead of their shard, and no swap of two drives could explain that. */
export function areNumberedBySlot(shards: readonly DriveShard[], version: ObjectVersion): boolean {
  const recorded = shards.filter(({ recordedIndex }) => recordedIndex !== undefined);
  if (!recorded.every(namesSlot) || recorded.every((shard) => namesOwnShard(shard, version))) return false;
  const mayBeSwapped =
    version.erasure.dataShards > 1 &&
    recorded.length === 2 &&
    recorded.every(({ slot }) => recorded.some((other) => indexOfSlot(version, other.slot) === slot));
  return !mayBeSwapped;
}

/** The assignments that the records allow, the most likely first. */
export function possibleAssignments({ shards, version }: StoredVersion): Assignment[] {
  const assign = (indexOf: (shard: DriveShard) => number | undefined): Assignment =>
    shards.flatMap((shard) => {
      const index = indexOf(shard);
      return index === undefined ? [] : [{ ...shard, index }];
    });
  const isOwn = (shard: DriveShard): boolean => namesOwnShard(shard, version);
  const asRecorded = assign(({ recordedIndex, index }) => recordedIndex ?? index);
  // The records may have been numbered by slot, and the directories then moved to other drives.
  const byFormerSlot = assign(({ recordedIndex, slot }) => indexOfSlot(version, recordedIndex ?? slot));
  if (!shards.some((shard) => namesSlot(shard) && !isOwn(shard)))
    return shards.some(isOwn) ? [asRecorded] : [asRecorded, byFormerSlot];
  const bySlot = assign((shard) => (isOwn(shard) || namesSlot(shard) ? indexOfSlot(version, shard.slot) : undefined));
  // Try the recorded indexes first if a directory seems to have been moved or copied: a record names neither its slot
  // nor its slot's shard, or two records name the same shard. This is safe for duplicates, because `isConsistent`
  // rejects the assignment unless both drives hold the same bytes.
  const isMoved = bySlot.length < shards.length || distinctShards(asRecorded).length < shards.length;
  return isMoved ? [asRecorded, bySlot, byFormerSlot] : [bySlot, asRecorded, byFormerSlot];
}

function namesOwnShard({ recordedIndex, slot }: DriveShard, version: ObjectVersion): boolean {
  return recordedIndex === undefined || slot === undefined || recordedIndex === indexOfSlot(version, slot);
}

function namesSlot({ recordedIndex, slot }: DriveShard): boolean {
  return recordedIndex === slot;
}

/**
 * Chooses between the possible assignments. The parity of the first stripe (one erasure block with its parity) usually
 * rules out all but one. It cannot where only as many shards are left as there are data shards, or where the parity is
 * a plain XOR (3+1, 7+1), which holds in any order. The ETag decides then. Encrypted and compressed data has no usable
 * ETag here, but its own checksums fail the read if the most likely assignment is wrong.
 */
async function chooseAssignment(stored: StoredVersion): Promise<Assignment | undefined> {
  const { version } = stored;
  let possible = possibleAssignments(stored);
  for await (const stripe of heldStripes(stored)) {
    possible = possible.filter((assignment) => isConsistent(stripe, assignment, version));
    break;
  }
  if (possible.length < 2 || !etagCheckOf(version).isKnown) return possible[0];
  const results: ContentCheck[] = [];
  for (const assignment of possible) {
    const result = await checkContent({ ...stored, shards: assignment });
    if (result === 'matches') return assignment;
    results.push(result);
  }
  // No assignment matches the ETag. If some data was unreadable, none can be chosen. Otherwise assume that the ETag is
  // not an MD5, and use the most likely assignment that the parity has not disproved.
  return results.includes('unreadable') ? undefined : possible[results.indexOf('differs')];
}

/** False where the stripe disproves the assignment. */
function isConsistent({ pieces }: HeldStripe, assignment: Assignment, version: ObjectVersion): boolean {
  const stripe = stripeOf(pieces, assignment, version);
  const duplicatesAgree = assignment.every(({ source, index }) => {
    const [piece, first] = [pieces.get(source), stripe[index]];
    return piece === undefined || first === undefined || Buffer.compare(piece, first) === 0;
  });
  const { kind } = checkStripe(stripe, version.erasure.dataShards);
  return duplicatesAgree && (kind === 'fits' || kind === 'unproven');
}

type ContentCheck = 'matches' | 'differs' | 'inconsistent' | 'unreadable';

async function checkContent(stored: StoredVersion): Promise<ContentCheck> {
  const { version, shards } = stored;
  if (distinctShards(shards).length < version.erasure.dataShards) return 'differs';
  const check = etagCheckOf(version);
  for await (const stripe of heldStripes(stored)) {
    if (!isConsistent(stripe, shards, version)) return 'inconsistent';
    for (const { bytes } of rangesOfStripe(stripe, version)) {
      if (bytes === undefined) return 'unreadable';
      check.update(bytes);
    }
  }
  return check.matches() ? 'matches' : 'differs';
}
