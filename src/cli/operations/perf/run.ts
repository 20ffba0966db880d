/**
 * Runs a benchmark: prepares the buckets, measures each operation at one or two endpoints, and cleans up. The load time
 * is divided into slices of up to a second. With two endpoints, the slices alternate between them, so that other
 * activity on the machine affects both equally.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { UsageError } from '../../../shared/base/index.js';
import { makePayload, type LightClient } from './light-client.js';
import type { PerfEndpoint } from './light-signer.js';
import { emptyBucket, fillPool, runSlice, LoadTarget, Tally } from './slice.js';
import type { PerfOp } from './workload.js';

export interface PerfOptions {
  readonly ops: readonly PerfOp[];
  /** Bytes per object. */
  readonly sizeBytes: number;
  /** Requests in flight per endpoint. */
  readonly concurrency: number;
  /** Load time per operation and endpoint, milliseconds. */
  readonly durationMs: number;
  /** Milliseconds of unmeasured load before the measurement begins. `delete` has no warm-up. */
  readonly warmUpMs?: number | undefined;
  /** The number of objects that are uploaded beforehand, for the operations that read, list or delete. */
  readonly objects: number;
  /**
   * An existing or new bucket, in which only objects under `perf/` are touched. If undefined, a temporary one is used.
   */
  readonly bucket?: string | undefined;
  readonly signal: AbortSignal;
  /** Receives progress messages. */
  readonly onStage: (text: string) => void;
}

/** One operation at one endpoint. */
export interface PerfRow {
  readonly op: PerfOp;
  readonly endpoint: string;
  readonly sizeBytes: number;
  readonly concurrency: number;
  readonly requests: number;
  readonly errors: number;
  readonly firstError: string;
  readonly elapsedMs: number;
  /** Payload bytes per second. */
  readonly bytesPerSecond: number;
  /** Requests per second; for listings, keys per second. */
  readonly opsPerSecond: number;
  readonly p50Ms: number;
  readonly p90Ms: number;
  readonly p99Ms: number;
}

/** An operation's rows; `ratio` is the first endpoint's rate over the second's, when there are two. */
export interface PerfResult {
  readonly op: PerfOp;
  readonly rows: readonly PerfRow[];
  readonly ratio?: number | undefined;
}

/**
 * The longest slice. It is short enough that a disturbance on the machine affects both endpoints, and long enough for
 * the load to reach its full rate.
 */
const SLICE_MS = 1_000;
/** Each endpoint gets at least this many slices, so that a short run alternates too. */
const SLICE_COUNT_MIN = 4;
/** The default length of the warm-up, an unmeasured run that opens connections and warms caches and JIT compilers. */
const WARM_UP_MS = 300;

/** Runs the operations sequentially and yields each result as it completes. */
export async function* runPerf(endpoints: readonly PerfEndpoint[], options: PerfOptions): AsyncGenerator<PerfResult> {
  const payload = makePayload(randomBytes(options.sizeBytes));
  const bucket = options.bucket ?? `mts-perf-${randomUUID().slice(0, 8)}`;
  const stations = endpoints.map((endpoint) => new LoadTarget(endpoint, bucket, options.concurrency));
  const made: LoadTarget[] = [];
  try {
    for (const station of stations) {
      const client = firstClient(station);
      if (await client.hasBucket(bucket)) {
        await refuseForeignObjects(station, client);
        continue;
      }
      await client.makeBucket(bucket);
      made.push(station);
    }
    for (const op of options.ops) {
      for (const station of stations) {
        options.onStage(`${station.endpoint.name}: preparing ${op}`);
        await fillPool(station, payload, op === 'put' ? 0 : options.objects, options.signal);
      }
      yield await runOp(op, stations, payload, options);
      options.signal.throwIfAborted();
    }
  } finally {
    options.onStage('cleaning up');
    for (const station of stations) {
      await cleanUp(station, made.includes(station));
      station.close();
    }
  }
}

