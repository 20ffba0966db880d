import { accessRules, getBucketPolicy } from '../../src/cli/operations/index.js';
import { asBucket, bucketArgument, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';
import { ACCESS_RULES } from '../../src/cli/views/index.js';

export default class AnonymousList extends MtsCommand<typeof AnonymousList> {
  static override summary = 'List the anonymous access rules of a bucket by prefix.';
  static override description = EXIT_HELP;
  static override args = {
    target: bucketArgument,
  };
  static override examples = [
    {
      description: 'List the prefixes that allow anonymous access.',
      command: '<%= config.bin %> anonymous list local/site',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket, key } = asBucket(this.location(target));
    const policy = await getBucketPolicy(s3, bucket).catch(failWith(`Unable to list policies of \`${target}\`.`));
    for (const { resource, access } of accessRules(policy, bucket, key))
      this.say({ resource, allow: ACCESS_RULES[access] }, `${resource} => ${ACCESS_RULES[access]}`);
    this.sayIfEmpty('No anonymous access rules.');
  }
}
