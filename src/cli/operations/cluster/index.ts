/** Computes the data of the admin commands and the dashboard from admin API responses. */
export type { Capacity } from './capacity.js';
export type { ClientLoad } from './client-load.js';
export { clusterState, setView, summarize } from '../../../shared/health/status/cluster-state.js';
export type {
  ClusterState,
  DriveState,
  DriveView,
  NodeView,
  SetHealth,
  SetView,
} from '../../../shared/health/status/cluster-views.js';
export {
  DashboardFeed,
  seenRequest,
  type BucketSize,
  type DashboardValue,
  type SeenRequest,
} from './dashboard-feed.js';
export { detailSignal } from './detail-signal.js';
export { mayConcern, ShownEvents } from './events.js';
export { runHeal, type HealRun } from './heal-run.js';
export { lossesAt, readLosses } from './losses.js';
export { parseMetrics, type MetricFamily, type TrafficRates } from '../../../shared/health/status/prometheus.js';
export { restartPlan, rollingRestart, type RestartEvent } from './rolling-restart.js';
export type { StopDecision } from '../../../shared/health/index.js';
export { isWanted } from './trace-filter.js';
export { followResize } from './follow-resize.js';
export { readCluster } from './read-cluster.js';
export { findDrive, listedDrives } from './names.js';
export { completeNames, type NameKind } from './complete-names.js';
export { makeChange, planChange, type PlannedChange, type WantedChange } from './maintenance.js';
