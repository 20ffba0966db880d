import { loadAdmin } from '../../../src/shared/client/index.js';
import { AdminCommand, EXIT_HELP, failWith, poolArguments, poolsClient } from '../../../src/cli/framework/index.js';
import { loadPoolsView } from '../../../src/cli/views/index.js';

export default class AdminDecommissionCancel extends AdminCommand<typeof AdminDecommissionCancel> {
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
    const client = await poolsClient(this, alias);
    if (pool !== undefined) {
      await client.cancelDecommission(pool).catch(failWith('Unable to cancel the decommission.'));
      return this.say({ status: 'success', pool }, `Decommission canceled for \`${pool}\`.`);
    }
    const { poolPhase } = await loadAdmin();
    const all = await client.list().catch(failWith('Unable to get the status of the pools.'));
    const pools = all.filter((one) => ['Draining', 'Failed'].includes(poolPhase(one)));
    const table = await (await loadPoolsView()).poolsTable(pools);
    this.say(pools, pools.length === 0 ? 'No pool is being decommissioned.' : `${table}\nSpecify the pool to cancel.`);
  }
}
