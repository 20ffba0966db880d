/**
 * Polls the dashboard's data as one value: cluster state, traffic, healing, the scanner, recent errors, slow requests
 * and bucket sizes. A failed poll keeps the previous data and records the reason.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, sum } from '../../../shared/base/index.js';
import {
  DOCTOR_USER_AGENT,
  loadAdmin,
  type Admin,
  type DataUsageInfo,
  type JobSummary,
  type JobsClient,
  type TraceLine,
  type WireScanner,
  type WireScannerMetrics,
} from '../../../shared/client/index.js';
import type { SpaceReport } from '../../../shared/space/index.js';
import { CapacityMeter, type Capacity } from './capacity.js';
import { SAMPLE_MS, sampleClients, type ClientLoad } from './client-load.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';
import type { ClusterState } from '../../../shared/health/status/cluster-views.js';
import { detailSignal } from './detail-signal.js';
import type { TrafficRates } from '../../../shared/health/status/prometheus.js';
import { MINIO_COUNTS_EVERY_MS, TrafficMeter } from './traffic-meter.js';

export interface SeenRequest {
  readonly atMs: number;
  readonly api: string;
  readonly path: string;
  readonly status: number;
  readonly durationMs: number;
  readonly client: string;
  readonly node: string;
  readonly error: string;
}

export interface BucketSize {
  readonly name: string;
  /** Both are undefined until the scanner has counted the bucket. */
  readonly bytes: number | undefined;
  readonly objects: number | undefined;
}

export interface DashboardValue {
  /** The time of the last successful poll. Before the first one, the time when the feed was created. */
  readonly atMs: number;
  /** Why the last poll failed, in which case the other fields are stale; empty on success. */
  readonly failure: string;
  /** Undefined before the first response. */
  readonly cluster: ClusterState | undefined;
  readonly capacity?: Capacity | undefined;
  /** Undefined if the server does not report it. */
  readonly space?: SpaceReport | undefined;
  /** Busiest first; undefined without a current sample. */
  readonly clients?: readonly ClientLoad[] | undefined;
  /** Why requests cannot be traced. */
  readonly traceFailure?: string | undefined;
  /** Undefined before the second response, and while the metrics are unavailable. */
  readonly traffic: TrafficRates | undefined;
  /** Newest last; one for each poll. */
  readonly trafficHistory: readonly (TrafficRates | undefined)[];
  readonly healing:
    | {
        readonly itemsHealed: number;
        readonly bytesHealed: number;
        readonly itemsFailed: number;
        readonly queued: number;
      }
    | undefined;
  readonly scanner: WireScanner | undefined;
  /** Running ones first; undefined until the server has reported them. */
  readonly jobs?: readonly JobSummary[] | undefined;
  /** Newest first. */
  readonly errors: readonly SeenRequest[];
  readonly slow: readonly SeenRequest[];
  /** Largest first. */
  readonly buckets: readonly BucketSize[];
  /** When objects were last counted; undefined if never. */
  readonly countedMs: number | undefined;
}

export interface FeedOptions {
  /** Requests that take at least this long are shown as slow. Default 500 ms. */
  readonly slowMs?: number;
  readonly now?: () => number;
}

const HISTORY_MAX = 600;
const SEEN_MAX = 50;
/** The interval between requests for the usage. It need not be short: the scanner updates it at most once a minute. */
const USAGE_EVERY_MS = 15_000;
const RECONNECT_MS = 2000;
/** A server that does not respond within this time is considered offline. MinIO takes 10 s without a quorum. */
const POLL_LIMIT_MS = 15_000;

export class DashboardFeed {
  readonly #admin: Admin;
  readonly #now: () => number;
  readonly #slowMs: number;
  readonly #closed = new AbortController();
  #value: DashboardValue;
  readonly #meter = new TrafficMeter();
  readonly #capacity = new CapacityMeter();
  #jobs: JobsClient | undefined;
  #usageAtMs = -Infinity;
  #polling: Promise<DashboardValue> | undefined;

