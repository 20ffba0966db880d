/** `trace`, `log` and `metrics`: streams of JSON values that last until the client disconnects. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  logFieldText,
  parseDurationMs,
  parseGoDurationMs,
  sanitize,
  sum,
  type RecordKind,
  type TraceEvent,
  type TraceKind,
  type Tracer,
} from '../../../shared/base/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import type { RecentLog, LogRecord } from '../recent-log.js';
import { nanoseconds, wireTime } from '../drive-json.js';
import { batchMetrics } from './batch.js';
import { scannerMetrics } from './scanner-metrics.js';

const STREAM_TYPE = 'text/event-stream';
const TRACE_KEEPALIVE_MS = 1000;
const LOG_KEEPALIVE_MS = 500;

/** The query flag and MinIO's bit for each event kind. Other flags are accepted but produce no events. */
const KINDS: Readonly<Record<Exclude<TraceKind, RecordKind>, { readonly flag: string; readonly bit: number }>> = {
  storage: { flag: 'storage', bit: 2 },
  http: { flag: 's3', bit: 4 },
  internal: { flag: 'internal', bit: 8 },
  scanner: { flag: 'scanner', bit: 16 },
  healing: { flag: 'healing', bit: 64 },
};

/** Selects the events to trace. */
export interface TraceOptions {
  readonly kinds: readonly TraceKind[];
  readonly onlyErrors: boolean;
  readonly thresholdMs: number;
}

/** Selects how many past lines to send. */
export interface LogOptions {
  readonly limit: number;
}

export function trace(context: AdminContext, request: AdminRequest): AdminResponse {
  const { query } = request;
  const options: TraceOptions = {
    kinds: (Object.keys(KINDS) as (keyof typeof KINDS)[]).filter((kind) => query.get(KINDS[kind].flag) === 'true'),
    onlyErrors: query.get('err') === 'true',
    thresholdMs: queryDurationMs(query.get('threshold') ?? '0s'),
  };
  return {
    contentType: STREAM_TYPE,
    stream: (write, signal) =>
      pushed(write, signal, TRACE_KEEPALIVE_MS, (push) => {
        context.nodes.follow(
          'trace',
          options,
          (node, event) => push(JSON.stringify(wireTrace(event as TraceEvent, node))),
          signal,
        );
        return listenTrace(context.tracer, options, (event) =>
          push(JSON.stringify(wireTrace(event, context.nodes.self))),
        );
      }),
  };
}

/** Subscribes to this node's matching events. Returns the unsubscribe function. */
export function listenTrace(
  tracer: Tracer,
  { kinds, onlyErrors, thresholdMs }: TraceOptions,
  listener: (event: TraceEvent) => void,
): () => void {
  return tracer.listen(kinds, (event) => {
    if (event.durationMs >= thresholdMs && (!onlyErrors || isFailure(event))) listener(event);
  });
}

function isFailure(event: TraceEvent): boolean {
  return event.http === undefined ? event.error !== undefined : event.http.status >= 400;
}

const isShown = (kind: TraceKind): kind is keyof typeof KINDS => kind in KINDS;

function wireTrace(event: TraceEvent, node: string): object {
  const { http } = event;
  const time = wireTime(event.startedMs);
  return {
    type: isShown(event.kind) ? KINDS[event.kind].bit : 0,
    nodename: node,
    funcname: event.name,
    time,
    path: sanitize(event.path),
    dur: nanoseconds(event.durationMs),
    ...(event.bytes !== undefined && { bytes: event.bytes }),
    ...(event.error !== undefined && { error: sanitize(event.error) }),
    ...(http?.user !== undefined && { mts: { user: sanitize(http.user) } }),
    ...(http !== undefined && {
      http: {
        request: {
          time,
          proto: http.protocol,
          method: http.method,
          path: sanitize(http.path),
          rawquery: sanitize(http.rawQuery),
          headers: wireHeaders(http.requestHeaders),
          client: http.client,
        },
        response: {
          time: wireTime(event.startedMs + event.durationMs),
          headers: wireHeaders(http.responseHeaders),
          statuscode: http.status,
        },
        stats: {
          inputbytes: http.receivedBytes,
          outputbytes: http.sentBytes,
          latency: nanoseconds(event.durationMs),
          timetofirstbyte: nanoseconds(http.firstByteMs),
        },
      },
    }),
  };
}

