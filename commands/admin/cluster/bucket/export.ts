import { Flags } from '@oclif/core';
import { saveArchive } from '../../../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith } from '../../../../src/cli/framework/index.js';

export default class AdminClusterBucketExport extends AdminCommand<typeof AdminClusterBucketExport> {
  static override summary = 'Export the bucket metadata of one or all buckets to a file.';
  static override description =
    'The file contains bucket policies, lifecycle rules, versioning, object lock and other bucket configuration, ' +
    'but no objects. MinIO also includes the secret keys of replication targets, so the file is readable only by ' +
    `its owner. An existing file with the same name is renamed, not overwritten. ${EXIT_HELP}`;
  static override aliases = ['cluster:bucket:export'];
  static override args = {
    target: argument('ALIAS[/BUCKET]'),
  };
  static override flags = {
    output: Flags.string({
      char: 'o',
      description: 'output file [default: ALIAS-bucket-metadata.zip, or ALIAS-BUCKET-metadata.zip for one bucket]',
    }),
  };
  static override examples = [
    {
      description: 'Export the metadata of all buckets.',
      command: '<%= config.bin %> admin cluster bucket export local',
    },
    {
      description: 'Import the metadata into another server.',
      command: '<%= config.bin %> admin cluster bucket import other local-bucket-metadata.zip',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { admin, alias, path: bucket } = await this.target(target);
    const file = this.flags.output ?? `${alias}-${bucket === '' ? 'bucket' : bucket.replaceAll('/', '-')}-metadata.zip`;
    const archive = await admin.exportBuckets(bucket).catch(failWith('Unable to export bucket metadata.'));
    await saveArchive(file, archive).catch(failWith(`Unable to write ${file}.`));
    this.say({ file }, `mts: Bucket metadata successfully downloaded as ${file}`);
  }
}
