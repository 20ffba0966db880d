import { AdminCommand, argument, defaultAlias, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminKmsKeyStatus extends AdminCommand<typeof AdminKmsKeyStatus> {
  static override summary = 'Check that the server can encrypt and decrypt with a KMS key.';
  static override description = `Without a key name, checks the server's default key. ${EXIT_HELP}`;
  static override args = {
    target: defaultAlias(),
    key: argument('key name', 'optional'),
  };
  static override examples = [
    { description: 'Check the default key.', command: '<%= config.bin %> admin kms key status local' },
  ];

  async run(): Promise<void> {
    const [target = '', keyId] = await this.given();
    const { admin } = await this.target(target);
    const status = await admin.kmsKeyStatus(keyId).catch(failWith('Failed to get status information'));
    const { 'key-id': name, 'encryption-error': encryptionError, 'decryption-error': decryptionError } = status;
    this.say(
      {
        status: 'success',
        keyId: name,
        ...(encryptionError !== undefined && { encryptionError }),
        ...(decryptionError !== undefined && { decryptionError }),
      },
      [
        `Key: ${name}`,
        `   - Encryption ${this.#mark(encryptionError)}`,
        `   - Decryption ${encryptionError === undefined ? this.#mark(decryptionError) : this.paint.size('?')}`,
      ].join('\n'),
    );
  }

  #mark(error: string | undefined): string {
    return error === undefined ? this.paint.good('✔') : `${this.paint.bad('✗')} (${error})`;
  }
}
