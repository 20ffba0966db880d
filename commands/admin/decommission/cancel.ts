import { loadAdmin } from '../../../src/shared/client/index.js';
import { EXIT_HELP, PoolsCommand, poolArguments } from '../../../src/cli/framework/index.js';

export default class AdminDecommissionCancel extends PoolsCommand<typeof AdminDecommissionCancel> {
  static override hiddenAliases = ['admin:decom:cancel'];
  static override summary = 'Cancel the decommission of a pool.';
  static override description =
    'Objects that were moved stay where they are. On mts, the pool takes new objects again. Without a pool, the ' +
    `command lists the decommissions that can be canceled. ${EXIT_HELP}`;
  static override args = poolArguments('optional');
  static override examples = [
    {
      description: 'Cancel a decommission.',
      command: "<%= config.bin %> admin decommission cancel local '/mnt/old{1...4}'",
    },
  ];

  async run(): Promise<void> {
    const [alias = '', pool] = await this.given();
    if (pool !== undefined) {
      await this.pools(alias, 'Unable to cancel the decommission.', (client) => client.cancelDecommission(pool));
      return this.say({ status: 'success', pool }, `Decommission canceled for \`${pool}\`.`);
    }
    const { poolPhase } = await loadAdmin();
    const all = await this.pools(alias, 'Unable to get the status of the pools.', (client) => client.list());
    const pools = all.filter((one) => ['Draining', 'Failed'].includes(poolPhase(one)));
    const table = await (await this.loadView()).poolsTable(pools);
    this.say(pools, pools.length === 0 ? 'No pool is being decommissioned.' : `${table}\nSpecify the pool to cancel.`);
  }
}