function wireHeaders(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): Record<string, string[]> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) => {
      if (value === undefined) return [];
      const shown = name.toLowerCase().replace(/(^|-)[a-z]/g, (start) => start.toUpperCase());
      return [[shown, [value].flat().map((text) => sanitize(text, { name }))] as const];
    }),
  );
}

export function consoleLog(context: AdminContext, request: AdminRequest): AdminResponse {
  const { query } = request;
  const options: LogOptions = { limit: Number(query.get('limit') ?? 10) || 0 };
  const node = query.get('node') ?? '';
  return {
    contentType: STREAM_TYPE,
    stream: (write, signal) =>
      pushed(write, signal, LOG_KEEPALIVE_MS, (push) => {
        const show = (from: string, record: LogRecord): void => {
          if (node === '' || node === from) push(JSON.stringify(logEntry(context.deployment.id, from, record)));
        };
        context.nodes.follow('log', options, (from, record) => show(from, record as LogRecord), signal);
        return listenLog(context.log, options, (record) => show(context.nodes.self, record));
      }),
  };
}

/** Subscribes to this node's log, past records first. Returns the unsubscribe function. */
export function listenLog(log: RecentLog, { limit }: LogOptions, listener: (record: LogRecord) => void): () => void {
  log.last(limit).forEach(listener);
  return log.listen(listener);
}

/** A log entry in MinIO's format. */
export function logEntry(deploymentId: string, node: string, record: LogRecord): object {
  const { level, timeMs, message, fields } = record;
  const texts = Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, logFieldText(value)] as const],
  );
  const common = {
    deploymentid: deploymentId,
    level,
    errKind: level === 'INFO' ? '' : 'ALL',
    time: wireTime(timeMs),
    node,
  };
  if (level === 'INFO') {
    const line = [message, ...texts.map(([name, value]) => `${name}=${value}`)].join(' ');
    // mc prints `message`; MinIO's console prints `ConsoleMsg`.
    return { ...common, message: line, ConsoleMsg: `${line}\n` };
  }
  return {
    ...common,
    ConsoleMsg: '',
    api: { name: 'SYSTEM', args: {} },
    error: { message, source: [], variables: Object.fromEntries(texts) },
  };
}

/** The bits of the parameter `types`, with which MinIO's clients select the kinds of realtime metrics. */
const SCANNER = 1;
const DISK = 2;
const BATCH_JOBS = 8;
const NET = 32;
const MEMORY = 64;
const CPU = 128;

export function realtimeMetrics(context: AdminContext, request: AdminRequest): AdminResponse {
  const { query } = request;
  const types = Number(query.get('types') ?? 0) || SCANNER + DISK + NET + MEMORY + CPU;
  const intervalMs = Math.max(100, queryDurationMs(query.get('interval') ?? '3s'));
  return metricsStream(query, intervalMs, (isFinal) => realtime(context, query, types, isFinal));
}

/** Sends a JSON line per interval: as many as the parameter `n` says, or until the client disconnects. */
export function metricsStream(
  query: AdminRequest['query'],
  intervalMs: number,
  next: (isFinal: boolean) => Promise<object>,
): AdminResponse {
  const rounds = Number(query.get('n') ?? 0) || Infinity;
  return {
    contentType: 'application/json',
    stream: async (write, signal) => {
      for (let round = 1; round <= rounds && !signal.aborted; round++) {
        write(`${JSON.stringify(await next(round === rounds))}\n`);
        if (round < rounds) await sleep(intervalMs, undefined, { signal }).catch(() => undefined);
      }
    },
  };
}

