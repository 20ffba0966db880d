import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import { AdminCommand, defaultAlias, EXIT, EXIT_HELP, failWith, siteAdmin } from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';

export default class AdminReplicateStatus extends AdminCommand<typeof AdminReplicateStatus> {
  static override summary = 'Compare the sites of a site replication.';
  static override description =
    'It lists the buckets, policies, users and groups that differ. mts also names the primary, the lag of each follower, ' +
    'and the command that ends a problem. It fails if a site could not be compared, if there is no primary, or if a ' +
    `site has saved changes. ${EXIT_HELP}`;
  static override args = {
    alias: defaultAlias([
      'all',
      'buckets',
      'policies',
      'users',
      'groups',
      'ilm-expiry-rules',
      'bucket',
      'policy',
      'user',
      'group',
      'ilm-expiry-rule',
    ]),
  };
  static override flags = {
    all: Flags.boolean({ description: 'compare everything (default)' }),
    buckets: Flags.boolean({ description: 'compare buckets' }),
    policies: Flags.boolean({ description: 'compare policies' }),
    users: Flags.boolean({ description: 'compare users and access keys' }),
    groups: Flags.boolean({ description: 'compare groups' }),
    'ilm-expiry-rules': Flags.boolean({ description: 'compare lifecycle expiration rules' }),
    bucket: Flags.string({ description: 'compare this bucket only' }),
    policy: Flags.string({ description: 'compare this policy only' }),
    user: Flags.string({ description: 'compare this user only' }),
    group: Flags.string({ description: 'compare this group only' }),
    'ilm-expiry-rule': Flags.string({ description: 'compare the expiration rule with this ID only' }),
  };
  static override examples = [
    { description: 'Compare everything.', command: '<%= config.bin %> admin replicate status berlin' },
    { description: 'Compare one bucket.', command: '<%= config.bin %> admin replicate status berlin --bucket photos' },
  ];

  async run(): Promise<void> {
    const [alias = ''] = await this.given();
    const admin = await siteAdmin(this, alias);
    const { SITE_SECTIONS, sitesStatusText, uncomparedSites } = await loadReplicationView();
    const [one, ...others] = SITE_SECTIONS.filter(({ entity }) => this.flags[entity] !== undefined);
    const chosen = SITE_SECTIONS.filter(({ flag }) => this.flags[flag]);
    if (one !== undefined && (others.length + chosen.length > 0 || this.flags.all))
      throw new UsageError(`--${one.entity} cannot be combined with other selections.`);
    const isAll = this.flags.all || chosen.length === 0;
    const flags = isAll ? [...SITE_SECTIONS.map(({ flag }) => flag), 'metrics'] : chosen.map(({ flag }) => flag);
    const query =
      one === undefined
        ? Object.fromEntries(flags.map((flag) => [flag, 'true']))
        : { entity: one.entity, entityvalue: this.flags[one.entity] ?? '' };
    const status = await admin.sitesStatus(query).catch(failWith('Unable to get the site replication status.'));
    this.say(status, sitesStatusText(status, query));
    const { problem, saved = [] } = status.mts?.primary ?? {};
    if (uncomparedSites(status).length + saved.length > 0 || problem !== undefined) process.exitCode = EXIT.failed;
  }
}
