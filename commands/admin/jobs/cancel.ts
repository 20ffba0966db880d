import { AdminCommand, EXIT_HELP, Failure, jobArguments } from '../../../src/cli/framework/index.js';
import { loadJobsView } from '../../../src/cli/views/index.js';

export default class AdminJobsCancel extends AdminCommand<typeof AdminJobsCancel> {
  static override summary = 'Cancel a background job.';
  static override description =
    'Finished work is not undone, and `admin jobs resume` continues the job. The scanner and drive rebuilds cannot ' +
    `be canceled. ${EXIT_HELP}`;
  static override args = jobArguments;
  static override examples = [
    { description: 'Cancel a job.', command: '<%= config.bin %> admin jobs cancel local rebalance-3f2c8b1e' },
  ];

  async run(): Promise<void> {
    const [alias = '', id = ''] = await this.given();
    const job = await (await this.jobs(alias)).cancel(id).catch((error: unknown) => {
      throw new Failure('Unable to cancel the job.', error);
    });
    this.say({ status: 'success', ...job }, (await loadJobsView()).canceledText(job));
  }
}
