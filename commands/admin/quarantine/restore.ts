import { Flags } from '@oclif/core';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../src/cli/framework/index.js';
import { UsageError } from '../../../src/shared/base/index.js';

export default class AdminQuarantineRestore extends AdminCommand<typeof AdminQuarantineRestore> {
  static override summary = 'Restore object versions from the quarantine.';
  static override description =
    'Restore a dangling version after the drives that hold its missing data are back online. A version that site ' +
    `replication has dropped returns on all sites, with its bucket, and replaces no other. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    id: argument('one or more IDs from `admin quarantine list`', 'optional list'),
  };
  static override flags = {
    'from-sites': Flags.boolean({
      description: 'restore all versions that a join or a restore of this site has dropped',
    }),
  };
  static override examples = [
    { description: 'Restore a version.', command: '<%= config.bin %> admin quarantine restore local 3f2c8b1e' },
  ];

  async run(): Promise<void> {
    const [text = '', ...named] = await this.given();
    const isAll = this.flags['from-sites'];
    if (isAll === named.length > 0) throw new UsageError('Specify the IDs to restore, or --from-sites.');
    const { admin, alias, path } = await this.target(text);
    if (isAll && path !== '')
      throw new UsageError(
        '--from-sites restores the versions of all buckets.',
        `Specify only \`${alias}\`, or the IDs to restore.`,
      );
    const items = isAll ? await admin.listQuarantine().catch(failWith('Unable to list the quarantine.')) : [];
    const ids = [...named, ...items.map(({ id }) => id).filter((id) => id.startsWith('site-'))];
    if (ids.length === 0) this.say({ status: 'success' }, 'The quarantine has no versions from site replication.');
    for (const id of ids) {
      try {
        await admin.restoreQuarantined(id);
        this.say({ status: 'success', id }, `Restored \`${id}\`.`);
      } catch (error) {
        this.itemFailed(`Unable to restore \`${id}\`.`, error);
      }
    }
  }
}
