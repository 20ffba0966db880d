import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadObjectLock, type RemoteLocation } from '../../src/cli/operations/index.js';
import {
  asBucket,
  EXIT_HELP,
  failWith,
  forEachVersion,
  objectArgument,
  ObjectCommand,
  refuseVersionFlags,
  versionFlags,
} from '../../src/cli/framework/index.js';
import {
  bucketRetentionObject,
  bucketRetentionText,
  nameOf,
  retentionBlock,
  retentionObject,
  retentionRow,
} from '../../src/cli/views/index.js';

export default class RetentionInfo extends ObjectCommand<typeof RetentionInfo> {
  static override summary = "Show object retention or a bucket's default retention.";
  static override description = `For a bucket, shows the default retention that applies to new objects. ${EXIT_HELP}`;
  static override args = { target: objectArgument };
  static override flags = {
    ...versionFlags,
    default: Flags.boolean({ description: "show the bucket's default retention" }),
  };
  static override examples = [
    {
      description: 'Show the retention of an object.',
      command: '<%= config.bin %> retention info local/books/2026.pdf',
    },
    {
      description: 'Show the retention of all versions of all objects.',
      command: '<%= config.bin %> retention info -r --versions local/books',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { recursive, versions, rewind } = this.flags;
    const location = asBucket(this.location(target));
    if (this.flags.default || (location.key === '' && !recursive)) return this.#showDefault(location);
    const { getRetention } = await loadObjectLock();
    const isList = recursive || versions || rewind !== undefined;
    await forEachVersion(this, location, this.flags, 'Unable to get object retention on', async (found, version) => {
      const retention = await getRetention({ ...found, ...version });
      const show = isList ? retentionRow : retentionBlock;
      return () =>
        this.say(
          retentionObject(found, version, retention),
          show(nameOf(found, version), version.versionId, retention, Date.now()),
        );
    });
  }

  async #showDefault({ s3, bucket, text }: RemoteLocation): Promise<void> {
    refuseVersionFlags(this.flags);
    const { getObjectLock } = await loadObjectLock();
    const lock = await getObjectLock(s3, bucket).catch(failWith('Unable to get bucket lock configuration.'));
    if (lock === undefined) throw new UsageError(`The bucket \`${text}\` does not support locking.`);
    const retention = lock === 'none' ? undefined : lock;
    this.say(bucketRetentionObject('info', retention), bucketRetentionText(retention));
  }
}
