import { defaultAlias, EXIT_HELP, PoolsCommand } from '../../../src/cli/framework/index.js';

export default class AdminRebalanceStatus extends PoolsCommand<typeof AdminRebalanceStatus> {
  static override summary = 'Show the progress of the latest rebalance.';
  static override description = `An mts server also lists the objects that could not be moved. ${EXIT_HELP}`;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Show the progress of a rebalance.', command: '<%= config.bin %> admin rebalance status local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const status = await this.pools(alias, 'Unable to get the rebalance status.', (client) => client.rebalanceStatus());
    const job = await this.job(alias, status.jobId);
    this.say({ ...status, job }, await (await this.loadView()).rebalanceText(status, job));
  }
}
