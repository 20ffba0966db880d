import { AdminCommand, batchArguments, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';

export default class BatchDescribe extends AdminCommand<typeof BatchDescribe> {
  static override summary = 'Print the definition of a batch job.';
  static override description = `Secrets are redacted. ${EXIT_HELP}`;
  static override args = batchArguments;
  static override examples = [
    {
      description: 'Print the YAML of a job.',
      command: '<%= config.bin %> batch describe local expire-1f6c0a93b2d47e85',
    },
  ];

  async run(): Promise<void> {
    const [target = '', id = ''] = await this.given();
    const definition = await (
      await this.batch(target)
    )
      .describe(id)
      .catch(failWith('Unable to fetch the job definition.'));
    this.say({ status: 'success', id, definition }, definition.trimEnd());
  }
}
