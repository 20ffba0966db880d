/** Writes the index of an S2 stream (layout in `../../read/s2/seek.ts`). */

/** Uncompressed bytes between two entries. */
export const ENTRY_DISTANCE = 1024 * 1024;

/**
 * @param offsets stream offsets of the chunks that hold the uncompressed bytes 0, ENTRY_DISTANCE, and so on
 * @param size uncompressed size
 * @param compressedSize size of the compressed stream
 */
export function encodeIndex(offsets: readonly number[], size: number, compressedSize: number): Uint8Array {
  const bytes = [size, compressedSize, ENTRY_DISTANCE, offsets.length].flatMap(varint);
  // The flag 0 says that no uncompressed offsets are stored, because the entries are exactly `ENTRY_DISTANCE` apart.
  bytes.push(0);
  let expected = ENTRY_DISTANCE / 2;
  offsets.forEach((offset, i) => {
    const before = offsets[i - 1];
    const difference = before === undefined ? offset : offset - before - expected;
    bytes.push(...varint(difference));
    if (before !== undefined) expected += Math.trunc(difference / 2);
  });
  return Uint8Array.from(bytes);
}

function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value < 0 ? -value * 2 - 1 : value * 2;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
  return [...bytes, rest];
}
