import { Flags } from '@oclif/core';
import { parseDurationMs, UsageError } from '../../../src/shared/base/index.js';
import { loadReplicationRules } from '../../../src/cli/operations/index.js';
import {
  AdminCommand,
  bucketArgument,
  EXIT_HELP,
  failWith,
  replicatedBucket,
} from '../../../src/cli/framework/index.js';

export default class ReplicateResyncStart extends AdminCommand<typeof ReplicateResyncStart> {
  static override summary = 'Replicate all versions of a bucket to a target again.';
  static override description =
    'Use it after the target has lost data. The rule must replicate existing objects. A bucket with one target' +
    ` needs no --remote-bucket. ${EXIT_HELP}`;
  static override hiddenAliases = ['replicate:reset:start'];
  static override args = { target: bucketArgument };
  static override flags = {
    'remote-bucket': Flags.string({ description: 'ARN of the target, as shown by `replicate list`' }),
    'older-than': Flags.string({ description: 'only versions older than this, e.g. 7d10h' }),
  };
  static override examples = [
    {
      description: 'Fill a target that was rebuilt.',
      command: '<%= config.bin %> replicate resync start local/photos',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url, false, 'target');
    const { 'older-than': olderThan, 'remote-bucket': given } = this.flags;
    const olderThanMs = olderThan === undefined ? undefined : parseDurationMs(olderThan);
    if (olderThan !== undefined && !olderThanMs)
      throw new UsageError(`Invalid --older-than value \`${olderThan}\`.`, 'Use a duration such as 7d10h.');
    const { chosenArn } = await loadReplicationRules();
    const targetArn = await chosenArn(admin.s3, bucket, given);
    const resyncInfo = await admin
      .startResync(bucket, targetArn, olderThanMs)
      .catch(failWith('Unable to start the resync.'));
    this.say(
      { op: 'start', url, resyncInfo, status: 'success', targetArn },
      `Replication reset started for ${url} with ID ${resyncInfo.target?.[0]?.resetid ?? ''}`,
    );
  }
}