async function runOp(
  op: PerfOp,
  stations: readonly LoadTarget[],
  payload: ReturnType<typeof makePayload>,
  options: PerfOptions,
): Promise<PerfResult> {
  const tallies = new Map(stations.map((station) => [station, new Tally()]));
  const sliceCount = Math.max(SLICE_COUNT_MIN, Math.ceil(options.durationMs / SLICE_MS));
  // Deletions use up their objects, so they neither warm up nor run longer than the objects last.
  if (op !== 'delete') {
    const { warmUpMs = WARM_UP_MS, signal } = options;
    // Warm up in alternating slices too: an endpoint that was idle for the other's whole warm-up would be measured
    // cold.
    const warmUpCount = Math.ceil(warmUpMs / SLICE_MS);
    for (const { station } of alternate(stations, warmUpCount))
      await runSlice(station, op, payload, warmUpMs / warmUpCount, new Tally(), signal);
  }
  for (const { station, slice } of alternate(stations, sliceCount)) {
    options.signal.throwIfAborted();
    options.onStage(`${station.endpoint.name}: ${op}, slice ${slice + 1} of ${sliceCount}`);
    const tally = tallies.get(station);
    if (tally) await runSlice(station, op, payload, options.durationMs / sliceCount, tally, options.signal);
  }
  const rows = stations.map((station) => toRow(op, station, tallies.get(station) ?? new Tally(), options));
  const [first, second] = rows;
  const ratio = first && second && second.opsPerSecond > 0 ? first.opsPerSecond / second.opsPerSecond : undefined;
  return { op, rows, ratio };
}

/**
 * Yields the endpoints in the order A B, B A, A B and so on. Neither is always first, so neither is favored if the
 * machine gradually becomes faster or slower.
 */
function* alternate(
  stations: readonly LoadTarget[],
  sliceCount: number,
): Generator<{ station: LoadTarget; slice: number }> {
  for (let slice = 0; slice < sliceCount; slice += 1)
    for (const station of slice % 2 === 0 ? stations : [...stations].reverse()) yield { station, slice };
}

function toRow(op: PerfOp, station: LoadTarget, tally: Tally, options: PerfOptions): PerfRow {
  const seconds = tally.elapsedMs / 1000;
  const perSecond = (count: number): number => (seconds > 0 ? count / seconds : 0);
  return {
    op,
    endpoint: station.endpoint.name,
    sizeBytes: options.sizeBytes,
    concurrency: options.concurrency,
    requests: tally.latencies.count,
    errors: tally.errors,
    firstError: tally.firstError,
    elapsedMs: tally.elapsedMs,
    bytesPerSecond: perSecond(tally.bytes),
    opsPerSecond: perSecond(tally.items),
    p50Ms: tally.latencies.percentileMs(0.5),
    p90Ms: tally.latencies.percentileMs(0.9),
    p99Ms: tally.latencies.percentileMs(0.99),
  };
}

async function refuseForeignObjects(station: LoadTarget, client: LightClient): Promise<void> {
  const { keys } = await client.list(station.bucket, 'perf%2F', '');
  if (keys.length > 0) {
    throw new UsageError(
      `Bucket \`${station.endpoint.name}/${station.bucket}\` already contains objects under perf/, which the ` +
        'benchmark would overwrite and remove.',
      'Choose another bucket, or omit --bucket to use a temporary one.',
    );
  }
}

async function cleanUp(station: LoadTarget, isOwnBucket: boolean): Promise<void> {
  try {
    if (station.pool.size > 0 || isOwnBucket) await emptyBucket(station);
    if (isOwnBucket) await firstClient(station).removeBucket(station.bucket);
  } catch {
    // Ignore a failed cleanup, so that it does not mask the run's own error. What remains is only test data, under
    // `perf/`.
  }
}

function firstClient(station: LoadTarget): LightClient {
  const [client] = station.clients;
  if (!client) throw new UsageError('The concurrency must be at least 1.', 'Use --concurrency 1 or more.');
  return client;
}
