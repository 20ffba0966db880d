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
