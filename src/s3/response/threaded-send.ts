/**
 * Writes large pieces of responses to their sockets in a thread, because the kernel's copy is the largest part of a busy
 * event loop's work. These writes never block. The libuv pool cannot take them, because slow drives can occupy all of it.
 */
import type { ServerResponse } from 'node:http';
import { startThread, ThreadClient, ThreadPool, type PooledThread } from '../../base/index.js';
import { descriptorOf, keepingOpen } from '../../inbound/index.js';

/** A range of the thread's memory. */
export interface SendRequest {
  readonly fd: number;
  readonly offset: number;
  readonly length: number;
}

/** A shorter write costs little more than the messages to and from the thread. */
const PIECE_BYTES_MIN = 512 * 1024;
/** Below this rate, the thread is not worth its memory. */
const BUSY_BYTES_PER_SECOND = 192 * 1024 * 1024;
/** How long the thread is used after a busy second, and kept after its last use. */
const LINGER_MS = 20_000;
const YOUNG_HEAP_MB = 1;

interface Link {
  /** Set once the thread has started. */
  client?: ThreadClient<SendRequest, number>;
}

class SendThread {
  readonly #pool: ThreadPool<Link>;
  #second = { endMs: 0, bytes: 0 };
  #busyUntilMs = 0;
  #hasFailed = false;

  constructor(
    readonly memory: SharedArrayBuffer,
    private readonly busyBytes: number,
  ) {
    const script = new URL('./send-thread.js', import.meta.url);
    this.#pool = new ThreadPool(
      {
        name: 'send',
        threadCountMax: 1,
        idleMs: LINGER_MS,
        start: () => startThread(script, YOUNG_HEAP_MB, { name: 'send', workerData: memory }),
      },
      (thread) => this.#connect(thread),
    );
  }

  /** Undefined unless the process is busy and the thread has started. */
  tryWrite(request: SendRequest): Promise<number> | undefined {
    if (this.#hasFailed || !this.#isBusyWith(request.length)) return undefined;
    try {
      const written = this.#pool.pick().client?.request(request);
      written?.catch(this.#fail);
      return written;
    } catch {
      // The system's limit of threads is reached.
      return void this.#fail();
    }
  }

  #isBusyWith(byteCount: number): boolean {
    const nowMs = performance.now();
    if (nowMs >= this.#second.endMs) this.#second = { endMs: nowMs + 1000, bytes: 0 };
    this.#second.bytes += byteCount;
    if (this.#second.bytes >= this.busyBytes) this.#busyUntilMs = nowMs + LINGER_MS;
    return nowMs < this.#busyUntilMs;
  }

  /** No response depends on a thread until it has answered an empty request. */
  #connect(thread: PooledThread): Link {
    const client = new ThreadClient<SendRequest, number>(thread);
    const link: Link = {};
    client.request({ fd: -1, offset: 0, length: 0 }).then(() => (link.client = client), this.#fail);
    return link;
  }

  readonly #fail = (): void => {
    this.#hasFailed = true;
  };
}

let thread: SendThread | undefined;

/** From now on, pieces in this memory may be sent by a thread. */
export function useSendThread(memory: SharedArrayBuffer, busyBytesPerSecond = BUSY_BYTES_PER_SECOND): void {
  thread = new SendThread(memory, busyBytesPerSecond);
}

/**
 * Writes as many of the bytes as the socket has room for, and resolves to their number. Undefined if the caller must write
 * them all. The response must have a `Content-Length`, and all that precedes the bytes must be in the kernel.
 */
export function trySendInThread({ socket, req }: ServerResponse, bytes: Uint8Array): Promise<number> | undefined {
  if (bytes.length < PIECE_BYTES_MIN || bytes.buffer !== thread?.memory || socket?.writable !== true) return undefined;
  // The stream discards the body of such a response.
  if (req.method === 'HEAD') return undefined;
  const fd = descriptorOf(socket);
  const written =
    fd === undefined ? undefined : thread.tryWrite({ fd, offset: bytes.byteOffset, length: bytes.length });
  return written && keepingOpen(socket, written);
}
