import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminKmsKeyCreate extends AdminCommand<typeof AdminKmsKeyCreate> {
  static override summary = 'Create a KMS key.';
  static override description = `The server must be configured with a KES server and have permission to create keys on it. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    key: argument('key name'),
  };
  static override examples = [
    {
      description: 'Create a key to encrypt a bucket with.',
      command: '<%= config.bin %> admin kms key create local photos-key',
    },
  ];

  async run(): Promise<void> {
    const [target = '', keyId = ''] = await this.given();
    const { admin } = await this.target(target);
    await admin.createKmsKey(keyId).catch(failWith('Failed to create master key'));
    this.say({ status: 'success', keyId }, `Created master key \`${keyId}\` successfully`);
  }
}
