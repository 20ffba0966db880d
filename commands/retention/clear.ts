import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadObjectLock } from '../../src/cli/operations/index.js';
import {
  asWholeBucket,
  dryRunFlags,
  EXIT_HELP,
  failWith,
  forEachVersion,
  objectArgument,
  ObjectCommand,
  refuseVersionFlags,
  versionFlags,
} from '../../src/cli/framework/index.js';
import { bucketRetentionObject, nameOf, retentionChange, retentionChangeText } from '../../src/cli/views/index.js';

export default class RetentionClear extends ObjectCommand<typeof RetentionClear> {
  static override summary = "Clear object retention or a bucket's default retention.";
  static override description =
    'Clearing governance-mode retention requires permission to bypass it. Compliance-mode retention cannot be ' +
    `cleared before it expires. ${EXIT_HELP}`;
  static override args = { target: objectArgument };
  static override flags = {
    ...versionFlags,
    default: Flags.boolean({
      description: "clear the bucket's default retention; existing objects keep their retention",
    }),
    ...dryRunFlags,
  };
  static override examples = [
    {
      description: 'Clear the retention of an object.',
      command: '<%= config.bin %> retention clear local/books/2026.pdf',
    },
    {
      description: 'Clear the default retention of a bucket.',
      command: '<%= config.bin %> retention clear --default local/books',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    if (this.flags.default) return this.#clearDefault(target);
    const { putRetention } = await loadObjectLock();
    await forEachVersion(
      this,
      this.location(target, 'target'),
      this.flags,
      'Unable to clear retention on',
      async (location, version) => {
        if (this.isDryRun)
          return () => this.sayWouldChange('Clearing the retention of', nameOf(location, version), version);
        await putRetention({ ...location, ...version }, undefined, true);
        return () =>
          this.say(retentionChange('clear', location, version, ''), retentionChangeText('clear', location, version));
      },
    );
  }

  async #clearDefault(target: string): Promise<void> {
    refuseVersionFlags(this.flags);
    const { s3, bucket, text } = asWholeBucket(this.location(target, 'target'));
    const { getObjectLock, putObjectLock } = await loadObjectLock();
    const fail = failWith('Unable to apply bucket lock configuration.');
    // Refuse a bucket without object lock: on Amazon S3, the request below would enable it, which is irreversible.
    if ((await getObjectLock(s3, bucket).catch(fail)) === undefined)
      throw new UsageError(`Object lock is not enabled on bucket \`${text}\`.`);
    if (this.isDryRun) return this.sayWouldChange('Clearing the default retention of', target);
    await putObjectLock(s3, bucket, undefined).catch(fail);
    this.say(bucketRetentionObject('clear', undefined), 'Object lock configuration cleared successfully.');
  }
}
