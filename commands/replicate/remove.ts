import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadReplicationRules } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  bucketArgument,
  confirmByFlag,
  EXIT_HELP,
  failWith,
  replicatedBucket,
} from '../../src/cli/framework/index.js';

export default class ReplicateRemove extends AdminCommand<typeof ReplicateRemove> {
  static override summary = 'Remove bucket replication rules.';
  static override description = `Replicas stay on the target. Changes that the target has not received are no longer sent. ${EXIT_HELP}`;
  static override hiddenAliases = ['replicate:rm'];
  static override args = { target: bucketArgument };
  static override flags = {
    id: Flags.string({ description: 'rule ID, as shown by `replicate list`' }),
    all: Flags.boolean({ description: 'remove all rules; requires --force' }),
    force: Flags.boolean({ description: 'confirm --all' }),
  };
  static override examples = [
    { description: 'Remove one rule.', command: '<%= config.bin %> replicate remove local/photos --id nightly' },
    { description: 'Remove all rules.', command: '<%= config.bin %> replicate remove local/photos --all --force' },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url, false, 'target');
    const { id = '', all, force } = this.flags;
    confirmByFlag(all === force, '--all and --force must be used together.');
    if (all === (id !== '')) throw new UsageError('Specify one rule with --id, or all rules with --all --force.');
    const { putRules, removeRule } = await loadReplicationRules();
    await (all ? putRules(admin.s3, bucket, []) : removeRule(admin, bucket, id)).catch(
      failWith('Unable to remove the replication rule.'),
    );
    this.say(
      { op: 'remove', status: 'success', url, id },
      all
        ? `Replication configuration removed from ${url} successfully.`
        : `Replication configuration rule with ID \`${id}\` removed from ${url}.`,
    );
  }
}
