/** Admission control: limits the S3 requests that run at once. Further ones wait in order, for a limited time. */
import type { IncomingMessage } from 'node:http';
import type { Resource } from './errors.js';

export interface RequestLimits {
  readonly runningMax: number;
  /** A large upload counts as this many running requests. Default 1. */
  readonly uploadWeight?: number;
  readonly waitingMax: number;
  readonly waitMs: number;
  /** The resource that `runningMax` follows from. */
  readonly resource: Resource;
}

/** One request's place among the running or the waiting ones. */
export interface Ticket {
  /** Absent if the request runs at once. Otherwise resolves when the wait ends, with a resource if the request is refused. */
  readonly refusal?: Promise<Resource | undefined>;
  /** Gives up the place, and ends the wait. Idempotent. */
  readonly leave: () => void;
}

export interface Admission {
  enter(isLargeUpload?: boolean): Ticket;
}

const SMALL_BODY_BYTES_MAX = 256 * 1024;

export const hasLargeBody = ({ headers }: IncomingMessage): boolean =>
  Number(headers['content-length']) > SMALL_BODY_BYTES_MAX || headers['transfer-encoding'] !== undefined;

export class RequestQueue implements Admission {
  #limits: RequestLimits = { runningMax: Infinity, waitingMax: 0, waitMs: 0, resource: 'requests_max' };
  #runningCount = 0;
  /** The functions that start the waiting requests, in order of arrival. */
  readonly #waiting = new Set<() => void>();

  get limits(): RequestLimits {
    return this.#limits;
  }

  /** Running requests continue, and count towards the new limit. */
  setLimits(limits: RequestLimits): void {
    this.#limits = limits;
    this.#startWaiting();
  }

  enter(isLargeUpload = false): Ticket {
    const { runningMax, waitingMax, waitMs, resource } = this.#limits;
    if (this.#runningCount < runningMax) return { leave: this.#occupy(isLargeUpload) };
    let leave = (): void => undefined;
    const refusal = new Promise<Resource | undefined>((resolve) => {
      if (this.#waiting.size >= waitingMax) return resolve(resource);
      const endWait = (outcome: Resource | undefined): void => {
        clearTimeout(timer);
        this.#waiting.delete(start);
        resolve(outcome);
      };
      const start = (): void => {
        leave = this.#occupy(isLargeUpload);
        endWait(undefined);
      };
      leave = () => endWait(this.#limits.resource);
      const timer = setTimeout(leave, waitMs);
      this.#waiting.add(start);
    });
    return { refusal, leave: () => leave() };
  }

  #occupy(isLargeUpload: boolean): () => void {
    const weight = isLargeUpload ? (this.#limits.uploadWeight ?? 1) : 1;
    let isRunning = true;
    this.#runningCount += weight;
    return () => {
      if (!isRunning) return;
      isRunning = false;
      this.#runningCount -= weight;
      this.#startWaiting();
    };
  }

  #startWaiting(): void {
    for (const start of this.#waiting) {
      if (this.#runningCount >= this.#limits.runningMax) return;
      start();
    }
  }
}
