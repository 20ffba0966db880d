/** The descriptors that a drive's thread keeps open for speed. Without one, each use has a slower way. */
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

/** Divides the descriptors of a drive. Part files that are being written are charged to their uploads instead. */
export function divideDescriptors(filesMax: number): Record<'reads' | 'syncs' | 'spare', number> {
  const part = (share: number): number => Math.max(1, Math.floor(filesMax * share));
  return { reads: part(0.3), syncs: part(0.2), spare: part(0.5) };
}
