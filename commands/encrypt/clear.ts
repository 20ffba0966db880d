import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class EncryptClear extends MtsCommand<typeof EncryptClear> {
  static override summary = 'Disable default encryption for a bucket.';
  static override description = `Existing objects remain encrypted. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    { description: 'Disable default encryption.', command: '<%= config.bin %> encrypt clear local/photos' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    await s3.setEncryption(bucket, undefined).catch(failWith('Unable to clear auto encryption configuration.'));
    this.say(
      { op: 'clear', status: 'success', url: target },
      `Auto encryption configuration has been cleared successfully for ${target}`,
    );
  }
}
