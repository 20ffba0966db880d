import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadReplicationRules } from '../../src/cli/operations/index.js';
import { AdminCommand, bucketArgument, EXIT_HELP, failWith, replicatedBucket } from '../../src/cli/framework/index.js';
import { loadReplicationView } from '../../src/cli/views/index.js';

export default class ReplicateList extends AdminCommand<typeof ReplicateList> {
  static override summary = 'List the replication rules of a bucket.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['replicate:ls'];
  static override args = { target: bucketArgument };
  static override flags = {
    status: Flags.string({ options: ['enabled', 'disabled'], description: 'list only rules in this state' }),
  };
  static override examples = [
    { description: 'List the rules.', command: '<%= config.bin %> replicate list local/photos' },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url);
    const [{ getRules, ruleJson }, { ruleText }] = await Promise.all([loadReplicationRules(), loadReplicationView()]);
    const rules = await getRules(admin.s3, bucket).catch(failWith('Unable to get the replication configuration.'));
    if (rules.length === 0) throw new UsageError(`${url} has no replication rules.`);
    // Ignore a failure, so that a user who may read the rules but not list the targets still sees the rules.
    const targets = this.flags.json ? [] : await admin.targets(bucket).catch(() => []);
    const { status } = this.flags;
    const shown = rules.filter(({ isEnabled }) => status === undefined || isEnabled === (status === 'enabled'));
    if (shown.length === 0 && this.sayIfEmpty(`No ${status} replication rules.`)) return;
    if (!this.flags.json) this.print('Rules:');
    for (const rule of shown)
      this.say({ op: '', status: 'success', url: '', rule: ruleJson(rule) }, ruleText(rule, targets));
  }
}
