import { readFile } from 'node:fs/promises';
import { AdminCommand, argument, EXIT, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';
import { hasFailedBuckets, importedBucketsText } from '../../../../src/cli/views/index.js';

export default class AdminClusterBucketImport extends AdminCommand<typeof AdminClusterBucketImport> {
  static override summary = 'Import bucket metadata from a file.';
  static override description =
    'Missing buckets are created. Configuration that is not in the file is unchanged. Replication rules are ' +
    'skipped because their targets are not defined on the destination server. First configure the KMS keys and ' +
    'notification targets that the file names. A bucket with a refused setting is skipped, unless that is its ' +
    `notification, encryption or access logging setting. ${EXIT_HELP}`;
  static override aliases = ['cluster:bucket:import'];
  static override args = {
    target: argument('ALIAS, or ALIAS/BUCKET to import one bucket from the file'),
    file: argument('file created by `admin cluster bucket export`'),
  };
  static override examples = [
    {
      description: 'Import the buckets of another server, without their objects.',
      command: '<%= config.bin %> admin cluster bucket import local other-bucket-metadata.zip',
    },
  ];

  async run(): Promise<void> {
    const [target = '', file = ''] = await this.given();
    const { admin, path: bucket } = await this.target(target, 'target');
    const archive = await readFile(file).catch(failWith('Unable to get bucket metadata.'));
    const buckets = await admin.importBuckets(archive, bucket).catch(failWith('Unable to import bucket metadata.'));
    this.say(buckets, importedBucketsText(buckets));
    if (hasFailedBuckets(buckets)) this.exit(EXIT.failed);
  }
}
