import { sanitize } from '../../../src/shared/base/index.js';
import {
  AdminCommand,
  argument,
  defaultAlias,
  EXIT_HELP,
  Failure,
  failWith,
} from '../../../src/cli/framework/index.js';
import { formatSize, renderTable } from '../../../src/cli/views/index.js';

export default class IlmTierInfo extends AdminCommand<typeof IlmTierInfo> {
  static override summary = 'Show how much data each tier holds.';
  static override description = `The usage is that of the last scan cycle. STANDARD is the data on the drives. ${EXIT_HELP}`;
  static override args = { target: defaultAlias(), name: argument('tier name; omit for all tiers', 'optional') };
  static override examples = [
    { description: 'Show the usage of all tiers.', command: '<%= config.bin %> ilm tier info local' },
    { description: 'Show the usage of one tier.', command: '<%= config.bin %> ilm tier info local WARM' },
  ];

  async run(): Promise<void> {
    const [target = '', name] = await this.given();
    const calls = await this.tiers(target);
    const failure = 'Unable to get the tier statistics.';
    const stats = await calls.stats().catch(failWith(failure));
    const tiers = stats
      .filter(({ Name }) => name === undefined || Name === name)
      .map(({ Name, Type, ...rest }) => ({ Name, API: Type, Type: Type === 'internal' ? 'hot' : 'warm', ...rest }));
    // MinIO has no statistics for a new tier until its next scan, so check the list before calling the tier unknown.
    if (name !== undefined && tiers.length === 0 && !(await calls.list()).some(({ Name }) => Name === name))
      throw new Failure(failure, new Error(`The tier ${name} does not exist.`));
    const rows = tiers.map(({ Name, API, Type, Stats, DailyStats }) => [
      sanitize(Name),
      sanitize(API),
      Type,
      formatSize(Stats.totalSize),
      String(Stats.numObjects),
      String(Stats.numVersions),
      API === 'internal' ? '-' : formatSize(DailyStats.Bins.reduce((sum, { totalSize }) => sum + totalSize, 0)),
    ]);
    const head = ['Tier Name', 'API', 'Type', 'Usage', 'Objects', 'Versions', 'Last 24 h'];
    this.say({ status: 'success', tiers }, rows.length === 0 ? 'No tier statistics' : await renderTable(head, rows));
  }
}
