import {
  AdminCommand,
  EXIT_HELP,
  failWith,
  peerSite,
  siteAdmin,
  siteResyncArguments,
} from '../../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../../src/cli/views/index.js';

export default class AdminReplicateResyncStatus extends AdminCommand<typeof AdminReplicateResyncStatus> {
  static override summary = 'Show the progress of a site replication resync.';
  static override description = EXIT_HELP;
  static override args = siteResyncArguments;
  static override examples = [
    {
      description: 'Show the resync from berlin to paris.',
      command: '<%= config.bin %> admin replicate resync status berlin paris',
    },
  ];

  async run(): Promise<void> {
    const [source = '', target = ''] = await this.given();
    const admin = await siteAdmin(this, source);
    const peer = await peerSite(this, admin, target);
    const { siteResyncProgressText } = await loadReplicationView();
    const siteResync = await admin.siteResync(peer).catch(failWith('Unable to get the site resync status.'));
    this.say({ status: 'success', aggregated: { siteResync } }, siteResyncProgressText(siteResync));
  }
}
