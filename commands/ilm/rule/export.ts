import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle } from '../../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../../src/cli/framework/index.js';

export default class IlmRuleExport extends MtsCommand<typeof IlmRuleExport> {
  static override summary = "Export a bucket's lifecycle rules as JSON.";
  static override description = EXIT_HELP;
  static override hiddenAliases = ['ilm:export'];
  static override args = { target: bucketArgument };
  static override examples = [
    {
      description: 'Save the lifecycle rules to a file.',
      command: '<%= config.bin %> ilm rule export local/site > rules.json',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asBucket(this.location(target));
    const { getLifecycle, lifecycleJson } = await loadLifecycle();
    const { updatedAt, ...lifecycle } = await getLifecycle(s3, bucket).catch(
      failWith('Unable to get lifecycle configuration.'),
    );
    if (lifecycle.rules.length === 0) throw new UsageError(`${target} has no lifecycle rules.`);
    const config = lifecycleJson(lifecycle);
    this.document(this.flags.json ? { status: 'success', target, config, updatedAt } : config);
  }
}
