import {
  AdminCommand,
  argument,
  dryRunFlag,
  EXIT_HELP,
  failWith,
  poolsClient,
  sayMovePlan,
} from '../../../src/cli/framework/index.js';

export default class AdminRebalanceStart extends AdminCommand<typeof AdminRebalanceStart> {
  static override summary = 'Rebalance the pools: move objects until all have the same share of free space.';
  static override description =
    'Clients can keep reading and writing. The pools that give up objects take no new keys meanwhile. The command ' +
    `needs admin:Rebalance. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override flags = dryRunFlag;
  static override examples = [
    { description: 'Show how much would move.', command: '<%= config.bin %> admin rebalance start --dry-run local' },
    { description: 'Start a rebalance.', command: '<%= config.bin %> admin rebalance start local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const client = await poolsClient(this, alias);
    if (this.flags['dry-run'])
      return sayMovePlan(this, await client.planRebalance().catch(failWith('Unable to plan the rebalance.')));
    const id = await client.startRebalance().catch(failWith('Unable to start the rebalance.'));
    this.say({ status: 'success', url: alias, id }, `Rebalance started for ${alias}`);
  }
}
