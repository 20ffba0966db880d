import { Flags } from '@oclif/core';
import { UsageError } from '../../../src/shared/base/index.js';
import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  sayTierResult,
  tierArguments,
  tierKeyFlags,
  tierKeys,
  tierName,
} from '../../../src/cli/framework/index.js';

export default class IlmTierAdd extends AdminCommand<typeof IlmTierAdd> {
  static override summary = 'Add a remote tier for lifecycle transitions.';
  static override description =
    'The server tests the tier by writing, reading and deleting an object. The name is converted to uppercase. ' +
    `Azure and Google Cloud tiers and AWS roles are not supported. ${EXIT_HELP}`;
  static override args = { type: argument('s3 or minio'), ...tierArguments };
  static override flags = {
    endpoint: Flags.string({ description: 'URL of the remote server [default for s3: https://s3.amazonaws.com]' }),
    ...tierKeyFlags,
    bucket: Flags.string({ description: 'remote bucket' }),
    prefix: Flags.string({ description: 'prefix in the remote bucket, used only by this tier' }),
    region: Flags.string({ description: 'region of the remote bucket' }),
    'storage-class': Flags.string({ description: 'storage class of the remote objects (type s3 only)' }),
    force: Flags.boolean({ description: 'accept a remote prefix that already contains objects' }),
  };
  static override examples = [
    {
      description: 'Add a bucket of another mts or MinIO server as the tier WARM.',
      command:
        '<%= config.bin %> ilm tier add minio local WARM --endpoint https://warm.example.com --bucket archive ' +
        '--prefix site1/ --access-key tiering --secret-key-file secret.txt',
    },
  ];

  async run(): Promise<void> {
    const [type = '', target = '', typed = ''] = await this.given();
    const name = tierName(typed).toUpperCase();
    const { bucket, prefix, region, 'storage-class': storageClass, force } = this.flags;
    const { endpoint = type === 's3' ? 'https://s3.amazonaws.com' : '' } = this.flags;
    if (type !== 's3' && type !== 'minio')
      throw new UsageError(
        `Tiers of type \`${type}\` are not supported: mts reaches tiers only through the S3 API.`,
        'Use the type s3 or minio.',
      );
    if (!bucket || !endpoint) throw new UsageError(`--${bucket ? 'endpoint' : 'bucket'} is required.`);
    if (storageClass !== undefined && type !== 's3') throw new UsageError('--storage-class requires the type s3.');
    const [AccessKey, SecretKey] = await tierKeys(this.flags);
    const settings = { Endpoint: endpoint, AccessKey, SecretKey, Bucket: bucket, Prefix: prefix, Region: region };
    const section = type === 's3' ? { S3: { ...settings, StorageClass: storageClass } } : { MinIO: settings };
    const tiers = await this.tiers(target);
    await tiers
      .add({ Version: 'v1', Type: type, Name: name, ...section }, force)
      .catch(failWith('Unable to configure remote tier target.'));
    sayTierResult(this, name, `Added remote tier ${name} of type ${type}`, {
      tierType: type,
      tierEndpoint: endpoint,
      bucket,
      prefix,
      region,
      ...(type === 's3' && { tierParams: { storageClass: storageClass ?? '' } }),
    });
  }
}
