/** Traffic from one poll of a server's counters to the next. */
import { trafficRates, trafficSample, type TrafficRates, type TrafficSample } from './prometheus.js';

/** MinIO counts anew at most every ten seconds, and gives the same counters until then. */
export const MINIO_COUNTS_EVERY_MS = 10_000;

export class TrafficMeter {
  #last: TrafficSample | undefined;
  #rates: TrafficRates | undefined;

  /**
   * Takes the `cluster` metrics of now and gives the traffic since they changed last; undefined at first. Counters that stand still for
   * less than `countsEveryMs` say nothing: the traffic is then that of before.
   */
  add(metrics: string, atMs: number, countsEveryMs: number): TrafficRates | undefined {
    const now = trafficSample(metrics, atMs);
    const last = this.#last;
    if (last !== undefined && atMs - last.atMs <= countsEveryMs && isSame(last, now)) return this.#rates;
    this.#last = now;
    // The first counters may have stood for a while already.
    if (last !== undefined)
      this.#rates = trafficRates({ ...last, atMs: Math.min(last.atMs, atMs - countsEveryMs) }, now);
    return this.#rates;
  }
}

function isSame(a: TrafficSample, b: TrafficSample): boolean {
  return a.requests === b.requests && a.receivedBytes === b.receivedBytes && a.sentBytes === b.sentBytes;
}