async function realtime(
  context: AdminContext,
  query: AdminRequest['query'],
  types: number,
  isFinal: boolean,
): Promise<object> {
  const isByHost = query.get('by-host') === 'true';
  const hosts = (query.get('hosts') ?? '').split(',').filter((host) => host !== '');
  const reports = (await context.nodes.reports()).filter(
    ({ state, endpoint }) => state === 'online' && (hosts.length === 0 || hosts.includes(endpoint)),
  );
  const collected = wireTime(context.clock.now());
  const section = <T>(bit: number, name: string, value: () => T): object =>
    (types & bit) === 0 ? {} : { [name]: value() };
  const of = (chosen: typeof reports): object => ({
    ...section(SCANNER, 'scanner', () => scannerMetrics(chosen, collected)),
    ...section(DISK, 'disk', () => ({
      collected,
      n_disks: chosen.flatMap(({ drives }) => drives).length,
      ...driveOperations(chosen),
    })),
    ...section(NET, 'net', () => {
      const [first] = chosen.flatMap(({ process }) => process?.networks.filter(({ name }) => name !== 'lo') ?? []);
      return {
        collected,
        interfaceName: first?.name ?? '',
        netstats: { name: first?.name ?? '', rx_bytes: first?.receivedBytes ?? 0, tx_bytes: first?.sentBytes ?? 0 },
      };
    }),
    ...section(MEMORY, 'mem', () => {
      const total = sum(chosen.map(({ process }) => process?.memoryTotalBytes ?? 0));
      const available = sum(chosen.map(({ process }) => process?.memoryAvailableBytes ?? 0));
      return {
        collected,
        nodes: chosen.length,
        memInfo: {
          total,
          available,
          used: total - available,
          free: sum(chosen.map(({ process }) => process?.memoryFreeBytes ?? 0)),
        },
      };
    }),
    ...section(CPU, 'cpu', () => {
      const [load1 = 0, load5 = 0, load15 = 0] = chosen[0]?.process?.load ?? [];
      return {
        collected,
        cpuCount: sum(chosen.map(({ process }) => process?.cpuCount ?? 0)),
        loadStat: { load1, load5, load15 },
      };
    }),
  });
  return {
    hosts: reports.map(({ endpoint }) => endpoint),
    aggregated: {
      ...of(reports),
      ...((types & BATCH_JOBS) !== 0 && (await batchMetrics(context, query.get('by-jobID') ?? ''))),
    },
    ...(isByHost && { by_host: Object.fromEntries(reports.map((report) => [report.endpoint, of([report])])) }),
    final: isFinal,
  };
}

function driveOperations(reports: Awaited<ReturnType<AdminContext['nodes']['reports']>>): object {
  const lifeTime: Record<string, number> = {};
  const operations: Record<string, { count: number; acc_time_ns: number }> = {};
  for (const { calls } of reports.flatMap(({ drives }) => drives)) {
    for (const [name, { count }] of Object.entries(calls?.total ?? {})) lifeTime[name] = (lifeTime[name] ?? 0) + count;
    for (const [name, { count, totalMs }] of Object.entries(calls?.recent ?? {})) {
      const before = operations[name] ?? { count: 0, acc_time_ns: 0 };
      operations[name] = { count: before.count + count, acc_time_ns: before.acc_time_ns + nanoseconds(totalMs) };
    }
  }
  return { life_time_ops: lifeTime, last_minute: { operations } };
}

/**
 * Writes what `listen` pushes, and a space after each idle `keepAliveMs`. A slow client loses the events that overflow
 * its buffer, so that it never delays requests.
 */
async function pushed(
  write: (text: string) => boolean,
  signal: AbortSignal,
  keepAliveMs: number,
  listen: (push: (json: string) => void) => () => void,
): Promise<void> {
  let isQuiet = true;
  const stop = listen((json) => {
    isQuiet = false;
    write(`${json}\n`);
  });
  try {
    while (!signal.aborted) {
      await sleep(keepAliveMs, undefined, { signal }).catch(() => undefined);
      if (isQuiet && !signal.aborted) write(' ');
      isQuiet = true;
    }
  } finally {
    stop();
  }
}

/**
 * Parses a duration such as `1m30s` or `5ms`; 0 if the text is not a duration. A sign is ignored. The text is trimmed
 * because query decoding turns a leading `+` into a space.
 */
export const queryDurationMs = (text: string): number =>
  Math.abs(parseGoDurationMs(text.trim()) ?? parseDurationMs(text.trim()) ?? 0);
