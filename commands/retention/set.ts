import { Flags } from '@oclif/core';
import { loadObjectLock, type DefaultRetention } from '../../src/cli/operations/index.js';
import {
  argument,
  asWholeBucket,
  bypassFlag,
  dryRunFlags,
  EXIT_HELP,
  failWith,
  forEachVersion,
  ObjectCommand,
  refuseVersionFlags,
  versionFlags,
} from '../../src/cli/framework/index.js';
import {
  bucketRetentionObject,
  bucketRetentionText,
  nameOf,
  retentionChange,
  retentionChangeText,
} from '../../src/cli/views/index.js';

export default class RetentionSet extends ObjectCommand<typeof RetentionSet> {
  static override summary = "Set object retention (object lock) or a bucket's default retention.";
  static override description =
    'In governance mode, privileged users can bypass the retention. In compliance mode, no user can delete the ' +
    'version, and the retention period can only be extended.\n' +
    'The bucket must have object lock enabled. On mts and Amazon S3, setting the first default retention on a ' +
    `versioned bucket enables object lock, which cannot be disabled. ${EXIT_HELP}`;
  static override args = {
    mode: argument('governance or compliance'),
    validity: argument('retention period in days or years, e.g. 30d or 1y'),
    target: argument('ALIAS/BUCKET/OBJECT'),
  };
  static override flags = {
    ...versionFlags,
    bypass: bypassFlag,
    default: Flags.boolean({ description: "set the bucket's default retention for new objects" }),
    ...dryRunFlags,
  };
  static override examples = [
    {
      description: 'Retain an object for 30 days in compliance mode.',
      command: '<%= config.bin %> retention set compliance 30d local/books/2026.pdf',
    },
    {
      description: 'Retain new objects for one year in governance mode.',
      command: '<%= config.bin %> retention set --default governance 1y local/books',
    },
  ];

  async run(): Promise<void> {
    const [mode = '', validity = '', target = ''] = await this.given();
    const { parseDefaultRetention, putRetention, retentionEnd } = await loadObjectLock();
    const wanted = parseDefaultRetention(mode, validity);
    if (this.flags.default) return this.#setDefault(target, wanted);
    const retention = { mode: wanted.mode, untilMs: retentionEnd(wanted, Date.now()) };
    await forEachVersion(
      this,
      this.location(target, 'target'),
      this.flags,
      'Unable to set retention on',
      async (location, version) => {
        if (this.isDryRun)
          return () => this.sayWouldChange('Setting the retention of', nameOf(location, version), version);
        await putRetention({ ...location, ...version }, retention, this.flags.bypass);
        return () =>
          this.say(
            retentionChange('set', location, version, wanted.mode),
            retentionChangeText('set', location, version),
          );
      },
    );
  }

  async #setDefault(target: string, wanted: DefaultRetention): Promise<void> {
    refuseVersionFlags(this.flags);
    const { s3, bucket } = asWholeBucket(this.location(target, 'target'));
    const { putObjectLock } = await loadObjectLock();
    if (this.isDryRun) return this.sayWouldChange('Setting the default retention of', target);
    await putObjectLock(s3, bucket, wanted).catch(failWith('Unable to apply bucket lock configuration.'));
    this.say(bucketRetentionObject('set', wanted), bucketRetentionText(wanted));
  }
}
