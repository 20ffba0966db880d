import { loadPolicyFile, putBucketPolicy } from '../../src/cli/operations/index.js';
import { argument, asBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';

export default class AnonymousSetJson extends MtsCommand<typeof AnonymousSetJson> {
  static override summary = 'Set a bucket policy from a JSON file, replacing the existing policy.';
  static override description = EXIT_HELP;
  static override args = {
    file: argument('path to the JSON policy document'),
    target: argument('ALIAS/BUCKET'),
  };
  static override examples = [
    {
      description: 'Set the bucket policy from a file.',
      command: '<%= config.bin %> anonymous set-json site.json local/site',
    },
  ];

  async run(): Promise<void> {
    const [file = '', target = ''] = await this.given();
    const { s3, bucket } = asBucket(this.location(target, 'target'));
    const { readPolicyFile } = await loadPolicyFile();
    await putBucketPolicy(s3, bucket, await readPolicyFile(file)).catch(
      failWith(`Unable to set anonymous for \`${target}\`.`),
    );
    this.say(
      { operation: 'set-json', status: 'success', bucket: target, permission: file },
      `Access permission for \`${target}\` is set from \`${file}\``,
    );
  }
}
