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

export default class AdminReplicateResyncStart extends AdminCommand<typeof AdminReplicateResyncStart> {
  static override summary = 'Replicate all objects of a site to another site again.';
  static override description = `Use it after the other site has lost data. ${EXIT_HELP}`;
  static override args = siteResyncArguments;
  static override examples = [
    {
      description: 'Start a resync from berlin to paris.',
      command: '<%= config.bin %> admin replicate resync start berlin paris',
    },
  ];

  async run(): Promise<void> {
    const [source = '', target = ''] = await this.given();
    const admin = await siteAdmin(this, source);
    const peer = await peerSite(this, admin, target);
    const { siteResyncText } = await loadReplicationView();
    const result = await admin.resyncSite('start', peer).catch(failWith('Unable to start the site resync.'));
    this.say(result, siteResyncText('started', result));
    if (result.errorDetail) process.exitCode = EXIT.failed;
  }
}
