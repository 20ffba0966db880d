import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class EncryptInfo extends MtsCommand<typeof EncryptInfo> {
  static override summary = "Show a bucket's default encryption.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    {
      description: 'Check whether new objects are encrypted by default.',
      command: '<%= config.bin %> encrypt info local/photos',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target));
    const encryption = await s3.encryptionOf(bucket).catch(failWith('Unable to get encryption info.'));
    const { algorithm, keyId } = encryption;
    this.say(
      { op: 'info', status: 'success', url: target, ...(algorithm !== '' && { encryption }) },
      algorithm === ''
        ? 'Auto encryption is not enabled'
        : algorithm === 'aws:kms'
          ? `Auto encryption 'sse-kms' is enabled with KeyID: ${keyId ?? ''}`
          : "Auto encryption 'sse-s3' is enabled",
    );
  }
}
