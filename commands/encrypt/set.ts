import { UsageError } from '../../src/shared/base/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

const ALGORITHMS = { 'sse-s3': 'AES256', 'sse-kms': 'aws:kms' } as const;

export default class EncryptSet extends MtsCommand<typeof EncryptSet> {
  static override summary = 'Enable default encryption (SSE-S3 or SSE-KMS) for a bucket.';
  static override description = `Clients can still request a different encryption type. Existing objects are unchanged. ${EXIT_HELP}`;
  static override usage = 'encrypt set sse-s3|sse-kms [KEYID] ALIAS/BUCKET';
  static override args = {
    type: argument('sse-s3, or sse-kms followed by a key ID'),
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    {
      description: "Use SSE-S3 with the server's default key.",
      command: '<%= config.bin %> encrypt set sse-s3 local/photos',
    },
    {
      description: 'Use SSE-KMS with a named key.',
      command: '<%= config.bin %> encrypt set sse-kms my-key local/photos',
    },
  ];

  async run(): Promise<void> {
    const [given = '', ...rest] = await this.given(2, 3);
    const type = given.toLowerCase();
    const target = rest.pop() ?? '';
    const [keyId] = rest;
    if (type !== 'sse-s3' && type !== 'sse-kms')
      throw new UsageError(
        `Invalid encryption algorithm. Unknown argument \`${given}\` passed.`,
        'Valid values: sse-s3, sse-kms.',
      );
    if ((type === 'sse-kms') !== (keyId !== undefined))
      throw new UsageError(
        type === 'sse-kms'
          ? 'sse-kms requires a key ID.'
          : "sse-s3 does not accept a key ID; it uses the server's default key.",
        'Use `encrypt set sse-kms KEYID TARGET` or `encrypt set sse-s3 TARGET`.',
      );
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    await s3
      .setEncryption(bucket, { algorithm: ALGORITHMS[type], keyId })
      .catch(failWith('Unable to enable auto encryption.'));
    this.say(
      { op: 'set', status: 'success', url: target, encryption: { algorithm: type } },
      `Auto encryption configuration has been set successfully for ${target}`,
    );
  }
}
