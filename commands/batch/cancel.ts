import { Flags } from '@oclif/core';
import { AdminCommand, argument, batchArguments, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';

export default class BatchCancel extends AdminCommand<typeof BatchCancel> {
  static override summary = 'Cancel a batch job.';
  static override description = `Work that the job has already done is not undone. ${EXIT_HELP}`;
  static override args = {
    ...batchArguments,
    id: argument('job ID from `batch start` or `batch list`; or use --id', 'optional'),
  };
  static override flags = { id: Flags.string({ description: 'job ID, instead of the argument' }) };
  static override examples = [
    { description: 'Cancel a job.', command: '<%= config.bin %> batch cancel local expire-1f6c0a93b2d47e85' },
  ];

  async run(): Promise<void> {
    const count = this.flags.id === undefined ? 2 : 1;
    const [target = '', id = this.flags.id ?? ''] = await this.given(count, count);
    await (await this.batch(target)).cancel(id).catch(failWith('Unable to cancel the job.'));
    this.say({ status: 'success', 'job-id': id }, `Successfully canceled batch job \`${id}\``);
  }
}
