/**
 * Allocates buffers that live as long as a request. glibc cannot return freed memory that lies below an allocation in
 * use, so a process stays as large as at its busiest moment. During a burst of load (`setBurst`), each large buffer
 * therefore gets its own memory mapping, which returns to the system when the buffer is freed. The page faults of a new
 * mapping cost over a millisecond per MiB, so a server that is configured without worker processes never calls
 * `setBurst`.
 */

/** V8 gives a resizable buffer its own memory mapping and never moves it. Shrinking it releases the unused pages. */
export type ResizableBuffer = ArrayBuffer & { resize(byteLength: number): void };
export const ResizableBuffer = ArrayBuffer as unknown as new (
  size: number,
  options: { maxByteLength: number },
) => ResizableBuffer;

/** Smaller buffers are left to the allocator and the garbage collector. */
export const LARGE_BUFFER_BYTES = 16 * 1024;

const BURST_KEY = 'mts.burst';
let burst: Uint8Array | undefined;

/**
 * The flag that marks a burst: one byte that this thread shares with its parent and the threads that it starts later.
 */
export function burstFlag(): Uint8Array {
  if (burst !== undefined) return burst;
  const { getEnvironmentData, setEnvironmentData } = process.getBuiltinModule('node:worker_threads');
  burst = (getEnvironmentData(BURST_KEY) as Uint8Array | undefined) ?? new Uint8Array(new SharedArrayBuffer(1));
  setEnvironmentData(BURST_KEY, burst);
  return burst;
}

/** Sets whether this process is handling a short burst of load. */
export function setBurst(isBurst: boolean): void {
  burstFlag()[0] = Number(isBurst);
}

/** Zeroed bytes in a buffer of their own. */
export function allocateBytes(size: number): Uint8Array<ArrayBuffer> {
  if (size < LARGE_BUFFER_BYTES || burstFlag()[0] === 0) return new Uint8Array(size);
  return new Uint8Array(new ResizableBuffer(size, { maxByteLength: size }), 0, size);
}
