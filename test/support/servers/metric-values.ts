import { Admin } from '../../../src/shared/client/admin/admin.js';
import type { S3 } from '../../../src/shared/client/index.js';
import { parseMetrics } from '../../../src/shared/health/status/prometheus.js';

/** The values of the series with these labels, at the v2 `cluster` endpoint. */
export async function metricValues(s3: S3, name: string, labels: Record<string, string> = {}): Promise<number[]> {
  const samples = parseMetrics(await new Admin(s3).metrics('cluster')).get(name)?.samples ?? [];
  return samples
    .filter((sample) => Object.entries(labels).every(([label, value]) => sample.labels[label] === value))
    .map(({ value }) => value);
}
