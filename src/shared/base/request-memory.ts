/**
 * Buffers that live as long as a request. glibc keeps freed memory below any allocation that is still in use, so a process
 * stays as large as its busiest moment. During a burst, large buffers are therefore mapped one by one. That costs a page
 * fault for each page, but they return to the system when they are freed. A server without request workers does not
 * do this, because the page faults cost over a millisecond per MiB.
 */

/** V8 maps whole pages for such a buffer, never moves it, and discards the pages that it shrinks by. */
export type ResizableBuffer = ArrayBuffer & { resize(byteLength: number): void };
export const ResizableBuffer = ArrayBuffer as unknown as new (
  size: number,
  options: { maxByteLength: number },
) => ResizableBuffer;

/** Smaller buffers are left to the allocator and the garbage collector. */
export const LARGE_BUFFER_BYTES = 16 * 1024;

const BURST_KEY = 'mts.burst';
let burst: Uint8Array | undefined;

/** One byte that this thread shares with its parent, and with the threads that it starts afterwards. */
export function burstFlag(): Uint8Array {
  if (burst !== undefined) return burst;
  const { getEnvironmentData, setEnvironmentData } = process.getBuiltinModule('node:worker_threads');
  burst = (getEnvironmentData(BURST_KEY) as Uint8Array | undefined) ?? new Uint8Array(new SharedArrayBuffer(1));
  setEnvironmentData(BURST_KEY, burst);
  return burst;
}

/** Marks load that this process has only for a short time. */
export function setBurst(isBurst: boolean): void {
  burstFlag()[0] = Number(isBurst);
}

/** Zeroed bytes in a buffer of their own. */
export function allocateBytes(size: number): Uint8Array<ArrayBuffer> {
  if (size < LARGE_BUFFER_BYTES || burstFlag()[0] === 0) return new Uint8Array(size);
  return new Uint8Array(new ResizableBuffer(size, { maxByteLength: size }), 0, size);
}
