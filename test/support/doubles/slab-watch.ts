import { Arena } from '../../../src/shared/erasure/index.js';

/** Counts the buffers (slabs) that are in use from the shared memory pool (`Arena`). */
export function watchSlabs(): Disposable & { held: number; peak: number } {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- called on the arena below
  const { tryAcquire } = Arena.prototype;
  const watch = { held: 0, peak: 0, [Symbol.dispose]: () => void (Arena.prototype.tryAcquire = tryAcquire) };
  const held = new Set();
  Arena.prototype.tryAcquire = function (size) {
    const slab = tryAcquire.call(this, size);
    if (slab === undefined) return undefined;
    watch.peak = Math.max(watch.peak, (watch.held = held.add(slab).size));
    const release = (): void => {
      held.delete(slab);
      watch.held = held.size;
      slab.release();
    };
    return { bytes: slab.bytes, release };
  };
  return watch;
}
