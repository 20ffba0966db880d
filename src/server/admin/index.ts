/**
 * admin: MinIO's admin API, metrics, traces and on-demand healing. It verifies signatures with the `s3` module, gets
 * its data from the store and the other nodes, and reads a drive directly only to return the files that a request
 * names.
 */
export { createAdminHandler, isAdminPath, type AdminHandler } from './handler.js';
export { WaitingApi } from './waiting.js';
export { HealSequences } from './heal-sequences.js';
export { logEntry } from './calls/streams.js';
export { RecentLog } from './recent-log.js';
export { localReport } from './local-report.js';
export {
  withMaintenance,
  type MaintenanceNodes,
  type MaintenanceStep,
  type NodeOutcome,
  type StepOutcome,
} from './maintenance-nodes.js';
export { NodeHealth } from './node-health.js';
export { clusterDeadLetters } from './cluster-dead-letters.js';
export { peerNodes, serveAdmin } from './peer-nodes.js';
export { ResourceMeter } from './resource-meter.js';
export { endedProcess, processReport, sumProcesses } from './process-report.js';
export {
  soleNode,
  type DriveUse,
  type IdentitySync,
  type NodeReport,
  type Nodes,
  type WorkerReport,
} from './node-report.js';
export type { AdminContext } from './context.js';
export { clusterDiagnostics, loadCpuProfile, type ProcessProfile } from './diagnostics/diagnostics.js';
export { serverLayout, type LayoutSettings } from './resize/server-layout.js';
export { historyReader } from './history/reader.js';
export { watchProblems } from './history/watch.js';
