import { accessOf, getBucketPolicy } from '../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class AnonymousGet extends MtsCommand<typeof AnonymousGet> {
  static override summary = 'Show the anonymous access permission of a bucket or prefix.';
  static override description =
    'The permission is private, download, upload, public or custom. For a custom policy, see `anonymous ' +
    `get-json\`. ${EXIT_HELP}`;
  static override args = {
    target: bucketArgument,
  };
  static override examples = [
    { description: 'Check whether a bucket is public.', command: '<%= config.bin %> anonymous get local/site' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket, key } = asBucket(this.location(target));
    const anonymous = await getBucketPolicy(s3, bucket).catch(failWith(`Unable to get anonymous for \`${target}\`.`));
    const permission = accessOf(anonymous, bucket, key);
    this.say(
      { operation: 'get', status: 'success', bucket: target, permission, anonymous },
      `Access permission for \`${target}\` is \`${permission}\``,
    );
  }
}
