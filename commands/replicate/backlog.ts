import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { AdminCommand, argument, EXIT_HELP, failWith, replicatedBucket } from '../../src/cli/framework/index.js';
import { loadReplicationView } from '../../src/cli/views/index.js';

export default class ReplicateBacklog extends AdminCommand<typeof ReplicateBacklog> {
  static override summary = 'List the versions that are waiting for replication.';
  static override description =
    'By default it lists recent failures. --full scans the bucket for every version that a target lacks. ' + EXIT_HELP;
  static override hiddenAliases = ['replicate:diff'];
  static override args = { target: argument('ALIAS/BUCKET[/PREFIX]') };
  static override flags = {
    full: Flags.boolean({ char: 'a', description: 'scan the bucket instead of listing recent failures' }),
    arn: Flags.string({ description: 'with --full: only this target' }),
    verbose: Flags.boolean({ char: 'v', description: 'with --full: include replicated versions' }),
    nodes: Flags.string({ char: 'n', default: 'all', description: 'list the failures of this node only' }),
  };
  static override examples = [
    {
      description: 'List everything that is not replicated yet.',
      command: '<%= config.bin %> replicate backlog local/photos --full',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket, prefix } = await replicatedBucket(this, url, true);
    const { full, arn, verbose, nodes } = this.flags;
    if (!full && (arn !== undefined || verbose)) throw new UsageError('--arn and --verbose require --full.');
    const { backlogLine } = await loadReplicationView();
    const entries = full
      ? admin.backlog('diff', { bucket, prefix, arn, verbose: String(verbose) })
      : admin.backlog('mrf', { bucket, node: nodes });
    let count = 0;
    const list = async (): Promise<void> => {
      for await (const entry of entries) {
        if (!entry.object && entry.error) throw new Error(entry.error);
        if (entry.object?.startsWith(prefix) !== true) continue;
        count++;
        this.say(full ? entry : { op: 'mrf', status: 'success', ...entry }, backlogLine(entry));
        await this.outputReady();
      }
    };
    await list().catch(failWith('Unable to fetch the replication backlog.'));
    if (count === 0 && !this.flags.json) this.print(full ? 'Everything is replicated.' : 'No recent failures.');
  }
}
