import { AdminCommand, argument, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';

export default class QuotaClear extends AdminCommand<typeof QuotaClear> {
  static override summary = "Remove a bucket's quota.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    { description: 'Remove the quota.', command: '<%= config.bin %> quota clear local/photos' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { admin, path: bucket } = await this.target(target, 'target');
    await admin.setQuota(bucket, 0).catch(failWith('Unable to clear the bucket quota.'));
    this.say({ status: 'success', bucket }, `Successfully cleared bucket quota configured on \`${bucket}\``);
  }
}
