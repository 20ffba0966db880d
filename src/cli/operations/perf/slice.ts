/**
 * Runs one slice, which is a short period of a benchmark's load on one endpoint. During a slice, each client sends its
 * next request as soon as it has a response.
 */
import { errorMessage, monotonicMs } from '../../../shared/base/index.js';
import { Histogram } from './histogram.js';
import { LightClient, type Payload } from './light-client.js';
import type { PerfEndpoint } from './light-signer.js';
import { ObjectPool, STEPS, type PerfOp } from './workload.js';

/** An endpoint under load: its bucket, its objects, its connections. */
export class LoadTarget {
  readonly pool = new ObjectPool();
  readonly clients: LightClient[];

  constructor(
    readonly endpoint: PerfEndpoint,
    readonly bucket: string,
    concurrency: number,
  ) {
    this.clients = Array.from({ length: concurrency }, () => new LightClient(endpoint));
  }

  close(): void {
    for (const client of this.clients) client.close();
  }
}

/** The totals over all slices of one operation at one endpoint. */
export class Tally {
  readonly latencies = new Histogram();
  bytes = 0;
  items = 0;
  errors = 0;
  elapsedMs = 0;
  /** The first error's message. */
  firstError = '';
}

/** After this many errors in a row a client gives up: the endpoint is down, not busy. */
const ERRORS_IN_A_ROW_MAX = 20;

/** Runs `op` for about `durationMs` and adds to `tally`. The measured time ends with the last response. */
export async function runSlice(
  station: LoadTarget,
  op: PerfOp,
  payload: Payload,
  durationMs: number,
  tally: Tally,
  signal: AbortSignal,
): Promise<void> {
  const step = STEPS[op];
  const startMs = monotonicMs();
  const endMs = startMs + durationMs;
  await Promise.all(
    station.clients.map(async (client) => {
      const context = { client, bucket: station.bucket, pool: station.pool, payload };
      let errorsInARow = 0;
      for (let before = monotonicMs(); before < endMs && !signal.aborted;) {
        try {
          const done = await step(context);
          if (done === undefined) return;
          const after = monotonicMs();
          tally.latencies.add(after - before);
          tally.bytes += done.bytes;
          tally.items += done.items;
          errorsInARow = 0;
          before = after;
        } catch (error) {
          tally.errors += 1;
          tally.firstError ||= errorMessage(error);
          errorsInARow += 1;
          if (errorsInARow >= ERRORS_IN_A_ROW_MAX) return;
          before = monotonicMs();
        }
      }
    }),
  );
  tally.elapsedMs += monotonicMs() - startMs;
}

/** Uploads objects until the pool holds `count`. Rejects with the first error. */
export async function fillPool(
  station: LoadTarget,
  payload: Payload,
  count: number,
  signal: AbortSignal,
): Promise<void> {
  let missing = count - station.pool.size;
  await Promise.all(
    station.clients.map(async (client) => {
      while (missing > 0) {
        signal.throwIfAborted();
        missing -= 1;
        const key = station.pool.freshKey();
        await client.put(station.bucket, key, payload);
        station.pool.add(key);
      }
    }),
  );
}

/** Removes every object under `perf/`, page by page. */
export async function emptyBucket(station: LoadTarget): Promise<void> {
  const [client] = station.clients;
  if (!client) return;
  for (;;) {
    const { keys } = await client.list(station.bucket, 'perf%2F', '');
    if (keys.length === 0) return;
    await client.deleteMany(station.bucket, keys);
  }
}
