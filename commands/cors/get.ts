import { loadCors } from '../../src/cli/operations/index.js';
import { argument, asBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class CorsGet extends MtsCommand<typeof CorsGet> {
  static override summary = "Show a bucket's CORS configuration.";
  static override description = EXIT_HELP;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    {
      description: 'Save the CORS configuration to a file.',
      command: '<%= config.bin %> cors get local/site > cors.xml',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asBucket(this.location(target));
    const { corsObject, getBucketCors } = await loadCors();
    const document = await getBucketCors(s3, bucket).catch(
      failWith(`Unable to get bucket CORS configuration for ${target}.`),
    );
    if (document === undefined) this.say({ status: 'not found' }, 'No bucket CORS configuration found.');
    else this.say({ status: 'success', cors: corsObject(document) }, document);
  }
}
