/**
 * views: turns the results of commands into text and JSON. `output/` has the shared formatters, and each other directory
 * renders one group of commands. Views are functions from values to text; only `progress/display.ts` writes to the terminal.
 */
export { infoText } from './admin/admin-info.js';
export * from './admin/cluster-summary.js';
export * from './admin/dead-letters.js';
export * from './admin/drive-facts.js';
export * from './admin/drive-names.js';
export type { EventRow } from './admin/events.js';
export { restartEventText, stopText } from './admin/maintenance.js';
export * from './admin/marks.js';
export * from './admin/prometheus.js';
export { quarantineTable } from './admin/quarantine.js';
export { logObject, logText } from './admin/server-log.js';
export { restartObject, restartText } from './admin/service.js';
export * from './admin/settings.js';
export { wrapWords } from './admin/wrap-words.js';
export { ACCESS_RULES } from './buckets/anonymous.js';
export * from './buckets/lifecycle.js';
export * from './buckets/object-lock.js';
export * from './buckets/retention.js';
export * from './buckets/versioning.js';
export { convertSummary } from './drives/convert.js';
export { formatReportObject, formatReportText } from './drives/format-inspect.js';
export { rebuildObject, rebuildText, verifyText } from './drives/format-rebuild.js';
export { metadataReportObject, metadataReportText } from './drives/inspect-metadata.js';
export { objectReportObject, objectReportText } from './drives/inspect.js';
export type * from './drives/rescue.js';
export * from './identities/access-keys.js';
export { hasFailedBuckets, hasFailures, importedBucketsText, importText } from './identities/imported.js';
export * from './identities/policies.js';
export * from './identities/providers.js';
export * from './identities/users.js';
export { aliasBlock, aliasObject, withoutSecrets } from './objects/alias.js';
export { listingLine, listingObject, locationUrl } from './objects/listing.js';
export { perfCells, PERF_COLUMNS, perfRowJson } from './objects/perf.js';
export { shareBlock, shareObject } from './objects/share.js';
export { bucketBlock, bucketObject, statBlock, statObjectJson } from './objects/stat.js';
export { transferLine, transferTable, transferTotalsJson } from './objects/transfer.js';
export { masked, printable, terminalText } from './output/printable.js';
export { formatCallTime, formatRemaining, formatRoughDuration } from './output/short-time.js';
export { bar, formatListingSize, formatPreciseSize, formatSize, formatTightSize } from './output/size.js';
export { renderTable } from './output/table.js';
export { describeTerminal, loadPalette, NO_COLOURS, type Palette, type Terminal } from './output/terminal.js';
export { formatJsonTime, formatTime } from './output/time.js';
export type { ProgressDisplay } from './progress/display.js';
export { StatusMeter, type Run } from './progress/status.js';
export { countsObject, statsLine, statsObject, summaryText, type Ending } from './progress/text.js';

// These views are loaded on first use, to keep their code and packages out of the start-up of other commands.
export const loadClusterView = () => import('./admin/cluster-status.js');
export const loadDoctorView = () => import('./admin/doctor.js');
export const loadEventsView = () => import('./admin/events.js');
export const loadDriveView = () => import('./admin/drive-info.js');
export const loadHealStatusView = () => import('./admin/heal-status.js');
export const loadHealView = () => import('./admin/heal.js');
export const loadJobsView = () => import('./admin/jobs.js');
export const loadMaintenanceView = () => import('./admin/maintenance-plan.js');
export const loadPoolsView = () => import('./admin/pools.js');
export const loadProvisioningView = () => import('./admin/provisioning.js');
export const loadSpaceView = () => import('./admin/space.js');
export const loadTraceView = () => import('./admin/trace.js');
export const loadRescueView = async () => ({
  ...(await import('./drives/rescue.js')),
  ...(await import('./drives/rescue-page.js')),
});
export const loadProgressDisplay = () => import('./progress/display.js');
export const loadReplicationView = () => import('./replication/index.js');
