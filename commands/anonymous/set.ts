import { UsageError } from '../../src/shared/base/index.js';
import type { S3 } from '../../src/shared/client/index.js';
import {
  accessOf,
  getBucketPolicy,
  putBucketPolicy,
  SETTABLE_ACCESS,
  withAccess,
  type Access,
  type SettableAccess,
} from '../../src/cli/operations/index.js';
import { argument, asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class AnonymousSet extends MtsCommand<typeof AnonymousSet> {
  static override summary = 'Set anonymous (public) access for a bucket or prefix.';
  static override description =
    'download allows listing and reading, upload allows writing and deleting, public allows both, and private ' +
    `allows neither. Other statements in the bucket policy are unchanged. ${EXIT_HELP}`;
  static override args = {
    access: argument('private, download, upload or public'),
    target: bucketArgument,
  };
  static override examples = [
    {
      description: 'Allow anonymous downloads under a prefix.',
      command: '<%= config.bin %> anonymous set download local/site/public/',
    },
    {
      description: 'Remove anonymous access from the prefix.',
      command: '<%= config.bin %> anonymous set private local/site/public/',
    },
  ];

  async run(): Promise<void> {
    const [wanted = '', target = ''] = await this.given();
    const access = SETTABLE_ACCESS.find((one) => one === (wanted === 'none' ? 'private' : wanted));
    if (access === undefined)
      throw new UsageError(`\`${wanted}\` is not a valid permission.`, `Valid values: ${SETTABLE_ACCESS.join(', ')}.`);
    const { s3, bucket, key } = asBucket(this.location(target, 'target'));
    const permission = await this.#set(s3, bucket, key, access).catch(
      failWith(`Unable to set anonymous \`${access}\` for \`${target}\`.`),
    );
    this.say(
      { operation: 'set', status: 'success', bucket: target, permission },
      `Access permission for \`${target}\` is set to \`${permission}\``,
    );
  }

  /** Returns the resulting anonymous access, which other statements may make broader than requested. */
  async #set(s3: S3, bucket: string, prefix: string, access: SettableAccess): Promise<Access> {
    const policy = withAccess(await getBucketPolicy(s3, bucket), bucket, prefix, access);
    await putBucketPolicy(s3, bucket, policy === undefined ? '' : JSON.stringify(policy));
    return accessOf(policy, bucket, prefix);
  }
}
