/** Where a server exports its Prometheus metrics. */

export type MetricKind = 'cluster' | 'node' | 'bucket' | 'resource';
/** A v2 endpoint, or a path below the v3 root, such as `/system/drive`. */
export type MetricsEndpoint = MetricKind | { readonly v3: string };

export const metricsPath = (endpoint: MetricsEndpoint): string =>
  typeof endpoint === 'string' ? `/minio/v2/metrics/${endpoint}` : `/minio/metrics/v3${endpoint.v3}`;
