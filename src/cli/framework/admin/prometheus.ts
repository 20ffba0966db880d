/** The arguments and flags of `admin prometheus`. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import type { MetricKind } from '../../../shared/client/index.js';
import { argument } from '../command/positionals.js';
import type { MetricsChoice } from '../../views/index.js';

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

/** Selects the metrics endpoint and the Prometheus job name. Throws a UsageError for an invalid type or --bucket. */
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
