/** S3 requests of one node, and of one bucket: counts, errors, bytes, times to the first byte. */
import { FIRST_BYTE_BOUNDS_SECONDS, type OperationCounts, type TrafficReport } from '../../s3/index.js';
import type { NodeReport } from '../node-report.js';
import { single, type Family, type Labels } from './exposition.js';

/** `minio_s3_...` of a node. */
export function trafficFamilies({ endpoint, traffic }: NodeReport): Family[] {
  if (traffic === undefined) return [];
  const server = { server: endpoint };
  const { operations, rejected } = traffic;
  const all = Object.values(operations);
  return [
    ...operationFamilies('minio_s3', operations, server),
    perOperation(
      'minio_s3_requests_errors_total',
      'Number of requests with a 4xx or 5xx response.',
      'counter',
      operations,
      server,
      ({ errors4xx, errors5xx }) => errors4xx + errors5xx,
    ),
    perOperation(
      'minio_s3_requests_canceled_total',
      'Number of requests canceled by the client.',
      'counter',
      operations,
      server,
      ({ canceled }) => canceled,
    ),
    single('gauge', 'minio_s3_requests_waiting_total', 'Number of requests waiting in the queue.', server, 0),
    single(
      'gauge',
      'minio_s3_requests_incoming_total',
      'Number of requests in flight.',
      server,
      sum(all.map(({ inflight }) => inflight)),
    ),
    ...(['auth', 'header', 'invalid', 'timestamp'] as const).map((reason) =>
      single(
        'counter',
        `minio_s3_requests_rejected_${reason}_total`,
        `Number of requests rejected before routing (${reason}).`,
        server,
        rejected[reason],
      ),
    ),
    single(
      'counter',
      'minio_s3_traffic_received_bytes',
      'Total request bytes received.',
      server,
      sum(all.map(({ receivedBytes }) => receivedBytes)),
    ),
    single(
      'counter',
      'minio_s3_traffic_sent_bytes',
      'Total response bytes sent.',
      server,
      sum(all.map(({ sentBytes }) => sentBytes)),
    ),
  ];
}

/** What is counted by operation for a node as for a bucket. */
export function operationFamilies(prefix: string, operations: TrafficReport['operations'], labels: Labels): Family[] {
  return [
    perOperation(
      `${prefix}_requests_total`,
      'Total number of requests.',
      'counter',
      operations,
      labels,
      ({ requests }) => requests,
    ),
    perOperation(
      `${prefix}_requests_inflight_total`,
      'Number of requests in flight.',
      'gauge',
      operations,
      labels,
      ({ inflight }) => inflight,
    ),
    perOperation(
      `${prefix}_requests_4xx_errors_total`,
      'Number of requests with a 4xx response.',
      'counter',
      operations,
      labels,
      ({ errors4xx }) => errors4xx,
    ),
    perOperation(
      `${prefix}_requests_5xx_errors_total`,
      'Number of requests with a 5xx response.',
      'counter',
      operations,
      labels,
      ({ errors5xx }) => errors5xx,
    ),
    {
      name: `${prefix}_requests_ttfb_seconds_distribution`,
      help: 'Cumulative distribution of requests by time to first byte.',
      type: 'gauge',
      samples: Object.entries(operations).flatMap(([name, { firstByte }]) =>
        cumulated(firstByte).map(([le, count]) => [{ ...labels, api: name.toLowerCase(), le }, count] as const),
      ),
    },
  ];
}

function perOperation(
  name: string,
  help: string,
  type: Family['type'],
  operations: TrafficReport['operations'],
  labels: Labels,
  of: (counts: OperationCounts) => number,
): Family {
  return {
    name,
    help,
    type,
    samples: Object.entries(operations).map(
      ([operation, counts]) => [{ ...labels, api: operation.toLowerCase() }, of(counts)] as const,
    ),
  };
}

function cumulated(counts: readonly number[]): [le: string, count: number][] {
  let total = 0;
  return counts.map((count, index) => {
    total += count;
    const bound = FIRST_BYTE_BOUNDS_SECONDS[index];
    return [bound === undefined ? '+Inf' : String(bound), total];
  });
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
