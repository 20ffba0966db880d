/** Traffic from one poll of a server's counters to the next. */
import {
  trafficRates,
  trafficSample,
  type TrafficRates,
  type TrafficSample,
} from '../../../shared/health/status/prometheus.js';

/** MinIO caches its counters for ten seconds. */
export const MINIO_COUNTS_EVERY_MS = 10_000;

export class TrafficMeter {
  #last: TrafficSample | undefined;
  #rates: TrafficRates | undefined;

  /**
   * Takes the server's current Prometheus `cluster` metrics, and returns the rates since the last stored sample, or
   * undefined until there are two samples. `countsEveryMs` is how long the server caches its counters. If they are
   * unchanged within that time, they may come from the cache, so the previous rates are returned and no sample is
   * stored.
   */
  add(metrics: string, atMs: number, countsEveryMs: number): TrafficRates | undefined {
    const now = trafficSample(metrics, atMs);
    const last = this.#last;
    if (last !== undefined && atMs - last.atMs <= countsEveryMs && isSame(last, now)) return this.#rates;
    this.#last = now;
    // The server may have served the earlier counters from its cache, so they can be older than their poll. Date them
    // at least `countsEveryMs` back, or the rates would be too high.
    if (last !== undefined)
      this.#rates = trafficRates({ ...last, atMs: Math.min(last.atMs, atMs - countsEveryMs) }, now);
    return this.#rates;
  }
}

function isSame(a: TrafficSample, b: TrafficSample): boolean {
  return a.requests === b.requests && a.receivedBytes === b.receivedBytes && a.sentBytes === b.sentBytes;
}
