/**
 * Worker threads that encrypt and decrypt the packages of large objects without blocking the event loop. They start on
 * demand and do not keep the process alive when idle. WebCrypto is not used, because its cost per call falls on the
 * event loop.
 *
 * A package is an encrypted piece of up to 64 KiB. To seal is to encrypt, and to open is to decrypt.
 */
import { availableParallelism } from 'node:os';
import {
  RangeSender,
  startThread,
  StorageError,
  ThreadClient,
  ThreadPool,
  type RetainedMemory,
  type SharedRange,
} from '../../shared/base/index.js';
import type { Opened, PackagePosition } from './dare.js';

/**
 * A message to a cipher thread, which responds in order. `RetainedMemory` gets no response: it only hands over a shared
 * buffer that later requests refer to.
 */
export type CipherRequest = OpenRequest | SealRequest | RetainedMemory;

interface OpenRequest extends PackagePosition {
  readonly kind: 'open';
  /** Decrypted in place; the plaintext starts at offset 0. */
  readonly packages: Uint8Array | SharedRange;
}

interface SealRequest extends PackagePosition {
  readonly kind: 'seal';
  readonly payload: Uint8Array | SharedRange;
  readonly target: Uint8Array | SharedRange;
}

export interface CipherResponse {
  /** Number of bytes decrypted or encrypted. */
  readonly length: number;
  /** Set if decryption stopped at a corrupted package after `length` bytes: the error message for that package. */
  readonly damage?: string | undefined;
}

/** One core is left for the event loop. Four threads already encrypt faster than a network delivers data. */
const THREAD_COUNT_MAX = Math.min(Math.max(availableParallelism() - 1, 1), 4);

/**
 * The size of each thread's young generation (V8 heap). It can be small, because a thread allocates only one message
 * per request and a few small objects per package.
 */
const YOUNG_HEAP_MB = 3;

const pool = new ThreadPool(
  {
    name: 'cipher',
    threadCountMax: THREAD_COUNT_MAX,
    start: () => startThread(new URL('./cipher-thread.js', import.meta.url), YOUNG_HEAP_MB, { name: 'cipher' }),
  },
  (thread) => ({
    client: new ThreadClient<CipherRequest, CipherResponse>(thread),
    ranges: new RangeSender(thread.worker),
  }),
);

/**
 * Runs `openInPlace` (dare.ts) in a thread. `packages` must be in shared memory, and must not be touched until the
 * promise resolves.
 */
export async function openInThread(packages: Uint8Array, position: PackagePosition): Promise<Opened> {
  const { client, ranges } = pool.pick();
  const { length, damage } = await client.request({
    kind: 'open',
    packages: ranges.rangeOf(packages),
    ...position,
  });
  return damage === undefined ? { length } : { length, damage: new StorageError('content-corrupt', damage) };
}

/**
 * Runs `sealInto` (write/packages.ts) in a thread. Both buffers must be in shared memory, and must not be touched until
 * the promise resolves.
 */
export async function sealInThread(target: Uint8Array, payload: Uint8Array, position: PackagePosition): Promise<void> {
  const { client, ranges } = pool.pick();
  await client.request({
    kind: 'seal',
    payload: ranges.rangeOf(payload),
    target: ranges.rangeOf(target),
    ...position,
  });
}
