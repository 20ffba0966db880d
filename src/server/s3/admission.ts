/**
 * Admission control: limits the running S3 requests by `requests_max` or, if that is not set, by the memory that they
 * are estimated to use. Further requests wait in order, for a limited time. Uploads and Select queries reserve
 * additional memory when they need it.
 */
import { charges, onRoom } from '../../shared/base/index.js';
import type { Resource } from './errors.js';

/** The memory that is counted for each running request: what a paused transfer uses, apart from its object data. */
export const REQUEST_BYTES = 192 * 1024;

export interface RequestLimits {
  /** This node's share of the cluster's `requests_max`. If it is undefined, available memory limits the requests. */
  readonly runningMax: number | undefined;
  readonly waitingMax: number;
  readonly waitMs: number;
}

/** One request's slot, or its position in the queue. */
export interface Ticket {
  /**
   * Absent if the request runs at once. Otherwise it resolves when the wait ends: with undefined if the request may
   * run, or with the exhausted resource if it is refused.
   */
  readonly refusal?: Promise<Resource | undefined>;
  /** Releases the slot, and ends the wait. Idempotent. */
  readonly leave: () => void;
}

export interface Admission {
  enter(): Ticket;
}

export class RequestQueue implements Admission {
  #limits: RequestLimits = { runningMax: Infinity, waitingMax: 0, waitMs: 0 };
  #runningCount = 0;
  #chargedBytes = 0;
  /** The functions that start the waiting requests, in order of arrival. */
  readonly #waiting = new Set<() => void>();
  #stopListening: (() => void) | undefined;

  get limits(): RequestLimits {
    return this.#limits;
  }

  /** Running requests continue, and count towards the new limit. */
  setLimits(limits: RequestLimits): void {
    this.#limits = limits;
    this.#count(0);
  }

  enter(): Ticket {
    const { waitingMax, waitMs } = this.#limits;
    if (this.#hasRoom) return { leave: this.#occupy() };
    let leave = (): void => undefined;
    const refusal = new Promise<Resource | undefined>((resolve) => {
      if (this.#waiting.size >= waitingMax) return resolve(this.#resource);
      const endWait = (outcome: Resource | undefined): void => {
        clearTimeout(timer);
        if (this.#waiting.delete(start) && this.#waiting.size === 0) this.#stopListening?.();
        resolve(outcome);
      };
      const start = (): void => {
        endWait(undefined);
        leave = this.#occupy();
      };
      leave = () => endWait(this.#resource);
      const timer = setTimeout(leave, waitMs);
      if (this.#waiting.size === 0) this.#stopListening = onRoom(() => this.#startWaiting());
      this.#waiting.add(start);
    });
    return { refusal, leave: () => leave() };
  }

  /**
   * Frees a request's slot during `wait`, for synchronous replication: the target may send requests to this server
   * before it responds, and those need slots too. Afterwards the request continues at once, even beyond the limit,
   * because its change is already committed.
   */
  readonly withoutPlace = async (wait: Promise<unknown>): Promise<void> => {
    const count = this.#runningCount > 0 ? 1 : 0;
    this.#count(-count);
    await wait.finally(() => this.#count(count));
  };

  get #resource(): Resource {
    return this.#limits.runningMax === undefined ? 'memory' : 'requests_max';
  }

  get #hasRoom(): boolean {
    const { runningMax } = this.#limits;
    return runningMax === undefined ? charges.requests.fits(REQUEST_BYTES) : this.#runningCount < runningMax;
  }

  #occupy(): () => void {
    let isRunning = true;
    this.#count(1);
    return () => {
      if (!isRunning) return;
      isRunning = false;
      this.#count(-1);
    };
  }

  #count(change: number): void {
    this.#runningCount += change;
    const before = this.#chargedBytes;
    this.#chargedBytes = this.#limits.runningMax === undefined ? Math.max(0, this.#runningCount) * REQUEST_BYTES : 0;
    charges.requests.add(this.#chargedBytes - before);
    if (change <= 0) this.#startWaiting();
  }

  #startWaiting(): void {
    for (const start of this.#waiting) {
      if (!this.#hasRoom) return;
      start();
    }
  }
}
