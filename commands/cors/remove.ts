import { loadCors } from '../../src/cli/operations/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class CorsRemove extends MtsCommand<typeof CorsRemove> {
  static override summary = "Remove a bucket's CORS configuration.";
  static override description = `The server-wide CORS setting then applies to the bucket. By default, it allows all origins. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    { description: 'Remove the CORS configuration.', command: '<%= config.bin %> cors remove local/site' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { putBucketCors } = await loadCors();
    await putBucketCors(s3, bucket, '').catch(failWith(`Unable to remove bucket CORS configuration for ${target}.`));
    this.say({ status: 'success' }, 'Removed bucket CORS config successfully.');
  }
}
