/** Checks a stripe against its parity. Each shard has its own hash, but only parity shows that all are of one write. */
import { erasureCodec } from '../../erasure/index.js';
import { sameBytes } from '../same-version.js';
import type { StoredVersion } from './drive-shard.js';
import { heldStripes } from './held-stripes.js';

/**
 * `fits`: all present shards agree. `odd`: the others agree without these (0-based). `unclear`: they disagree, and too
 * few are left to identify the wrong one. `unproven`: there is no spare shard to compare with.
 */
export type StripeVerdict =
  { readonly kind: 'fits' | 'unclear' | 'unproven' } | { readonly kind: 'odd'; readonly shards: readonly number[] };

/**
 * Checks all stripes of a version. Returns the shards (0-based) that are inconsistent in any stripe, whether a mismatch
 * could not be attributed to a shard, and whether every stripe is proven consistent.
 */
export async function judgeStripes(
  read: StoredVersion,
): Promise<{ readonly odd: ReadonlySet<number>; readonly isUnclear: boolean; readonly isProven: boolean }> {
  const odd = new Set<number>();
  let [isUnclear, isProven] = [false, true];
  for await (const { shards } of heldStripes(read)) {
    const verdict = judgeStripe(shards, read.version.erasure.dataShards);
    if (verdict.kind === 'odd') for (const shard of verdict.shards) odd.add(shard);
    isUnclear ||= verdict.kind === 'unclear';
    isProven &&= verdict.kind === 'fits';
  }
  return { odd, isUnclear, isProven };
}

/** `shards` by 0-based index, of one size; undefined where there is none. */
export function judgeStripe(shards: readonly (Uint8Array | undefined)[], dataShards: number): StripeVerdict {
  const present = shards.flatMap((shard, i) => (shard === undefined ? [] : [i]));
  if (present.length <= dataShards) return { kind: 'unproven' };
  if (agree(shards, present, dataShards)) return { kind: 'fits' };
  // Excluding one shard must still leave a spare to compare with.
  if (present.length > dataShards + 1) {
    for (const one of present) {
      if (
        agree(
          shards,
          present.filter((i) => i !== one),
          dataShards,
        )
      )
        return { kind: 'odd', shards: [one] };
    }
  }
  return { kind: 'unclear' };
}

/** True if the first k of these shards reconstruct the rest. */
function agree(shards: readonly (Uint8Array | undefined)[], among: readonly number[], dataShards: number): boolean {
  const known = new Array<Uint8Array | undefined>(shards.length).fill(undefined);
  for (const i of among.slice(0, dataShards)) known[i] = shards[i];
  const rest = among.slice(dataShards);
  const targets = rest.map((i) => new Uint8Array(shards[i]?.length ?? 0));
  erasureCodec(dataShards, shards.length - dataShards).reconstruct(known, rest, targets);
  return rest.every((i, at) => sameBytes(shards[i] ?? EMPTY, targets[at] ?? EMPTY));
}

const EMPTY = new Uint8Array();
