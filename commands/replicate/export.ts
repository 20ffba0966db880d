import { UsageError } from '../../src/shared/base/index.js';
import { loadReplicationRules } from '../../src/cli/operations/index.js';
import { AdminCommand, bucketArgument, EXIT_HELP, failWith, replicatedBucket } from '../../src/cli/framework/index.js';

export default class ReplicateExport extends AdminCommand<typeof ReplicateExport> {
  static override summary = "Export a bucket's replication rules as JSON.";
  static override description = `Remote targets and their credentials are not exported. ${EXIT_HELP}`;
  static override args = { target: bucketArgument };
  static override examples = [
    {
      description: 'Save the rules to a file.',
      command: '<%= config.bin %> replicate export local/photos > rules.json',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url);
    const { getRules, rulesJson } = await loadReplicationRules();
    const rules = await getRules(admin.s3, bucket).catch(failWith('Unable to get the replication configuration.'));
    if (rules.length === 0) throw new UsageError(`${url} has no replication rules.`);
    const config = rulesJson(rules);
    this.document(this.flags.json ? { op: 'export', status: 'success', url, config } : config);
  }
}
