import { loadWebsite } from '../../src/cli/operations/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class WebsiteRemove extends MtsCommand<typeof WebsiteRemove> {
  static override summary = "Remove a bucket's website configuration.";
  static override description = `The objects and their anonymous access through the S3 API remain. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    { description: 'Stop serving a site.', command: '<%= config.bin %> website remove local/site' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { deleteBucketWebsite } = await loadWebsite();
    await deleteBucketWebsite(s3, bucket).catch(failWith(`Unable to remove the website configuration of ${target}.`));
    this.say({ status: 'success', bucket }, `Removed the website configuration of \`${target}\`.`);
  }
}
