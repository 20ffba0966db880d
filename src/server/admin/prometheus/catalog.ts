/** Every metric that the server exports. `npm run docs` lists them in docs/reference/metrics.md. */
import type { MetricGroup } from './group.js';
import { BATCH_METRICS } from './groups/batch.js';
import { CHECK_METRICS } from './groups/checks.js';
import { CLUSTER_METRICS } from './groups/cluster.js';
import { DRIVE_METRICS } from './groups/drives.js';
import { PROCESS_METRICS } from './groups/process.js';
import { REPLICATION_METRICS } from './groups/replication.js';
import { REQUEST_METRICS } from './groups/requests.js';
import { RESOURCE_METRICS } from './groups/resources.js';
import { SCANNER_METRICS } from './groups/scanner.js';
import { SPACE_METRICS } from './groups/space.js';
import { TARGET_METRICS } from './groups/targets.js';
import { TIER_METRICS } from './groups/tiers.js';
import { USAGE_METRICS } from './groups/usage.js';

export const METRIC_GROUPS: readonly MetricGroup[] = [
  ...BATCH_METRICS,
  ...CHECK_METRICS,
  ...CLUSTER_METRICS,
  ...DRIVE_METRICS,
  ...PROCESS_METRICS,
  ...REPLICATION_METRICS,
  ...REQUEST_METRICS,
  ...RESOURCE_METRICS,
  ...SCANNER_METRICS,
  ...SPACE_METRICS,
  ...TARGET_METRICS,
  ...TIER_METRICS,
  ...USAGE_METRICS,
];
