import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  failWith,
  poolJob,
  poolsClient,
} from '../../../src/cli/framework/index.js';
import { loadPoolsView } from '../../../src/cli/views/index.js';

export default class AdminRebalanceStatus extends AdminCommand<typeof AdminRebalanceStatus> {
  static override summary = 'Show the progress of the latest rebalance.';
  static override description = `An mts server also lists the objects that could not be moved. ${EXIT_HELP}`;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Show the progress of a rebalance.', command: '<%= config.bin %> admin rebalance status local' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const client = await poolsClient(this, alias);
    const status = await client.rebalanceStatus().catch(failWith('Unable to get the rebalance status.'));
    const job = await poolJob(this, alias, status.jobId);
    this.say({ ...status, job }, await (await loadPoolsView()).rebalanceText(status, job));
  }
}
