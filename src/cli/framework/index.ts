/**
 * framework: the base classes of commands. `command/` parses arguments, writes output and reports failures. Each other
 * directory has the flags and steps that one group of commands shares.
 */
export { AdminCommand, type AdminTarget } from './admin/admin-command.js';
export * from './admin/jobs.js';
export * from './admin/maintenance.js';
export * from './admin/measurements.js';
export const loadParityUpgrade = () => import('./admin/upgrade-parity.js');
export { ACCESS_KEY_PROMPT, prompt, givenSecret, SECRET_KEY_PROMPT, secretFlags } from './command/secrets.js';
export * from './identities/access-key-flags.js';
export * from './identities/policies.js';
export * from './identities/revoked-keys.js';
export * from './identities/providers.js';
export * from './admin/settings.js';
export { linesOf, settingsFileFlags } from './admin/settings-lines.js';
export { asBucket, asWholeBucket, bucketArgument } from './buckets/anonymous.js';
export { commandText } from './command/command-line.js';
export { refuseEmptyFlags } from './command/empty-flags.js';
export * from './buckets/event-flags.js';
export { encryptionFlags, readKeyFlags } from './objects/encryption-flags.js';
export { argument, defaultAlias, targetArguments } from './command/positionals.js';
export { ask } from './command/ask.js';
export { confirmByFlag, confirmedByKey, needsYes } from './command/confirmation.js';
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
export { ruleFlags, ruleOptions } from './buckets/lifecycle.js';
export { withPrefixCommand } from './objects/prefix-hint.js';
export * from './objects/transfers.js';
export * from './objects/tags.js';
export { unknownAlias } from './command/unknown-alias.js';
export * from './drives/format.js';
export * from './drives/rescue.js';
export * from './admin/prometheus.js';
export * from './admin/dead-letters.js';
export * from './admin/replication.js';
export * from './admin/pools.js';
export type { CommandTable } from './command/arguments.js';
export { expected, type Expected } from './command/completion.js';
export { completionFile, completionScripts, shellOf, SHELLS } from './command/completion-scripts.js';
export * from './admin/tiers.js';
export * from './admin/batch.js';
