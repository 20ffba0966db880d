import { AdminCommand, argument, EXIT_HELP, failWith, poolsClient } from '../../../src/cli/framework/index.js';

export default class AdminRebalanceStop extends AdminCommand<typeof AdminRebalanceStop> {
  static override summary = 'Stop a running rebalance.';
  static override description = `Objects that were moved stay where they are. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS') };
  static override examples = [
    { description: 'Stop a rebalance.', command: '<%= config.bin %> admin rebalance stop local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const client = await poolsClient(this, alias);
    await client.stopRebalance().catch(failWith('Unable to stop the rebalance.'));
    this.say({ status: 'success', url: alias }, `Rebalance stopped for ${alias}`);
  }
}
