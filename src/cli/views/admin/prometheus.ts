/** What `admin prometheus` prints: a scrape configuration, and metrics as JSON. */
import { metricsPath, type MetricsEndpoint } from '../../../shared/client/index.js';
import type { MetricFamily } from '../../operations/index.js';

export interface MetricsChoice {
  readonly endpoint: MetricsEndpoint;
  readonly job: string;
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
