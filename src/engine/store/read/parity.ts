/** Checks a stripe against its parity. Each shard has its own hash, but only parity shows that all are of one write. */
import { erasureCodec } from '../../../shared/erasure/index.js';
import type { StoredVersion } from './drive-shard.js';
import { heldStripes } from './held-stripes.js';

/**
 * `fits`: all present shards agree. `odd`: the others agree without these (0-based). `unclear`: they disagree, and too
 * few are left to identify the wrong one. `unproven`: there is no spare shard to compare with.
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

/** `shards` by 0-based index, of one size; undefined where there is none. */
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
 * An offset at which one of these shards is not what the first `dataShards` of them reconstruct. Missing shards are
 * ignored.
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
