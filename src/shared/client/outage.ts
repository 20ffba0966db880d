/**
 * Decides how long requests wait for a server that has stopped working. All requests to a server share one clock, so a
 * command waits once, however many items it has queued.
 */
import { isInterruptedCode, isUnreachableCode, monotonicMs } from '../base/index.js';
import { ConnectionError, S3Error } from './errors.js';
import type { RetryDecision } from './retry.js';

/** 520 to 524 are Cloudflare's statuses for an origin that is down. */
const OUTAGE_STATUSES: ReadonlySet<unknown> = new Set([502, 503, 504, 520, 521, 522, 523, 524]);
/** DNS failures count as an outage, because the host name of a container does not resolve while it restarts. */
const OUTAGE_CODES: ReadonlySet<string> = new Set(['ETIMEDOUT', 'EAI_AGAIN', 'ENOTFOUND']);

function isOutage(error: unknown): boolean {
  if (error instanceof S3Error) return OUTAGE_STATUSES.has(error.status) || error.retryAfterMs !== undefined;
  if (!(error instanceof ConnectionError) || error.isFromSource) return false;
  const { code, cause } = error;
  const proxyStatus = (cause as { readonly status?: unknown } | undefined)?.status;
  return (
    isUnreachableCode(code) || isInterruptedCode(code) || OUTAGE_CODES.has(code) || OUTAGE_STATUSES.has(proxyStatus)
  );
}

interface Service {
  answeredCount: number;
  /** The time of the first failure since the last answer, and that of the latest. */
  failing: { readonly sinceMs: number; lastMs: number } | undefined;
}

export interface OutageOptions {
  /** How long a server that has answered before may be unavailable. */
  readonly limitMs: number;
  /** Called before each wait, with the duration of the outage so far. */
  readonly onWait?: (url: string, elapsedMs: number) => void;
}

export class OutageClock {
  /** Reads and writes are tracked separately, because a cluster that has lost its write quorum still serves reads. */
  readonly #reads: Service = { answeredCount: 0, failing: undefined };
  readonly #writes: Service = { answeredCount: 0, failing: undefined };

  constructor(
    private readonly url: string,
    private readonly options: OutageOptions,
  ) {}

  /** Records a success, or a refusal that does not indicate an outage. */
  answered(method: string): void {
    const service = this.#serviceOf(method);
    service.answeredCount += 1;
    service.failing = undefined;
  }

  /** Returns the function that judges the failures of one request, which starts now. */
  watch(method: string): (error: unknown) => RetryDecision | undefined {
    const { limitMs, onWait } = this.options;
    const service = this.#serviceOf(method);
    const startedMs = monotonicMs();
    let { answeredCount } = service;
    let firstFailureMs: number | undefined;
    return (error) => {
      if (!isOutage(error)) {
        if (error instanceof S3Error) this.answered(method);
        return undefined;
      }
      const askedMs = error instanceof S3Error ? error.retryAfterMs : undefined;
      if (askedMs === undefined && this.#reads.answeredCount + this.#writes.answeredCount === 0) return undefined;
      const nowMs = monotonicMs();
      // Start a new outage if the last failure is long ago. The server may have been fine in between, as when `mirror
      // --watch` is idle.
      if (service.failing === undefined || startedMs - service.failing.lastMs > limitMs)
        service.failing = { sinceMs: nowMs, lastMs: nowMs };
      service.failing.lastMs = nowMs;
      const elapsedMs = nowMs - Math.min(service.failing.sinceMs, (firstFailureMs ??= nowMs));
      if (elapsedMs >= limitMs) return 'give-up';
      // If other requests succeeded meanwhile, this is no outage, so the failure counts toward the request's attempts.
      const isCounted = askedMs === undefined && service.answeredCount > answeredCount;
      ({ answeredCount } = service);
      if (!isCounted) onWait?.(this.url, elapsedMs);
      return { isCounted, minMs: askedMs ?? 0, maxMs: limitMs - elapsedMs };
    };
  }

  #serviceOf(method: string): Service {
    return method === 'GET' || method === 'HEAD' ? this.#reads : this.#writes;
  }
}
