import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../../src/shared/base/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';
import { formatSize } from '../../src/cli/views/index.js';

export default class QuotaSet extends AdminCommand<typeof QuotaSet> {
  static override summary = "Set a bucket's quota.";
  static override description =
    'Uploads that would exceed the quota are rejected. The server enforces the quota against its most recent ' +
    `measurement of the bucket's usage. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override flags = {
    size: Flags.string({ description: 'quota size, e.g. 64MiB or 1GB' }),
  };
  static override examples = [
    { description: 'Set a quota of 1 GB.', command: '<%= config.bin %> quota set local/photos --size 1GB' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { size } = this.flags;
    if (size === undefined)
      throw new UsageError('The quota size is missing.', 'Specify it with --size, e.g. --size 64MiB.');
    const quota = parseSize(size, '--size');
    const { admin, path: bucket } = await this.target(target, 'target');
    await admin.setQuota(bucket, quota).catch(failWith('Unable to set the bucket quota.'));
    this.say(
      { status: 'success', bucket, ...(quota > 0 && { quota }), type: 'hard' },
      `Successfully set bucket quota of ${formatSize(quota)} on \`${bucket}\``,
    );
  }
}
