import { vi } from 'vitest';
import { SharedMemory } from '../../../src/shared/base/index.js';
import type { Drive } from '../../../src/engine/drive/index.js';
import { Arena, type Slab } from '../../../src/shared/erasure/index.js';

function scribble(bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += 1021) bytes[at] = 0xa5;
}

function scribbled(slab: Slab): Slab {
  let isHeld = true;
  const release = (): void => {
    if (isHeld) scribble(slab.bytes);
    isHeld = false;
    slab.release();
  };
  return { bytes: slab.bytes, release };
}

/** Overwrites memory as it returns to its pool, so that a release that comes too early shows. */
export function scribbleOnFreeMemory(): Disposable {
  /* eslint-disable @typescript-eslint/unbound-method -- called on their instances below */
  const { give } = SharedMemory.prototype;
  const { tryAcquire } = Arena.prototype;
  /* eslint-enable @typescript-eslint/unbound-method */
  const spies = [
    vi.spyOn(SharedMemory.prototype, 'give').mockImplementation(function (this: SharedMemory, bytes) {
      scribble(bytes);
      give.call(this, bytes);
    }),
    vi.spyOn(Arena.prototype, 'tryAcquire').mockImplementation(function (this: Arena, size) {
      const slab = tryAcquire.call(this, size);
      return slab && scribbled(slab);
    }),
  ];
  return { [Symbol.dispose]: () => spies.forEach((spy) => spy.mockRestore()) };
}

/** A pending read of this drive keeps overwriting its target, so that memory that is reused too early shows. */
export function scribbleWhileReading(drive: Drive): void {
  const openData = drive.openData.bind(drive);
  drive.openData = (...args) => {
    const reader = openData(...args);
    return {
      ...reader,
      readFrames: (partNumber, offset, pieces) => {
        const timer = setInterval(() => pieces.forEach(scribble), 5);
        return reader.readFrames(partNumber, offset, pieces).finally(() => clearInterval(timer));
      },
    };
  };
}
