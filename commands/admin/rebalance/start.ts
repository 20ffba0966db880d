import { EXIT_HELP, PoolsCommand, dryRunFlag, argument } from '../../../src/cli/framework/index.js';

export default class AdminRebalanceStart extends PoolsCommand<typeof AdminRebalanceStart> {
  static override summary = 'Rebalance the pools: move objects until all have the same share of free space.';
  static override description = `Clients can keep reading and writing. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = dryRunFlag;
  static override examples = [
    { description: 'Show how much would move.', command: '<%= config.bin %> admin rebalance start --dry-run local' },
    { description: 'Start a rebalance.', command: '<%= config.bin %> admin rebalance start local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    if (this.flags['dry-run'])
      return this.sayPlan(await this.pools(alias, 'Unable to plan the rebalance.', (client) => client.planRebalance()));
    const id = await this.pools(alias, 'Unable to start the rebalance.', (client) => client.startRebalance());
    this.say({ status: 'success', url: alias, id }, `Rebalance started for ${alias}`);
  }
}
