/**
 * Counts the file descriptors that a drive's thread may keep open for speed. If none is free, callers fall back to a
 * slower method.
 */
export class SpareDescriptors {
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  tryTake(): boolean {
    if (this.#free === 0) return false;
    this.#free--;
    return true;
  }

  give(): void {
    this.#free++;
  }
}

/**
 * Divides a drive's file descriptors among their uses. Part files being written are not included, because the server
 * limits their number when it admits uploads.
 */
export function divideDescriptors(filesMax: number): Record<'reads' | 'syncs' | 'spare', number> {
  const part = (share: number): number => Math.max(1, Math.floor(filesMax * share));
  return { reads: part(0.3), syncs: part(0.2), spare: part(0.5) };
}
