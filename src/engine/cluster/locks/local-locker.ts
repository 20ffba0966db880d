/**
 * Named read/write locks. Several readers or one writer hold a name. Locks are granted in FIFO order, so that a stream
 * of readers cannot starve a writer.
 */
import { getOrInsert, StorageError } from '../../../shared/base/index.js';
import { Held, PERMANENT } from './held.js';
import type { LockMode, LockRequest, Locker } from './locker.js';

/** A lock request. It acquires its `names` in order, and already holds those before the index `next`. */
interface Claim {
  readonly names: readonly string[];
  readonly mode: LockMode;
  next: number;
  granted: () => void;
}

interface NameState {
  readers: number;
  isWritten: boolean;
  /** Claims waiting for this name, in arrival order. */
  readonly queue: Claim[];
}

export class LocalLocker implements Locker {
  readonly #states = new Map<string, NameState>();

  /** The number of names that are held or waited for. */
  get size(): number {
    return this.#states.size;
  }

  async acquire(names: readonly string[], mode: LockMode, request: LockRequest): Promise<Held> {
    if (request.signal?.aborted === true) throw aborted(names);
    // A global lock order prevents deadlocks.
    const ordered = names.length === 1 ? names : [...new Set(names)].sort();
    const claim: Claim = { names: ordered, mode, next: 0, granted: () => {} };
    this.#advance(claim);
    if (claim.next < ordered.length) await this.#wait(claim, request);
    return new Held({ ...PERMANENT, release: () => this.#releaseFirst(claim, ordered.length) });
  }

  /** Acquires names until one is unavailable, then joins that name's queue. */
  #advance(claim: Claim): void {
    for (let name = claim.names[claim.next]; name !== undefined; name = claim.names[claim.next]) {
      const state = this.#stateOf(name);
      if (state.queue.length > 0 || !isFree(state, claim.mode)) {
        state.queue.push(claim);
        return;
      }
      take(state, claim.mode);
      claim.next++;
    }
    claim.granted();
  }

  async #wait(claim: Claim, request: LockRequest): Promise<void> {
    const { signal, timeoutMs } = request;
    await new Promise<void>((resolve, reject) => {
      const stop = (error: StorageError): void => {
        finish();
        this.#withdraw(claim);
        reject(error);
      };
      const onAbort = (): void => stop(aborted(claim.names));
      const timer = setTimeout(() => {
        const waitedFor = claim.names[claim.next] ?? '';
        stop(
          new StorageError(
            'timed-out',
            `timed out after ${timeoutMs} ms waiting to ${claim.mode} ${waitedFor}, which is locked by other ` +
              'requests; retry the request',
          ),
        );
      }, timeoutMs);
      const finish = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', onAbort);
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      claim.granted = () => {
        finish();
        resolve();
      };
    });
  }

  #withdraw(claim: Claim): void {
    const name = claim.names[claim.next];
    const state = name === undefined ? undefined : this.#states.get(name);
    if (name !== undefined && state !== undefined) {
      state.queue.splice(state.queue.indexOf(claim), 1);
      this.#serve(name, state);
    }
    this.#releaseFirst(claim, claim.next);
  }

  #releaseFirst(claim: Claim, count: number): void {
    for (let index = 0; index < count; index++) {
      const name = claim.names[index] ?? '';
      const state = this.#states.get(name);
      if (state === undefined) continue;
      if (claim.mode === 'write') state.isWritten = false;
      else state.readers--;
      this.#serve(name, state);
    }
  }

  /** Grants the name to the claims at the head of its queue, until one of them conflicts with the current holders. */
  #serve(name: string, state: NameState): void {
    for (let claim = state.queue[0]; claim !== undefined && isFree(state, claim.mode); claim = state.queue[0]) {
      state.queue.shift();
      take(state, claim.mode);
      claim.next++;
      this.#advance(claim);
    }
    if (state.queue.length === 0 && state.readers === 0 && !state.isWritten) this.#states.delete(name);
  }

  #stateOf(name: string): NameState {
    return getOrInsert(this.#states, name, () => ({ readers: 0, isWritten: false, queue: [] }));
  }
}

function isFree(state: NameState, mode: LockMode): boolean {
  return !state.isWritten && (mode === 'read' || state.readers === 0);
}

function take(state: NameState, mode: LockMode): void {
  if (mode === 'write') state.isWritten = true;
  else state.readers++;
}

function aborted(names: readonly string[]): StorageError {
  return new StorageError('aborted', `the request was canceled while waiting to lock ${names[0] ?? 'nothing'}`);
}
