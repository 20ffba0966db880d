/**
 * framework: the command base classes and output formatting. `command/` parses arguments and reports failures, `output/`
 * has the shared formatters, and the other directories render one group of commands each. Renderers are functions from
 * values to text; only `command/command.ts`, `output/output.ts` and `progress/display.ts` write to the terminal.
 */
export { AdminCommand, type AdminTarget } from './admin/admin-command.js';
export { JobsCommand, jobArguments } from './admin/jobs-command.js';
export { RowsCommand } from './admin/rows-command.js';
export { infoText } from './admin/admin-info.js';
/** Renderers that need packages which most commands do without. */
export const loadClusterView = () => import('./admin/cluster-status.js');
export const loadDoctorView = () => import('./admin/doctor.js');
export const loadHealView = () => import('./admin/heal.js');
export const loadHealStatusView = () => import('./admin/heal-status.js');
export const loadParityUpgrade = () => import('./admin/upgrade-parity.js');
export const loadSpaceView = () => import('./admin/space.js');
export const loadTraceView = () => import('./admin/trace.js');
export * from './admin/cluster-summary.js';
export * from './admin/marks.js';
export { wrapWords } from './admin/wrap-words.js';
export * from './admin/drive-names.js';
export { restartEventText, stopText } from './admin/maintenance.js';
export { aliasBlock, aliasObject, withoutSecrets } from './objects/alias.js';
export { ACCESS_KEY_PROMPT, prompt, givenSecret, masked, SECRET_KEY_PROMPT, secretFlags } from './command/secrets.js';
export * from './identities/access-key-flags.js';
/** Users, groups, policies and access keys. */
export * from './identities/users.js';
export * from './identities/policies.js';
export * from './identities/access-keys.js';
export * from './identities/revoked-keys.js';
export * from './identities/provider-command.js';
export { SettingsCommand } from './admin/settings-command.js';
export { linesOf, settingsFileFlags } from './admin/settings-lines.js';
export { hasFailedBuckets, hasFailures, importedBucketsText, importText } from './identities/imported.js';
export { ACCESS_RULES, asBucket, asWholeBucket, bucketArgument } from './buckets/anonymous.js';
export { commandText } from './command/command-line.js';
export { refuseEmptyFlags } from './command/empty-flags.js';
export * from './buckets/event-flags.js';
export { encryptionFlags, encryptionFrom, readKeyFlags } from './objects/encryption-flags.js';
export { argument, defaultAlias, targetArguments } from './command/positionals.js';
export { ask } from './command/ask.js';
export { confirmByFlag, needsYes } from './command/confirmation.js';
export { MtsCommand } from './command/command.js';
export { CLUSTER_EXIT, CLUSTER_EXIT_HELP, EXIT, EXIT_HELP } from './command/exit-codes.js';
export { convertSummary } from './drives/convert.js';
export { ProgressCommand, statsFlags } from './progress/progress-command.js';
export { ObjectCommand } from './objects/object-command.js';
export {
  dryRunFlags,
  filterFlags,
  linkFlags,
  networkFlags,
  sizeFlags,
  treeFlags,
  walkFlags,
} from './objects/object-flags.js';
export { Failure, failureSentence, failWith, parserMessage, statusFailure } from './command/failure.js';
export { bar, formatListingSize, formatSize, formatTightSize } from './output/size.js';
export { listingLine, listingObject, locationUrl } from './objects/listing.js';
export { printable } from './output/printable.js';
export { renderTable } from './output/table.js';
export { formatCallTime, formatRemaining, formatRoughDuration } from './output/short-time.js';
export { formatJsonTime, formatTime } from './output/time.js';
export * from './buckets/object-lock.js';
export * from './buckets/legal-hold.js';
export * from './buckets/retention.js';
export * from './buckets/versioning.js';
export { dueObject, dueText, ruleFlags, ruleTables, ruleOptions } from './buckets/lifecycle.js';
export { perfCells, PERF_COLUMNS, perfRowJson } from './objects/perf.js';
export { withPrefixCommand } from './objects/prefix-hint.js';
export { transferLine } from './objects/transfer.js';
export { ageFlags, bulkFlags, copyFlags, TransferCommand, writeFlags } from './objects/transfer-command.js';
export { taggableArgument, TagCommand, tagFlags } from './objects/tag-command.js';
export { unknownAlias } from './command/unknown-alias.js';
export { shareBlock, shareObject } from './objects/share.js';
export { bucketBlock, bucketObject, statBlock, statObjectJson } from './objects/stat.js';
export { FormatCommand, formatFlags } from './drives/format-command.js';
export { formatReportObject, formatReportText } from './drives/format-inspect.js';
export { RescueCommand, rescueKeyFlags } from './drives/rescue-command.js';
export const loadRescueView = async () => ({
  ...(await import('./drives/rescue.js')),
  ...(await import('./drives/rescue-page.js')),
});
export type * from './drives/rescue.js';
export { rebuildObject, rebuildText, verifyText } from './drives/format-rebuild.js';
export { objectReportObject, objectReportText } from './drives/inspect.js';
export { metadataReportObject, metadataReportText } from './drives/inspect-metadata.js';
export { logObject, logText } from './admin/server-log.js';
export * from './admin/prometheus.js';
export { restartObject, restartText } from './admin/service.js';
export { DeadLetterCommand, deadLetterArguments, deadLetterFlags } from './admin/dead-letter-command.js';
export * from './replication/command.js';
export const loadReplicationView = () => import('./replication/index.js');
export { PoolsCommand, dryRunFlag, poolArguments } from './admin/pools-command.js';
export { quarantineTable } from './admin/quarantine.js';
export type { CommandTable } from './command/arguments.js';
export { expected, type Expected } from './command/completion.js';
export { completionFile, completionScripts, shellOf, SHELLS } from './command/completion-scripts.js';
export { tierArguments, TierCommand, tierKeyFlags } from './admin/tier-command.js';
export { batchArguments, BatchCommand } from './admin/batch-command.js';
/** The diff of `mts apply`. */
export const loadProvisioningView = () => import('./admin/provisioning.js');
