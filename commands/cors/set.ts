import { loadCors } from '../../src/cli/operations/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class CorsSet extends MtsCommand<typeof CorsSet> {
  static override summary = "Set a bucket's CORS configuration.";
  static override description = `Replaces the existing CORS rules. MinIO does not support per-bucket CORS. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
    file: argument('CORS configuration in Amazon S3 XML format; use - for standard input'),
  };
  static override examples = [
    {
      description: 'Set the CORS configuration from a file.',
      command: '<%= config.bin %> cors set local/site cors.xml',
    },
  ];

  async run(): Promise<void> {
    const [target = '', file = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { putBucketCors, readCorsFile } = await loadCors();
    await putBucketCors(s3, bucket, await readCorsFile(file)).catch(
      failWith(`Unable to set bucket CORS configuration for ${target}.`),
    );
    this.say({ status: 'success' }, 'Set bucket CORS config successfully.');
  }
}
