/**
 * Helpers that release memory early. V8 counts the memory of unreachable buffers when it decides to collect garbage, so
 * with a small heap it runs full collections repeatedly while request bodies stream through. For example, the HTTP
 * parser's buffers of 64 KiB would cause a full collection for every 25 MB uploaded.
 */
import type { MessagePort } from 'node:worker_threads';

let closedPort: MessagePort | undefined;

function createClosedPort(): MessagePort {
  const { port1, port2 } = new MessageChannel();
  port1.close();
  return port2;
}

/**
 * Frees the memory of `bytes` at once by detaching its buffer, whose length becomes 0. The caller must be the buffer's
 * only user. Does nothing if `bytes` is a view of only a part of its buffer.
 */
export function freeMemory(bytes: Uint8Array): void {
  const { buffer } = bytes;
  if (bytes.byteLength === 0 || bytes.byteLength !== buffer.byteLength || !(buffer instanceof ArrayBuffer)) return;
  const detachable = buffer as { transferToFixedLength?(byteLength: number): ArrayBuffer };
  if (detachable.transferToFixedLength !== undefined) return void detachable.transferToFixedLength(0);
  // Node.js 20 lacks that method. A buffer transferred to a closed port is dropped too, but more slowly.
  (closedPort ??= createClosedPort()).postMessage(undefined, [buffer]);
}

const IDLE_MS = 10_000;

/** Releases a resource that a burst of work left behind, once it has been unused for one to two times `idleMs`. */
export class IdleRelease {
  #isWatching = false;
  #wasUsed = false;

  constructor(
    private readonly isInUse: () => boolean,
    private readonly release: () => void,
    private readonly idleMs = IDLE_MS,
  ) {}

  /** Call it at every use. */
  touch(): void {
    this.#wasUsed = true;
    if (!this.#isWatching) this.#check();
  }

  #check(): void {
    this.#isWatching = this.#wasUsed || this.isInUse();
    this.#wasUsed = false;
    if (this.#isWatching) setTimeout(() => this.#check(), this.idleMs).unref();
    else this.release();
  }
}

let collector: ((options?: { readonly type: 'minor' }) => void) | undefined;

/** Runs a collection of the whole heap, or of its young generation only. */
export function collectGarbage(type: 'full' | 'minor'): void {
  if (collector === undefined) {
    process.getBuiltinModule('node:v8').setFlagsFromString('--expose-gc');
    collector = process.getBuiltinModule('node:vm').runInNewContext('gc') as () => void;
  }
  if (type === 'minor') collector({ type });
  else collector();
}

let uncollectedBytes = 0;

/**
 * Runs a minor collection after every `bytesPerCollection` bytes. Sockets and ssh2 leave a dead buffer behind for each
 * packet, which `freeMemory` cannot reach. Left alone, they pile up until V8 runs costly full collections.
 */
export function collectAfter(transferredBytes: number, bytesPerCollection: number): void {
  uncollectedBytes += transferredBytes;
  if (uncollectedBytes < bytesPerCollection) return;
  uncollectedBytes = 0;
  collectGarbage('minor');
}
