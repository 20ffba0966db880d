import { AdminCommand, carryOut, confirmationOf, driveArguments, showPlan } from '../../src/cli/framework/index.js';

export default class DriveOnline extends AdminCommand<typeof DriveOnline> {
  static override summary = 'Bring back a drive that was taken offline.';
  static override description =
    'Mount the disk first. The same disk gets only the writes that it missed, an empty one is rebuilt, and one of ' +
    'another deployment is refused. The command also works while an erasure set lacks its quorum.\n\n' +
    'Exit code: 0 on success, 1 on an error, or unless the node confirms that it can use the disk.';
  static override args = driveArguments;
  static override examples = [
    { description: 'Bring a drive back.', command: '<%= config.bin %> drive online local store3:/mnt/disk2' },
  ];

  async run(): Promise<void> {
    const [target = '', name = ''] = await this.givenNonEmpty();
    const change = await showPlan(this, target, { action: 'online', name });
    await carryOut(this, target, await this.confirm(change, await confirmationOf(change)));
  }
}
