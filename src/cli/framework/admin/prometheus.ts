/** What `admin prometheus` prints: a scrape configuration, and metrics as JSON. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { metricsPath, type MetricKind, type MetricsEndpoint } from '../../../shared/client/index.js';
import type { MetricFamily } from '../../operations/index.js';
import { argument } from '../command/positionals.js';

const V2_TYPES: readonly MetricKind[] = ['cluster', 'node', 'bucket', 'resource'];
const V3_TYPES = 'api audit cluster debug ilm logger notification replication scanner system'.split(' ');
const V3_BUCKET_TYPES = ['api', 'replication'];

/** The alias and the metrics type. */
export const metricArguments = {
  target: argument('ALIAS'),
  kind: argument(
    `v2: cluster (default), node, bucket or resource; v3: ${V3_TYPES.join(', ')} (default: all)`,
    'optional',
  ),
};

export const metricFlags = {
  'api-version': Flags.string({ options: ['v2', 'v3'], default: 'v2', description: 'metrics API version' }),
  bucket: Flags.string({ description: 'limit the v3 types api and replication to this bucket' }),
};

interface MetricsChoice {
  readonly endpoint: MetricsEndpoint;
  readonly job: string;
}

/** Throws a UsageError. */
export function chooseMetrics(
  type: string | undefined,
  { 'api-version': version, bucket }: { readonly 'api-version': string; readonly bucket?: string | undefined },
): MetricsChoice {
  const invalid = (valid: readonly string[]): UsageError =>
    new UsageError(`\`${type ?? ''}\` is not a valid metrics type.`, `Valid values: ${valid.join(', ')}.`);
  if (bucket !== undefined && (version !== 'v3' || !V3_BUCKET_TYPES.includes(type ?? '') || !/^[\w.-]+$/.test(bucket)))
    throw new UsageError('--bucket requires a bucket name, --api-version v3, and the type api or replication.');
  if (version === 'v2') {
    const endpoint = V2_TYPES.find((candidate) => candidate === (type ?? 'cluster'));
    if (endpoint === undefined) throw invalid(V2_TYPES);
    return { endpoint, job: endpoint === 'cluster' ? 'minio-job' : `minio-job-${endpoint}` };
  }
  if (type === undefined) return { endpoint: { v3: '' }, job: 'minio-job' };
  if (!V3_TYPES.includes(type)) throw invalid(V3_TYPES);
  return {
    endpoint: { v3: bucket === undefined ? `/${type}` : `/bucket/${type}/${bucket}` },
    job: `minio-job-${type}`,
  };
}

interface ScrapeFacts extends MetricsChoice {
  readonly url: URL;
  /** undefined for public metrics. */
  readonly token: string | undefined;
}

/** A piece of prometheus.yml. */
export function scrapeYaml({ endpoint, job, url, token }: ScrapeFacts): string {
  return [
    'scrape_configs:',
    `- job_name: ${job}`,
    ...(token === undefined ? [] : [`  bearer_token: ${token}`]),
    `  metrics_path: ${metricsPath(endpoint)}`,
    `  scheme: ${url.protocol.slice(0, -1)}`,
    '  static_configs:',
    `  - targets: ['${url.host}']`,
  ].join('\n');
}

export function scrapeObject({ endpoint, job, url, token }: ScrapeFacts): object {
  return {
    jobName: job,
    ...(token !== undefined && { bearerToken: token }),
    metricsPath: metricsPath(endpoint),
    scheme: url.protocol.slice(0, -1),
    staticConfigs: [{ targets: [url.host] }],
  };
}

/** mc's array of metric families; values are strings. */
export function metricsObject(families: Iterable<MetricFamily>): object[] {
  return [...families].map(({ name, help, type, samples }) => ({
    name,
    help,
    type: type.toUpperCase(),
    metrics: samples.map(({ labels, value }) => ({ labels, value: String(value) })),
  }));
}
