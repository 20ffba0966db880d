import { loadTop } from '../../../src/cli/operations/index.js';
import { AdminCommand, defaultAlias, EXIT_HELP, failWith, sayRows } from '../../../src/cli/framework/index.js';
import { formatCallTime } from '../../../src/cli/views/index.js';

export default class AdminTopDrives extends AdminCommand<typeof AdminTopDrives> {
  static override summary = 'Show the top drives by time spent in calls during the last minute.';
  static override description = EXIT_HELP;
  static override args = { target: defaultAlias() };
  static override examples = [
    { description: 'Find the busiest drive.', command: '<%= config.bin %> admin top drives local' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const [{ admin }, { topDrives }] = await Promise.all([this.target(target), loadTop()]);
    await sayRows(
      this,
      topDrives(await admin.storageInfo(this.signal).catch(failWith('Unable to get the drive statistics.'))),
      {
        Drive: ({ endpoint }) => endpoint,
        State: ({ state }) => state,
        Calls: ({ calls }) => String(calls),
        Busy: ({ busyMs }) => formatCallTime(busyMs),
        Mean: ({ busyMs, calls }) => (calls === 0 ? '' : formatCallTime(busyMs / calls)),
        Waiting: ({ waiting }) => String(waiting),
      },
      'The server reports no drives.',
    );
  }
}
