/**
 * Fills `target` with the first bytes of `source`. It avoids `Uint8Array.set`, which copies shared memory byte by byte
 * if source and target are aligned differently. `Buffer.fill` with a pattern as long as the target does one plain copy,
 * which is three times as fast.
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
