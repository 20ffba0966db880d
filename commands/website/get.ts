import { loadWebsite } from '../../src/cli/operations/index.js';
import { argument, asBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class WebsiteGet extends MtsCommand<typeof WebsiteGet> {
  static override summary = "Show a bucket's website configuration.";
  static override description = `Prints the JSON format that \`website set\` and the AWS CLI accept. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    {
      description: 'Save the configuration to a file.',
      command: '<%= config.bin %> website get local/site > website.json',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asBucket(this.location(target));
    const { getBucketWebsite } = await loadWebsite();
    const website = await getBucketWebsite(s3, bucket).catch(
      failWith(`Unable to get the website configuration of ${target}.`),
    );
    if (website === undefined) this.say({ status: 'not found', bucket }, 'No website configuration found.');
    else this.say({ status: 'success', bucket, website }, JSON.stringify(website, undefined, 2));
  }
}
