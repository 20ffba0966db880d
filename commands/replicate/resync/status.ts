import { Flags } from '@oclif/core';
import { loadReplicationRules } from '../../../src/cli/operations/index.js';
import {
  AdminCommand,
  bucketArgument,
  EXIT_HELP,
  failWith,
  replicatedBucket,
} from '../../../src/cli/framework/index.js';
import { loadReplicationView } from '../../../src/cli/views/index.js';

export default class ReplicateResyncStatus extends AdminCommand<typeof ReplicateResyncStatus> {
  static override summary = 'Show the progress of a bucket replication resync.';
  static override description = EXIT_HELP;
  static override hiddenAliases = ['replicate:reset:status'];
  static override args = { target: bucketArgument };
  static override flags = {
    'remote-bucket': Flags.string({ description: 'ARN of the target, as shown by `replicate list`' }),
  };
  static override examples = [
    {
      description: 'Show the progress for all targets.',
      command: '<%= config.bin %> replicate resync status local/photos',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url);
    const arn = this.flags['remote-bucket'];
    if (arn !== undefined) await (await loadReplicationRules()).chosenArn(admin.s3, bucket, arn);
    const { resyncText } = await loadReplicationView();
    const resyncInfo = await admin.resyncStatus(bucket, arn).catch(failWith('Unable to get the resync status.'));
    this.say({ op: 'status', url, resyncInfo, status: 'success', targetArn: arn ?? '' }, resyncText(resyncInfo));
  }
}
