import { AdminCommand, defaultAlias, EXIT_HELP, Failure } from '../../../src/cli/framework/index.js';
import { loadJobsView } from '../../../src/cli/views/index.js';

export default class AdminJobsList extends AdminCommand<typeof AdminJobsList> {
  static override summary = 'List background jobs with their progress.';
  static override description =
    'Lists the scanner, drive rebuilds, and running and recent jobs such as decommission, rebalance and batch jobs. ' +
    'On a MinIO server it lists drive healing, decommission, rebalance and batch jobs. An mts server runs up to ' +
    `100 jobs, and remembers the last 100. ${EXIT_HELP}`;
  static override aliases = ['admin:jobs:ls'];
  static override args = { target: defaultAlias() };
  static override examples = [{ description: 'List all jobs.', command: '<%= config.bin %> admin jobs list local' }];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const jobs = await (await this.jobs(alias)).list(this.signal).catch((error: unknown) => {
      throw new Failure('Unable to list the jobs.', error);
    });
    if (this.flags.json) for (const job of jobs) this.say({ status: 'success', ...job }, undefined);
    else this.print(await (await loadJobsView()).jobsTable(jobs));
  }
}
