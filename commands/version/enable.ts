import { Flags } from '@oclif/core';
import { argument, asWholeBucket, EXIT_HELP, failWith, MtsCommand } from '../../src/cli/framework/index.js';
import { versioningObject } from '../../src/cli/views/index.js';

export default class VersionEnable extends MtsCommand<typeof VersionEnable> {
  static override summary = 'Enable bucket versioning.';
  static override description =
    'From now on, overwritten and deleted objects are kept as noncurrent versions. The flags replace all earlier ' +
    `exclusions. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS/BUCKET') };
  static override flags = {
    'excluded-prefixes': Flags.string({
      description: 'prefixes to exclude from versioning, e.g. "app/*/_temporary/,logs/"',
    }),
    'exclude-folders': Flags.boolean({ description: 'exclude keys that end with a slash from versioning' }),
  };
  static override examples = [
    { description: 'Enable versioning.', command: '<%= config.bin %> version enable local/photos' },
    {
      description: 'Enable versioning except for temporary files.',
      command: '<%= config.bin %> version enable --excluded-prefixes "*/_temporary/" local/lake',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const excludedPrefixes = (this.flags['excluded-prefixes'] ?? '').split(',').filter((prefix) => prefix !== '');
    const excludesFolders = this.flags['exclude-folders'];
    await s3
      .setVersioning(bucket, 'Enabled', { excludedPrefixes, excludesFolders })
      .catch(failWith('Unable to enable versioning.'));
    this.say(versioningObject('enable', target), `${target} versioning is enabled`);
  }
}