  constructor(admin: Admin, options: FeedOptions = {}) {
    this.#admin = admin;
    this.#now = options.now ?? Date.now;
    this.#slowMs = options.slowMs ?? 500;
    this.#value = {
      atMs: this.#now(),
      failure: '',
      cluster: undefined,
      traffic: undefined,
      trafficHistory: [],
      healing: undefined,
      scanner: undefined,
      errors: [],
      slow: [],
      buckets: [],
      countedMs: undefined,
    };
  }

  get value(): DashboardValue {
    return this.#value;
  }

  /** Starts tracing clients, errors and slow requests, reconnecting whenever the stream ends. */
  listen(): void {
    void this.#followClients();
    void this.#follow('errors', { onlyErrors: true });
    void this.#follow('slow', { thresholdMs: this.#slowMs });
  }

  /** Polls the server; concurrent calls share one poll. Never rejects. */
  poll(): Promise<DashboardValue> {
    this.#polling ??= this.#poll().finally(() => {
      this.#polling = undefined;
    });
    return this.#polling;
  }

  close(): void {
    this.#closed.abort(new Error('closed'));
  }

  async #poll(): Promise<DashboardValue> {
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(POLL_LIMIT_MS)]);
    const startedMs = this.#now();
    try {
      const requested = this.#admin.info(signal);
      const details = detailSignal(requested, signal);
      const isUsageDue = startedMs - this.#usageAtMs >= USAGE_EVERY_MS;
      const [info, storage, background, metrics, usage, names, jobs] = await Promise.all([
        requested,
        this.#admin.storageInfo(details).catch(() => undefined),
        // A failure is ignored. A server with a single drive, for example, has no healing to report.
        this.#admin.backgroundHeal(details).catch(() => undefined),
        this.#admin.metrics('cluster', details).catch(() => undefined),
        isUsageDue ? this.#admin.dataUsage(details).catch(() => undefined) : undefined,
        isUsageDue ? this.#admin.bucketNames(details).catch(() => undefined) : undefined,
        this.#listJobs(startedMs, details).catch(() => undefined),
      ]);
      const hasBuckets = usage !== undefined || names !== undefined;
      if (hasBuckets) this.#usageAtMs = startedMs;
      const atMs = this.#now();
      const cluster = clusterState({ info, storage, background, nowMs: atMs });
      // If the number of objects or buckets has changed, a scan cycle has ended or a bucket was created or removed.
      // Then read the usage again at the next poll.
      const { objects, buckets } = this.#value.cluster ?? cluster;
      if (objects !== cluster.objects || buckets !== cluster.buckets) this.#usageAtMs = -Infinity;
      const servers = info.servers ?? [];
      const mrf = Object.values(background?.mrf ?? {});
      const backgrounds = servers.flatMap(({ mts }) => mts?.background ?? []);
      const isOfMts = servers.some(({ mts }) => mts?.scanner !== undefined);
      const foreignScanner =
        usage === undefined || isOfMts ? undefined : await this.#admin.scanner(signal).catch(() => undefined);
      const space = isUsageDue && isOfMts ? await this.#admin.space(signal).catch(() => undefined) : this.#value.space;
      this.#value = {
        ...this.#value,
        ...this.#traffic(metrics, atMs, isOfMts ? 0 : MINIO_COUNTS_EVERY_MS),
        ...(hasBuckets && bucketsOf(usage, names)),
        atMs,
        failure: '',
        cluster,
        space,
        capacity: this.#capacity.add(cluster, servers, atMs),
        healing:
          background === undefined || (mrf.length === 0 && !isOfMts)
            ? undefined
            : {
                itemsHealed: sum(mrf.map(({ items_healed = 0 }) => items_healed)),
                bytesHealed: sum(mrf.map(({ bytes_healed = 0 }) => bytes_healed)),
                itemsFailed: sum(backgrounds.map(({ itemsFailed }) => itemsFailed)),
                queued: sum(backgrounds.map(({ queued }) => queued)),
              },
        ...(isOfMts && { scanner: clusterScanner(servers.flatMap(({ mts }) => mts?.scanner ?? [])) }),
        ...(jobs !== undefined && { jobs }),
        ...(foreignScanner !== undefined && { scanner: scannerOf(foreignScanner) }),
      };
    } catch (error) {
      this.#value = {
        ...this.#value,
        ...this.#traffic(undefined, startedMs, 0),
        failure:
          signal.aborted && !this.#closed.signal.aborted
            ? 'the server is not responding'
            : error instanceof Error
              ? error.message
              : String(error),
      };
    }
    return this.#value;
  }

  /**
   * Lists the background jobs. On MinIO that takes several requests, so it is done only in the polls that also read the
   * data usage. The other polls get undefined.
   */
  async #listJobs(nowMs: number, signal: AbortSignal): Promise<readonly JobSummary[] | undefined> {
    if (this.#jobs?.isMinio === true && nowMs - this.#usageAtMs < USAGE_EVERY_MS) return undefined;
    this.#jobs ??= new (await loadAdmin()).JobsClient(this.#admin.s3);
    return this.#jobs.list(signal);
  }

  #traffic(metrics: string | undefined, atMs: number, countsEveryMs: number): Partial<DashboardValue> {
    const traffic = metrics === undefined ? undefined : this.#meter.add(metrics, atMs, countsEveryMs);
    return { traffic, trafficHistory: [...this.#value.trafficHistory, traffic].slice(-HISTORY_MAX) };
  }

  async #followClients(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const interval = sleep(SAMPLE_MS, undefined, { signal, ref: false }).catch(() => undefined);
      const sample = await sampleClients(this.#admin, signal, this.#now).then(
        (clients) => ({ clients, traceFailure: undefined }),
        (error: unknown) => ({ clients: undefined, traceFailure: errorMessage(error) }),
      );
      this.#value = { ...this.#value, ...sample };
      await interval;
    }
  }

  async #follow(
    list: 'errors' | 'slow',
    options: { readonly onlyErrors?: boolean; readonly thresholdMs?: number },
  ): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      try {
        for await (const line of this.#admin.trace({ types: ['s3'], ...options, signal })) {
          if (list === 'errors' && isDoctorProbe(line)) continue;
          this.#value = { ...this.#value, [list]: [seenRequest(line), ...this.#value[list]].slice(0, SEEN_MAX) };
        }
      } catch {
        // The poll reports the failure, and the loop reconnects.
      }
      await sleep(RECONNECT_MS, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }
}

