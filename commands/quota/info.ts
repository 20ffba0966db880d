import { AdminCommand, argument, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';
import { formatSize } from '../../src/cli/views/index.js';

export default class QuotaInfo extends AdminCommand<typeof QuotaInfo> {
  static override summary = "Show a bucket's quota.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [{ description: 'Show the quota.', command: '<%= config.bin %> quota info local/photos' }];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { admin, path: bucket } = await this.target(target);
    const found = await admin.quota(bucket).catch(failWith('Unable to get the bucket quota.'));
    const quota = found.size || found.quota;
    if (quota === 0) {
      this.say({ status: 'success', bucket }, `Bucket \`${bucket}\` has no quota`);
      return;
    }
    const type = found.quotatype || 'hard';
    this.say(
      { status: 'success', bucket, quota, type },
      `Bucket \`${bucket}\` has ${type} quota of ${formatSize(quota)}`,
    );
  }
}
