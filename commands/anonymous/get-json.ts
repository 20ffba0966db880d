import { accessOf, getBucketPolicy } from '../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class AnonymousGetJson extends MtsCommand<typeof AnonymousGetJson> {
  static override summary = 'Show a bucket policy as JSON.';
  static override description = EXIT_HELP;
  static override args = {
    target: bucketArgument,
  };
  static override examples = [
    {
      description: 'Save the bucket policy to a file.',
      command: '<%= config.bin %> anonymous get-json local/site > site.json',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket, key } = asBucket(this.location(target));
    const anonymous = await getBucketPolicy(s3, bucket).catch(failWith(`Unable to get anonymous for \`${target}\`.`));
    const permission = accessOf(anonymous, bucket, key);
    this.document(
      this.flags.json
        ? { operation: 'get-json', status: 'success', bucket: target, permission, anonymous }
        : (anonymous ?? {}),
    );
  }
}
