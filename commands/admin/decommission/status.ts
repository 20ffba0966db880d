import {
  AdminCommand,
  defaultAlias,
  EXIT_HELP,
  failWith,
  poolArguments,
  poolJob,
  poolsClient,
} from '../../../src/cli/framework/index.js';
import { loadPoolsView } from '../../../src/cli/views/index.js';

export default class AdminDecommissionStatus extends AdminCommand<typeof AdminDecommissionStatus> {
  static override hiddenAliases = ['admin:decom:status'];
  static override summary = 'Show the pools, or the progress of the decommission of one.';
  static override description = `For one pool, an mts server also lists the objects that could not be moved. ${EXIT_HELP}`;
  static override args = { ...poolArguments('optional'), target: defaultAlias() };
  static override examples = [
    { description: 'List the pools.', command: '<%= config.bin %> admin decommission status local' },
    {
      description: 'Show the progress of a decommission.',
      command: "<%= config.bin %> admin decommission status local '/mnt/old{1...4}'",
    },
  ];

  async run(): Promise<void> {
    const [alias = '', name] = await this.given();
    const client = await poolsClient(this, alias);
    const view = await loadPoolsView();
    if (name === undefined) {
      const pools = await client.list().catch(failWith('Unable to get the status of the pools.'));
      return this.say(pools, await view.poolsTable(pools));
    }
    const pool = await client.status(name).catch(failWith('Unable to get the status of the pool.'));
    const job = await poolJob(this, alias, pool.jobId);
    this.say({ ...pool, job }, await view.poolText(pool, job));
  }
}
