import { argument, asBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';
import { versioningObject, versioningText } from '../../src/cli/views/index.js';

export default class VersionInfo extends MtsCommand<typeof VersionInfo> {
  static override summary = "Show a bucket's versioning status.";
  static override description = EXIT_HELP;
  static override args = { target: argument('ALIAS/BUCKET') };
  static override examples = [
    { description: 'Check whether versioning is enabled.', command: '<%= config.bin %> version info local/photos' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asBucket(this.location(target));
    const state = await s3.versioningState(bucket).catch(failWith('Unable to get versioning info.'));
    this.say(versioningObject('info', target, state), versioningText(target, state));
  }
}
