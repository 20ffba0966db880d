/**
 * Finds shards that pass their bitrot hashes but belong to another write, such as an earlier upload of the same part.
 * If the ETag is an MD5 of the stored bytes, it decides which shards are right. A majority of the shards is not
 * reliable, because an earlier heal may have read a wrong shard and derived further shards that agree with it
 * (docs/internals/healing.md).
 *
 * A group is a set of shards that agree with each other, and k is the number of data shards.
 */
import { createHash, type Hash } from 'node:crypto';
import type { StoredVersion } from './drive-shard.js';
import { etagCheckOf, etagOf, isMultipart } from './etag-check.js';
import { heldStripes, rangesOfStripe } from './held-stripes.js';
import { ShardGroups, type ShardGroup } from './shard-groups.js';

export interface ShardComparison {
  /** The shards to use, by part number. Parts whose shards all agree are left out. */
  readonly trusted: ReadonlyMap<number, ShardGroup>;
  /** `likely` is enough for reading, but not for overwriting the other shards. With `none`, no shard is trusted. */
  readonly certainty: 'proven' | 'likely' | 'none';
}

/** The most combinations of shard groups (one group per part) that are compared with the ETag. */
const CHOICES_MAX = 4096;
/**
 * The largest group of a multipart object's part is `proven` without the ETag only if it has this many shards beyond k.
 * One extra shard is not enough, because a single heal can have derived it from a wrong shard.
 */
const MULTIPART_MARGIN_MIN = 2;

/** Reads all shards of a version, and the data again if they disagree. Never rejects for drive errors. */
export async function compareShards(stored: StoredVersion): Promise<ShardComparison> {
  const { version } = stored;
  const disputed = await disputedParts(stored);
  if (disputed.size === 0) return { trusted: new Map(), certainty: 'proven' };
  const firstOf = (count: number): Map<number, readonly ShardGroup[]> =>
    new Map([...disputed].map(([number, { groups }]) => [number, groups.slice(0, count)]));
  const hasEtag = etagCheckOf(version).isKnown && (etagOf(version).includes('-') || version.parts.length === 1);
  const matching = hasEtag && ((await matchEtag(stored, firstOf(1))) ?? (await matchEtag(stored, firstOf(Infinity))));
  if (matching) return { trusted: matching, certainty: 'proven' };
  const margin = Math.min(...[...disputed.values()].map((part) => part.margin));
  if (margin < 1 || (hasEtag && isMultipart(version))) return { trusted: new Map(), certainty: 'none' };
  return {
    trusted: new Map([...disputed].map(([number, { groups }]) => [number, groups[0] ?? []])),
    certainty: isMultipart(version) && margin < MULTIPART_MARGIN_MIN ? 'likely' : 'proven',
  };
}

async function disputedParts(stored: StoredVersion): Promise<Map<number, ShardGroups>> {
  const byNode = new Map<string, number[]>();
  for (const { drive, index } of stored.shards) {
    const node = /^https?:\/\/[^/]+/.exec(drive.endpoint)?.[0] ?? '';
    byNode.set(node, [...(byNode.get(node) ?? []), index]);
  }
  const parts = new Map<number, ShardGroups>();
  for await (const { block, shards } of heldStripes(stored)) {
    const part =
      parts.get(block.partNumber) ?? new ShardGroups(stored.version.erasure.dataShards, [...byNode.values()]);
    parts.set(block.partNumber, part);
    await part.add(shards);
  }
  return new Map([...parts].filter(([, { isDisputed }]) => isDisputed));
}

/** Chooses one group for each disputed part so that the content matches its ETag. Undefined if no choice is found. */
async function matchEtag(
  stored: StoredVersion,
  candidates: ReadonlyMap<number, readonly ShardGroup[]>,
): Promise<Map<number, ShardGroup> | undefined> {
  const { parts } = stored.version;
  const digests = await partDigests(stored, candidates);
  const [wanted = '', partCount] = etagOf(stored.version).split('-');
  let tried = 0;
  for (const choice of choices(digests.map(({ length }) => length))) {
    const chosen = Buffer.concat(digests.map((ofPart, at) => ofPart[choice[at] ?? 0] ?? Buffer.alloc(0)));
    if ((partCount === undefined ? chosen : createHash('md5').update(chosen).digest()).toString('hex') === wanted) {
      return new Map(
        parts.flatMap(({ number }, at) => {
          const group = candidates.get(number)?.[choice[at] ?? 0];
          return group === undefined ? [] : [[number, group]];
        }),
      );
    }
    // A choice hashes 16 bytes per part, so it counts toward the limit once for every 100 parts.
    if ((tried += Math.ceil(parts.length / 100)) >= CHOICES_MAX) break;
  }
  return undefined;
}

/** For each part in order, the MD5 of its content as each of its candidate groups decodes it. */
async function partDigests(
  stored: StoredVersion,
  candidates: ReadonlyMap<number, readonly ShardGroup[]>,
): Promise<Buffer[][]> {
  const { version } = stored;
  const all = [[...version.erasure.distribution.keys()]];
  const hashes = new Map<number, { readonly group: ShardGroup; readonly hash: Hash }[]>();
  for (const { number } of version.parts)
    hashes.set(
      number,
      (candidates.get(number) ?? all).map((group) => ({ group, hash: createHash('md5') })),
    );
  for await (const stripe of heldStripes(stored)) {
    for (const { group, hash } of hashes.get(stripe.block.partNumber) ?? []) {
      const shards = stripe.shards.map((piece, index) => (group.includes(index) ? piece : undefined));
      for (const { bytes } of rangesOfStripe({ ...stripe, shards }, version)) if (bytes) hash.update(bytes);
    }
  }
  return [...hashes.values()].map((ofPart) => ofPart.map(({ hash }) => hash.digest()));
}

/**
 * Yields every combination of one index below each count. The same drives are usually outdated in every part, so
 * combinations of equal indexes come first.
 */
function* choices(counts: readonly number[]): Generator<readonly number[], void> {
  for (let same = 0; same < Math.max(...counts); same++) yield counts.map((count) => Math.min(same, count - 1));
  const total = counts.reduce((product, count) => product * count, 1);
  for (let number = 1; number < total; number++) {
    let rest = number;
    yield counts.map((count) => {
      const digit = rest % count;
      rest = Math.floor(rest / count);
      return digit;
    });
  }
}
