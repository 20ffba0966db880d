import {
  AdminCommand,
  EXIT,
  EXIT_HELP,
  failWith,
  peerSite,
  siteAdmin,
  siteResyncArguments,
} from '../../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../../src/cli/views/index.js';

export default class AdminReplicateResyncCancel extends AdminCommand<typeof AdminReplicateResyncCancel> {
  static override summary = 'Cancel a site replication resync.';
  static override description = EXIT_HELP;
  static override args = siteResyncArguments;
  static override examples = [
    {
      description: 'Cancel a resync from berlin to paris.',
      command: '<%= config.bin %> admin replicate resync cancel berlin paris',
    },
  ];

  async run(): Promise<void> {
    const [source = '', target = ''] = await this.given();
    const admin = await siteAdmin(this, source);
    const peer = await peerSite(this, admin, target);
    const { siteResyncText } = await loadReplicationView();
    const result = await admin.resyncSite('cancel', peer).catch(failWith('Unable to cancel the site resync.'));
    this.say(result, siteResyncText('canceled', result));
    if (result.errorDetail) process.exitCode = EXIT.failed;
  }
}
