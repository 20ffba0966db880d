import { AdminCommand, EXIT_HELP, Failure, jobArguments } from '../../../src/cli/framework/index.js';

export default class AdminJobsResume extends AdminCommand<typeof AdminJobsResume> {
  static override summary = 'Resume a canceled or failed background job.';
  static override description =
    'The job continues at its checkpoints; erasure sets with failed items are processed again. A job that was ' +
    'interrupted by a restart resumes by itself. MinIO servers do not support this command. Resuming another ' +
    `user's batch job also needs admin:ConfigUpdate. ${EXIT_HELP}`;
  static override args = jobArguments;
  static override examples = [
    { description: 'Resume a job.', command: '<%= config.bin %> admin jobs resume local rebalance-3f2c8b1e' },
  ];

  async run(): Promise<void> {
    const [alias = '', id = ''] = await this.given();
    const job = await (await this.jobs(alias)).resume(id).catch((error: unknown) => {
      throw new Failure('Unable to resume the job.', error);
    });
    this.say({ status: 'success', ...job }, `Resumed job \`${id}\`.`);
  }
}
