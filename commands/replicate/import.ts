import { loadReplicationRules } from '../../src/cli/operations/index.js';
import { AdminCommand, bucketArgument, EXIT_HELP, failWith, replicatedBucket } from '../../src/cli/framework/index.js';

export default class ReplicateImport extends AdminCommand<typeof ReplicateImport> {
  static override summary = "Import replication rules from standard input, replacing the bucket's existing rules.";
  static override description =
    'The input is JSON, as written by `replicate export`. The remote targets that it names must exist. ' + EXIT_HELP;
  static override args = { target: bucketArgument };
  static override examples = [
    {
      description: 'Load the rules from a file.',
      command: '<%= config.bin %> replicate import local/photos < rules.json',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url, false, 'target');
    const { putRules, readRulesFile, rulesJson } = await loadReplicationRules();
    const rules = await readRulesFile('-');
    await putRules(admin.s3, bucket, rules).catch(failWith('Unable to set the replication configuration.'));
    this.say(
      { op: 'import', status: 'success', url, config: rulesJson(rules) },
      `Replication configuration successfully set on \`${url}\`.`,
    );
  }
}
