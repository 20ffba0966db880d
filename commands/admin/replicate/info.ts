import { AdminCommand, defaultAlias, EXIT_HELP, failWith, siteAdmin } from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';

export default class AdminReplicateInfo extends AdminCommand<typeof AdminReplicateInfo> {
  static override summary = 'List the sites of a site replication.';
  static override description = EXIT_HELP;
  static override args = { alias: defaultAlias() };
  static override examples = [
    { description: 'List the sites.', command: '<%= config.bin %> admin replicate info berlin' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const admin = await siteAdmin(this, alias);
    const { NOT_ENABLED, sitesTable } = await loadReplicationView();
    const info = await admin.sites().catch(failWith('Unable to get site replication info.'));
    this.say(info, info.enabled ? `SiteReplication enabled for:\n${await sitesTable(info.sites ?? [])}` : NOT_ENABLED);
  }
}
