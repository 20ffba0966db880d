/**
 * Locks for a request worker, an additional process of a node that serves S3 requests. The node's main process acquires
 * the locks on the worker's behalf, so other nodes need not know about workers. A worker's locks are released when its
 * connection to the main process closes.
 */
import { StorageError, isStorageError, pause } from '../../../shared/base/index.js';
import type { Caller, Peer, PeerService } from '../../../shared/net/index.js';
import { LocalLocker } from './local-locker.js';
import { Held } from './held.js';
import type { LockMode, LockRequest, Locker } from './locker.js';

/** Deadline for calls that the main process serves from memory. */
const RESPONSE_TIMEOUT_MS = 2000;
const RELEASE_AGAIN_MS = 100;
const CONTROL = { connectionKind: 'control' } as const;

interface LockPayload {
  /** The number by which the worker refers to the lock. */
  readonly number: number;
  readonly names: readonly string[];
  readonly mode: LockMode;
  readonly timeoutMs: number;
}

/** The locker of a worker. It forwards each request to the main process (`node`). */
export class NodeLocker implements Locker {
  #lastNumber = 0;
  /** Aborts when the connection that owns the locks breaks. */
  #connected = new AbortController();

  constructor(private readonly node: Peer) {
    node.onChange(({ kind }) => {
      if (kind === 'connected') return;
      this.#connected.abort(lost());
      this.#connected = new AbortController();
    });
  }

  async acquire(names: readonly string[], mode: LockMode, { signal, timeoutMs }: LockRequest): Promise<Held> {
    const number = ++this.#lastNumber;
    const connected = this.#connected.signal;
    // Retried until acknowledged: nothing else releases a lock while the connection is open.
    const release = async (): Promise<void> => {
      while (!connected.aborted) {
        try {
          await this.node.call('lock.release', number, { ...CONTROL, deadlineMs: RESPONSE_TIMEOUT_MS });
          return;
        } catch {
          await pause(RELEASE_AGAIN_MS, connected);
        }
      }
    };
    let isLeased: unknown;
    try {
      isLeased = await this.node.call('lock.acquire', { number, names, mode, timeoutMs } satisfies LockPayload, {
        ...CONTROL,
        deadlineMs: timeoutMs + RESPONSE_TIMEOUT_MS,
        signal,
      });
    } catch (error) {
      // Release the lock anyway, because the node may have granted it just as the call failed.
      void release();
      if (signal?.aborted === true)
        throw new StorageError('aborted', `the request was canceled while waiting to lock ${names[0] ?? 'nothing'}`);
      throw isStorageError(error, 'timed-out') || isStorageError(error, 'write-quorum') ? error : lost(error);
    }
    return new Held({
      signal: connected,
      check: async () => {
        if (connected.aborted) throw lost();
        // The main process responds with false if it locks with a `LocalLocker`, whose locks have no lease and cannot
        // expire. Such a lock is lost only with the connection, so the main process need not be asked.
        if (isLeased === false) return;
        await this.node
          .call('lock.check', number, { ...CONTROL, deadlineMs: RESPONSE_TIMEOUT_MS })
          .catch((error: unknown) => {
            throw isStorageError(error, 'write-quorum') ? error : lost(error);
          });
      },
      release: () => void release(),
    });
  }
}

/**
 * Serves the workers' lock requests in the main process. `onChange` is called for each write lock, because the worker
 * that acquired it is about to change stored data.
 */
export function serveNodeLocks(service: PeerService, locker: Locker, onChange: () => void): void {
  const held = new WeakMap<Caller, Map<number, Held>>();
  const locksOf = (caller: Caller): Map<number, Held> => {
    const known = held.get(caller);
    if (known !== undefined) return known;
    const locks = new Map<number, Held>();
    held.set(caller, locks);
    caller.closed.addEventListener('abort', () => {
      for (const lock of locks.values()) lock.release();
      locks.clear();
    });
    return locks;
  };
  service.handle('lock.acquire', async ({ caller, payload, signal }) => {
    const { number, names, mode, timeoutMs } = payload as LockPayload;
    const locks = locksOf(caller);
    const lock = await locker.acquire(names, mode, { signal, timeoutMs });
    if (signal.aborted) lock.release();
    else locks.set(number, lock);
    if (mode === 'write') onChange();
    return !(locker instanceof LocalLocker);
  });
  service.handle('lock.check', async ({ caller, payload }) => {
    const lock = locksOf(caller).get(payload as number);
    if (lock === undefined) throw lost();
    await lock.check();
  });
  service.handle('lock.release', ({ caller, payload }) => {
    const locks = locksOf(caller);
    locks.get(payload as number)?.release();
    locks.delete(payload as number);
  });
}

function lost(cause?: unknown): StorageError {
  return new StorageError(
    'write-quorum',
    "the lock was lost: the process that manages this node's locks is not responding; retry the request",
    { cause },
  );
}
