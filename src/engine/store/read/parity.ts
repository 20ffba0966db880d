/**
 * Checks a stripe (the shards of one erasure block) against its parity. Each shard has its own bitrot hash, but only
 * parity shows that all are of one write. A spare shard is one more than decoding needs.
 */
import { erasureCodec } from '../../../shared/erasure/index.js';
import type { StoredVersion } from './drive-shard.js';
import { heldStripes } from './held-stripes.js';

/**
 * `fits`: all present shards agree. `odd`: they agree once those in `shards` (0-based indexes) are left out. `unclear`:
 * they disagree, and no single wrong shard can be identified. `unproven`: there is no spare shard to compare with.
 */
export type StripeCheck =
  | { readonly kind: 'fits' | 'unclear' | 'unproven' }
  | { readonly kind: 'odd'; readonly shards: readonly number[] };

/** True if every stripe of a version has a spare shard, and all its shards agree. */
export async function areStripesProven(read: StoredVersion): Promise<boolean> {
  for await (const { shards } of heldStripes(read))
    if (checkStripe(shards, read.version.erasure.dataShards).kind !== 'fits') return false;
  return true;
}

/** @param shards by 0-based index, all of one size; undefined for a missing shard */
export function checkStripe(shards: readonly (Uint8Array | undefined)[], dataShards: number): StripeCheck {
  const present = shards.flatMap((shard, i) => (shard === undefined ? [] : [i]));
  if (present.length <= dataShards) return { kind: 'unproven' };
  if (firstMismatch(shards, present, dataShards) === undefined) return { kind: 'fits' };
  // Excluding one shard must still leave a spare to compare with.
  for (const one of present.length > dataShards + 1 ? present : []) {
    const others = present.filter((i) => i !== one);
    if (firstMismatch(shards, others, dataShards) === undefined) return { kind: 'odd', shards: [one] };
  }
  return { kind: 'unclear' };
}

/**
 * Reconstructs the other shards of `among` from its first `dataShards` present ones, and returns an offset at which a
 * shard differs from its reconstruction. Undefined if none differs. Missing shards are ignored.
 */
export function firstMismatch(
  shards: readonly (Uint8Array | undefined)[],
  among: readonly number[],
  dataShards: number,
): number | undefined {
  const present = among.filter((i) => shards[i] !== undefined);
  const rest = present.slice(dataShards);
  if (rest.length === 0) return undefined;
  const known = new Array<Uint8Array | undefined>(shards.length).fill(undefined);
  for (const i of present.slice(0, dataShards)) known[i] = shards[i];
  const targets = rest.map((i) => new Uint8Array(shards[i]?.length ?? 0));
  erasureCodec(dataShards, shards.length - dataShards).reconstruct(known, rest, targets);
  for (const [at, i] of rest.entries()) {
    const [held = EMPTY, expected = EMPTY] = [shards[i], targets[at]];
    if (Buffer.compare(held, expected) !== 0) return held.findIndex((byte, offset) => byte !== expected[offset]);
  }
  return undefined;
}

const EMPTY = new Uint8Array();
