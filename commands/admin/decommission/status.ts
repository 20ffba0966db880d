import { defaultAlias, EXIT_HELP, PoolsCommand, poolArguments } from '../../../src/cli/framework/index.js';

export default class AdminDecommissionStatus extends PoolsCommand<typeof AdminDecommissionStatus> {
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
    const view = await this.loadView();
    if (name === undefined) {
      const pools = await this.pools(alias, 'Unable to get the status of the pools.', (client) => client.list());
      return this.say(pools, await view.poolsTable(pools));
    }
    const pool = await this.pools(alias, 'Unable to get the status of the pool.', (client) => client.status(name));
    const job = await this.job(alias, pool.jobId);
    this.say({ ...pool, job }, await view.poolText(pool, job));
  }
}
