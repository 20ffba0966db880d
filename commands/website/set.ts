import { Args, Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadWebsite } from '../../src/cli/operations/index.js';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class WebsiteSet extends MtsCommand<typeof WebsiteSet> {
  static override summary = 'Serve a bucket as a static website.';
  static override description =
    "Replaces the existing website configuration. The site is served at the server's --website-address, and only " +
    `with the objects that anonymous users may read. MinIO does not support websites. ${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS/BUCKET'),
    file: Args.string({
      description: 'complete configuration in Amazon S3 JSON or XML format; use - for standard input',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    index: Flags.string({ description: 'index document of each directory [default: index.html]' }),
    error: Flags.string({ description: 'key of the error document, for missing and private pages' }),
    redirect: Flags.string({
      description: 'redirect all requests to [PROTOCOL://]HOST',
      exclusive: ['index', 'error'],
    }),
  };
  static override examples = [
    {
      description: 'Serve a site with an error page.',
      command: '<%= config.bin %> website set local/site --error 404.html',
    },
    {
      description: 'Redirect to another host.',
      command: '<%= config.bin %> website set local/www --redirect https://example.com',
    },
    {
      description: 'Set a configuration with routing rules.',
      command: '<%= config.bin %> website set local/site website.json',
    },
  ];

  async run(): Promise<void> {
    const [target = '', file] = await this.given();
    const { index, error, redirect } = this.flags;
    if (file !== undefined && (index ?? error ?? redirect) !== undefined)
      throw new UsageError('A configuration file cannot be combined with --index, --error or --redirect.');
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { putBucketWebsite, readWebsiteFile, websiteOfFlags } = await loadWebsite();
    const website = file === undefined ? websiteOfFlags(this.flags) : await readWebsiteFile(file);
    await putBucketWebsite(s3, bucket, website).catch(
      failWith(`Unable to set the website configuration of ${target}.`),
    );
    this.say(
      { status: 'success', bucket },
      `Set the website configuration of \`${target}\`. The site serves only objects that anonymous users may read.`,
    );
  }
}