/**
 * True for the two requests of `mts doctor` that fail on a healthy server: a login with the default credentials, and
 * reading a bucket policy that does not exist. The user agent alone hides nothing, because any client can send it.
 */
function isDoctorProbe({ funcname, path, http }: TraceLine): boolean {
  if (http?.request.headers?.['User-Agent']?.[0] !== DOCTOR_USER_AGENT) return false;
  const status = http.response.statuscode;
  // The login is a ListBuckets request. It is recognized by its path, because mts traces the refused login as
  // `s3.Rejected` instead of under the name of its API.
  return (status === 403 && path === '/') || (status === 404 && funcname === 's3.GetBucketPolicy');
}

/** Reduces a traced S3 request to the fields that are displayed. */
export function seenRequest({ time, funcname, path, dur, nodename, http, error }: TraceLine): SeenRequest {
  return {
    atMs: Date.parse(time),
    api: funcname,
    path: `${path}${http?.request.rawquery === undefined || http.request.rawquery === '' ? '' : `?${http.request.rawquery}`}`,
    status: http?.response.statuscode ?? 0,
    durationMs: dur / 1e6,
    client: http?.request.client ?? '',
    node: nodename,
    error: error ?? '',
  };
}

function bucketsOf(
  usage: DataUsageInfo | undefined,
  names: readonly string[] = [],
): Pick<DashboardValue, 'buckets' | 'countedMs'> {
  const scanned = usage?.bucketsUsageInfo ?? {};
  const others = names
    .filter((name) => !Object.hasOwn(scanned, name))
    .map((name) => ({ name, bytes: undefined, objects: undefined }));
  const buckets = Object.entries(scanned).map(([name, { size = 0, objectsCount = 0 }]) => ({
    name,
    bytes: size,
    objects: objectsCount,
  }));
  const countedMs = Date.parse(usage?.lastUpdate ?? '');
  return {
    buckets: [...buckets.sort((a, b) => b.bytes - a.bytes), ...others],
    countedMs: countedMs > 0 ? countedMs : undefined,
  };
}

/** The scan cycle of the node that coordinates scanning (the leader), with the counts of all nodes in that cycle. */
function clusterScanner(nodes: readonly WireScanner[]): WireScanner {
  const leader = nodes.find(({ isLeader }) => isLeader === true) ?? nodes[0];
  const sharing = nodes.filter(({ startedMs }) => startedMs === leader?.startedMs);
  return {
    ...leader,
    scanned: sum(sharing.map(({ scanned = 0 }) => scanned)),
    checked: sum(sharing.map(({ checked = 0 }) => checked)),
  };
}

function scannerOf({
  current_started: started = '',
  cycle_complete_times: ends,
  life_time_ops: operations = {},
}: WireScannerMetrics): WireScanner {
  const finishedMs = Date.parse(ends?.at(-1) ?? '');
  return {
    isRunning: Date.parse(started) > 0,
    cycle: operations['ScanCycle'] ?? 0,
    ...(finishedMs > 0 && { finishedMs }),
  };
}
