import { UsageError } from '../../../src/shared/base/index.js';
import { loadLifecycle } from '../../../src/cli/operations/index.js';
import { asWholeBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../../src/cli/framework/index.js';

export default class IlmRuleImport extends MtsCommand<typeof IlmRuleImport> {
  static override summary = "Import lifecycle rules from standard input, replacing the bucket's existing rules.";
  static override description = `The input is JSON, as written by \`ilm rule export\`. ${EXIT_HELP}`;
  static override hiddenAliases = ['ilm:import'];
  static override args = { target: bucketArgument };
  static override examples = [
    {
      description: 'Copy lifecycle rules from one bucket to another.',
      command: '<%= config.bin %> ilm rule export local/site | <%= config.bin %> ilm rule import local/copy',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { readLifecycleFile, putLifecycle } = await loadLifecycle();
    const lifecycle = await readLifecycleFile('-');
    if (lifecycle.rules.length === 0)
      throw new UsageError(
        'The input contains no lifecycle rules.',
        'To remove all rules, use `mts ilm rule remove --all --force`.',
      );
    await putLifecycle(s3, bucket, lifecycle).catch(failWith('Unable to set new lifecycle rules.'));
    this.say({ status: 'success', target }, `Lifecycle configuration imported successfully to \`${target}\`.`);
  }
}
