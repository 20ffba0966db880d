import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';
import { versioningObject } from '../../src/cli/views/index.js';

export default class VersionSuspend extends MtsCommand<typeof VersionSuspend> {
  static override summary = 'Suspend bucket versioning.';
  static override description = `Existing versions are kept. Versioning cannot be suspended on a bucket with object lock. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS/BUCKET') };
  static override examples = [
    { description: 'Suspend versioning.', command: '<%= config.bin %> version suspend local/photos' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    await s3.setVersioning(bucket, 'Suspended').catch(failWith('Unable to suspend versioning.'));
    this.say(versioningObject('suspend', target), `${target} versioning is suspended`);
  }
}
