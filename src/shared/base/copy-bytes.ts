/**
 * Fills `target` with the first bytes of `source`. With shared memory, `set` copies byte by byte if the two are aligned
 * differently; `fill` with a pattern as long as its target is one plain copy, three times as fast.
 */
export function copyBytes(source: Uint8Array, target: Uint8Array): void {
  if (target.length > 0) Buffer.from(target.buffer, target.byteOffset, target.length).fill(source);
}

export function totalLength(buffers: readonly Uint8Array[]): number {
  return buffers.reduce((sum, buffer) => sum + buffer.length, 0);
}

/** The buffers without their first `count` bytes. */
export function skipBytes(buffers: readonly Uint8Array[], count: number): Uint8Array[] {
  let skip = count;
  const rest: Uint8Array[] = [];
  for (const buffer of buffers) {
    if (skip < buffer.length) rest.push(buffer.subarray(skip));
    skip = Math.max(0, skip - buffer.length);
  }
  return rest;
}
