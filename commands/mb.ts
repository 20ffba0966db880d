// Node.js loads `fs.promises` only when that property is first read. Importing `node:fs/promises` instead would slow
// the start-up of `mts ls`, which is in the same bundle.
import fs from 'node:fs';
import { Flags } from '@oclif/core';
import { isS3Error } from '../src/shared/client/index.js';
import type { RemoteLocation } from '../src/cli/operations/index.js';
import { EXIT_HELP, MtsCommand, targetArguments } from '../src/cli/framework/index.js';
import { UsageError } from '../src/shared/base/index.js';

export default class Mb extends MtsCommand<typeof Mb> {
  static override summary = 'Create buckets or local directories.';
  static override description = `BUCKET/PREFIX creates the bucket if needed, and an empty object PREFIX/. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    'ignore-existing': Flags.boolean({ char: 'p', description: 'succeed if the bucket already exists' }),
    'with-lock': Flags.boolean({ char: 'l', description: 'enable object lock (and versioning)' }),
    'with-versioning': Flags.boolean({ description: 'enable versioning' }),
    region: Flags.string({ description: 'region of the bucket', default: '' }),
  };
  static override examples = [
    { description: 'Create a bucket.', command: '<%= config.bin %> mb local/photos' },
    {
      description: 'Create a versioned bucket if it does not exist.',
      command: '<%= config.bin %> mb -p --with-versioning local/photos',
    },
  ];

  async run(): Promise<void> {
    const locations = (await this.given()).map((target) => this.location(target, 'target'));
    for (const location of locations) {
      const target = location.text;
      try {
        if (location.kind === 'remote') await this.#makeBucket(location);
        else await fs.promises.mkdir(target, { recursive: true });
        this.say(
          { status: 'success', bucket: target, region: this.flags.region },
          `Bucket created successfully \`${target}\`.`,
        );
      } catch (error) {
        this.itemFailed(`Unable to make bucket \`${target}\`.`, error);
      }
    }
  }

  async #makeBucket({ s3, bucket, key }: RemoteLocation): Promise<void> {
    if (bucket === '') throw new UsageError('Bucket name cannot be empty.');
    if (bucket.length < 3) throw new UsageError('Bucket name cannot be shorter than 3 characters');
    if (bucket.length > 63) throw new UsageError('Bucket name cannot be longer than 63 characters');
    const {
      region,
      'with-lock': withLock,
      'with-versioning': withVersioning,
      'ignore-existing': mayExist,
    } = this.flags;
    try {
      await s3.createBucket(bucket, { region, withLock });
    } catch (error) {
      const exists = isS3Error(error, 'BucketAlreadyOwnedByYou', 'BucketAlreadyExists');
      // Creating a prefix in an existing bucket does not require permission to create buckets.
      if (key === '' ? !(exists && mayExist) : !(exists || isS3Error(error, 'AccessDenied'))) throw error;
    }
    if (withVersioning) await s3.setVersioning(bucket, 'Enabled');
    if (key !== '') await s3.put(bucket, key.endsWith('/') ? key : `${key}/`, new Uint8Array(0));
  }
}
