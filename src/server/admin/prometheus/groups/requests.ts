/** S3 requests by node, bucket and operation: counts, errors, bytes and the time to first byte. */
import { FIRST_BYTE_BOUNDS_SECONDS, type OperationCounts, type TrafficReport } from '../../../s3/index.js';
import {
  counter,
  gauge,
  metricGroup,
  NODE_ENDPOINTS,
  NODE_LABEL,
  perNode,
  sum,
  type Labels,
  type MetricGroup,
  type OfNode,
  type Scrape,
} from '../group.js';

/** The requests of a node, or those that it served for one bucket. */
interface Requests extends OfNode {
  readonly bucket: string;
  readonly operations: TrafficReport['operations'];
}

interface Operation extends Requests {
  readonly name: string;
  readonly counts: OperationCounts;
}

const ofNodes = perNode((node) => (node.traffic === undefined ? [] : [{ ...node.traffic, bucket: '' }]));

/** Omits deleted buckets. */
async function ofBuckets(scrape: Scrape): Promise<Requests[]> {
  const [nodes, buckets] = await Promise.all([scrape.nodes(), scrape.buckets()]);
  const covered = new Set(buckets);
  return nodes.flatMap((node) =>
    Object.entries(node.traffic?.buckets ?? {}).flatMap(([bucket, operations]) =>
      covered.has(bucket) ? [{ node, bucket, operations }] : [],
    ),
  );
}

const operationsOf = (all: readonly Requests[]): Operation[] =>
  all.flatMap((requests) =>
    Object.entries(requests.operations).map(([name, counts]) => ({ ...requests, name, counts })),
  );

function cumulated(operation: Operation): (Operation & { readonly le: string; readonly count: number })[] {
  let count = 0;
  return operation.counts.firstByte.map((requests, index) => {
    const bound = FIRST_BYTE_BOUNDS_SECONDS[index];
    // Format the bound as MinIO does, with three decimals (four if needed), because queries match the `le` label as
    // text.
    const le = bound === undefined ? '+Inf' : bound.toFixed(4).replace(/0$/, '');
    return { ...operation, le, count: (count += requests) };
  });
}

const total = ({ operations }: Requests, field: 'receivedBytes' | 'sentBytes' | 'inflight'): number =>
  sum(Object.values(operations), (counts) => counts[field]);

const S3_TYPE: Labels<unknown> = { type: () => 's3' };

/** The metrics that exist both for a node and for a bucket. */
function requestGroups(
  subjects: (scrape: Scrape) => Promise<readonly Requests[]>,
  labels: Labels<Requests>,
  v2: { readonly endpoints: typeof NODE_ENDPOINTS | readonly ['bucket']; readonly prefix: string },
  path: string,
): MetricGroup[] {
  const v2Labels: Labels<Operation> = { ...labels, api: ({ name }) => name.toLowerCase() };
  const v3Labels: Labels<Operation> = { ...labels, ...S3_TYPE, name: ({ name }) => name };
  const names = (name: string): { v2: string; v3: string } => ({ v2: `requests_${name}`, v3: name });
  return [
    metricGroup(subjects)({
      v2: { ...v2, labels },
      v3: { path, labels: { ...labels, ...S3_TYPE } },
      metrics: [
        counter('traffic_received_bytes', 'Request bytes received', (s) => total(s, 'receivedBytes')),
        counter('traffic_sent_bytes', 'Response bytes sent', (s) => total(s, 'sentBytes')),
      ],
    }),
    metricGroup(async (scrape) => operationsOf(await subjects(scrape)))({
      v2: { ...v2, labels: v2Labels },
      v3: { path, labels: v3Labels },
      metrics: [
        counter(names('total'), 'Requests', ({ counts }) => counts.requests),
        gauge(names('inflight_total'), 'Requests in flight', ({ counts }) => counts.inflight),
        counter(
          names('errors_total'),
          'Requests with a 4xx or 5xx response',
          (s) => s.counts.errors4xx + s.counts.errors5xx,
        ),
        counter(names('4xx_errors_total'), 'Requests with a 4xx response', ({ counts }) => counts.errors4xx),
        counter(names('5xx_errors_total'), 'Requests with a 5xx response', ({ counts }) => counts.errors5xx),
        counter(names('canceled_total'), 'Requests canceled by the client', ({ counts }) => counts.canceled),
      ],
    }),
    metricGroup(async (scrape) => operationsOf(await subjects(scrape)).flatMap(cumulated))({
      v2: { ...v2, labels: { ...v2Labels, le: ({ le }) => le } },
      v3: { path, labels: { ...v3Labels, le: ({ le }) => le } },
      metrics: [
        counter(names('ttfb_seconds_distribution'), 'Cumulative histogram of the time to first byte', (s) => s.count),
      ],
    }),
  ];
}

const REJECTIONS = {
  auth: 'Requests rejected for their credentials or signature',
  header: 'Requests rejected for a malformed authorization header',
  timestamp: 'Requests rejected for clock skew',
  invalid: 'Other requests rejected before routing',
} as const;

const admission = metricGroup(ofNodes)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'minio_s3_requests_', labels: NODE_LABEL },
  v3: { path: '/api/requests', labels: { ...NODE_LABEL, ...S3_TYPE } },
  metrics: [
    gauge('waiting_total', 'Requests that wait for admission, or while the service is frozen', (s) => s.waiting),
    gauge('incoming_total', 'Requests in flight', (s) => total(s, 'inflight')),
    ...(['auth', 'header', 'timestamp', 'invalid'] as const).map((reason) =>
      counter(`rejected_${reason}_total`, REJECTIONS[reason], (s: TrafficReport) => s.rejected[reason]),
    ),
  ],
});

const ofResources = perNode(({ traffic }) =>
  Object.entries(traffic?.overloaded ?? {}).map(([resource, count]) => ({ resource, count })),
);

const overload = metricGroup(ofResources)({
  v2: { endpoints: NODE_ENDPOINTS, prefix: 'mts_s3_requests_', labels: { ...NODE_LABEL, resource: (s) => s.resource } },
  v3: { path: '/api/requests', prefix: 'mts_s3_requests_', labels: { ...NODE_LABEL, resource: (s) => s.resource } },
  metrics: [
    counter(
      'overloaded_total',
      'Requests refused for lack of a resource: requests_max, memory or files',
      (s) => s.count,
    ),
  ],
});

export const REQUEST_METRICS = [
  admission,
  overload,
  ...requestGroups(ofNodes, NODE_LABEL, { endpoints: NODE_ENDPOINTS, prefix: 'minio_s3_' }, '/api/requests'),
  ...requestGroups(
    ofBuckets,
    { ...NODE_LABEL, bucket: ({ bucket }) => bucket },
    { endpoints: ['bucket'], prefix: 'minio_bucket_' },
    '/bucket/api',
  ),
];
