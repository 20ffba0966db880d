/** Reads the data of a recoverable version the same way as the server. */
import { distinctShards, type DriveShard, type StoredVersion } from '../read/drive-shard.js';
import { possibleAssignments } from '../read/identify-shards.js';
import { decodeInline } from '../read/inline-reader.js';
import { Latency } from '../read/latency.js';
import { StripeReader } from '../read/stripe-reader.js';
import type { ByteRange } from '../types.js';

/**
 * Each buffer is valid until the next is requested. Throws read-quorum if too few shards are intact, and `aborted` when
 * `signal` is aborted.
 */
export async function* readSalvaged(
  stored: StoredVersion,
  options: { readonly range?: ByteRange; readonly signal?: AbortSignal | undefined } = {},
): AsyncGenerator<Uint8Array, void> {
  const range = options.range ?? { start: 0, length: stored.version.size };
  if (range.length === 0) return;
  const body = decodeInline(stored);
  if (body !== undefined) {
    yield body.subarray(range.start, range.start + range.length);
    return;
  }
  const reader = new StripeReader(stored, new Latency());
  try {
    yield* reader.read(range, options.signal);
  } finally {
    reader.close();
  }
}

/**
 * Yields the lists of shards to try if a version does not decode to its original bytes. First come the other
 * assignments of shard indexes to drives that the metadata allows. Then one shard at a time is left out, and then two
 * at a time, provided that enough shards remain to decode.
 */
export function* alternativeShards(stored: StoredVersion): Generator<readonly DriveShard[], void> {
  const { shards } = stored;
  const isCurrent = ({ source, index }: DriveShard): boolean =>
    shards.some((shard) => shard.source === source && shard.index === index);
  for (const assignment of possibleAssignments(stored)) if (!assignment.every(isCurrent)) yield assignment;
  const without = (...left: DriveShard[]): DriveShard[][] => {
    const rest = shards.filter((shard) => !left.includes(shard));
    return distinctShards(rest).length >= stored.version.erasure.dataShards ? [rest] : [];
  };
  for (const one of shards) yield* without(one);
  for (const [i, one] of shards.entries()) for (const other of shards.slice(i + 1)) yield* without(one, other);
}
