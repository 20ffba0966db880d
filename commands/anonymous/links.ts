import { Flags } from '@oclif/core';
import { accessRules, getBucketPolicy, list } from '../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class AnonymousLinks extends MtsCommand<typeof AnonymousLinks> {
  static override summary = 'List the URLs of objects that allow anonymous downloads.';
  static override description = EXIT_HELP;
  static override args = {
    target: bucketArgument,
  };
  static override flags = { recursive: Flags.boolean({ char: 'r', description: 'list recursively' }) };
  static override examples = [
    {
      description: 'List all publicly readable objects.',
      command: '<%= config.bin %> anonymous links --recursive local/site',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const location = asBucket(this.location(target));
    const { s3, bucket, key } = location;
    const policy = await getBucketPolicy(s3, bucket).catch(failWith(`Unable to list policies of \`${target}\`.`));
    const readable = accessRules(policy, bucket, key).filter(
      ({ access }) => access === 'download' || access === 'public',
    );
    for (const { resource } of readable) {
      const prefix = resource.slice(bucket.length + 1).replace(/\*$/, '');
      const options = { isRecursive: this.flags.recursive, signal: this.signal };
      for await (const { key: found } of list({ ...location, key: prefix }, options)) {
        const url = encodeURI(s3.plainUrl(bucket, found));
        this.say({ status: 'success', url }, url);
        await this.outputReady();
      }
    }
    this.sayIfEmpty('No public objects.');
  }
}
