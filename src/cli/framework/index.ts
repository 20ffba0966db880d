/**
 * framework: the base classes of commands. `command/` parses arguments, writes output and reports failures. Each other
 * directory has the flags and steps that one group of commands shares.
 */
export { AdminCommand, type AdminTarget } from './admin/admin-command.js';
export { JobsCommand, jobArguments } from './admin/jobs-command.js';
export { RowsCommand } from './admin/rows-command.js';
export const loadParityUpgrade = () => import('./admin/upgrade-parity.js');
export { ACCESS_KEY_PROMPT, prompt, givenSecret, SECRET_KEY_PROMPT, secretFlags } from './command/secrets.js';
export * from './identities/access-key-flags.js';
export * from './identities/policies.js';
export * from './identities/revoked-keys.js';
export * from './identities/provider-command.js';
export { SettingsCommand } from './admin/settings-command.js';
export { linesOf, settingsFileFlags } from './admin/settings-lines.js';
export { asBucket, asWholeBucket, bucketArgument } from './buckets/anonymous.js';
export { commandText } from './command/command-line.js';
export { refuseEmptyFlags } from './command/empty-flags.js';
export * from './buckets/event-flags.js';
export { encryptionFlags, encryptionFrom, readKeyFlags } from './objects/encryption-flags.js';
export { argument, defaultAlias, targetArguments } from './command/positionals.js';
export { ask } from './command/ask.js';
export { confirmByFlag, needsYes } from './command/confirmation.js';
export { MtsCommand } from './command/command.js';
export { CLUSTER_EXIT, CLUSTER_EXIT_HELP, EXIT, EXIT_HELP } from './command/exit-codes.js';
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
export * from './buckets/object-lock.js';
export * from './buckets/legal-hold.js';
export * from './buckets/retention.js';
export { dueObject, dueText, ruleFlags, ruleTables, ruleOptions } from './buckets/lifecycle.js';
export { withPrefixCommand } from './objects/prefix-hint.js';
export { ageFlags, bulkFlags, copyFlags, TransferCommand, writeFlags } from './objects/transfer-command.js';
export { taggableArgument, TagCommand, tagFlags } from './objects/tag-command.js';
export { unknownAlias } from './command/unknown-alias.js';
export { FormatCommand, formatFlags } from './drives/format-command.js';
export { RescueCommand, rescueKeyFlags } from './drives/rescue-command.js';
export * from './admin/prometheus.js';
export { DeadLetterCommand, deadLetterArguments, deadLetterFlags } from './admin/dead-letter-command.js';
export * from './replication/command.js';
export { PoolsCommand, dryRunFlag, poolArguments } from './admin/pools-command.js';
export type { CommandTable } from './command/arguments.js';
export { expected, type Expected } from './command/completion.js';
export { completionFile, completionScripts, shellOf, SHELLS } from './command/completion-scripts.js';
export { tierArguments, TierCommand, tierKeyFlags } from './admin/tier-command.js';
export { batchArguments, BatchCommand } from './admin/batch-command.js';
