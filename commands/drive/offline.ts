import {
  AdminCommand,
  carryOut,
  confirmationOf,
  driveArguments,
  EXIT_HELP,
  planFlags,
  showPlan,
} from '../../src/cli/framework/index.js';

export default class DriveOffline extends AdminCommand<typeof DriveOffline> {
  static override summary = 'Take a drive out of service, to repair or replace its disk.';
  static override description =
    'All nodes stop using the drive at once, even if it hangs, and close its files so that it can be unmounted. It ' +
    'keeps its data, and stays offline through restarts until `mts drive online`. The command refuses if the ' +
    `erasure set cannot spare the drive. MinIO cannot do this.\n\n${EXIT_HELP}`;
  static override args = driveArguments;
  static override flags = planFlags;
  static override examples = [
    { description: 'Take a drive offline.', command: '<%= config.bin %> drive offline local store3:/mnt/disk2' },
    {
      description: 'Check whether the cluster can spare it.',
      command: '<%= config.bin %> drive offline --dry-run local store3:/mnt/disk2',
    },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.givenNonEmpty();
    const change = await showPlan(this, target, { action: 'offline', name });
    if (!this.flags['dry-run']) await carryOut(this, target, await this.confirm(change, await confirmationOf(change)));
  }
}
