import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadReplicationRules } from '../../src/cli/operations/index.js';
import { AdminCommand, bucketArgument, EXIT_HELP, failWith, replicatedBucket } from '../../src/cli/framework/index.js';
import { loadReplicationView } from '../../src/cli/views/index.js';

export default class ReplicateStatus extends AdminCommand<typeof ReplicateStatus> {
  static override summary = 'Show the replication status and lag of a bucket.';
  static override description = `For each target, mts reports the count, size and age of the backlog, and the last error. ${EXIT_HELP}`;
  static override args = { target: bucketArgument };
  static override flags = {
    nodes: Flags.boolean({ char: 'n', description: 'show the queue of each node' }),
    backlog: Flags.string({ char: 'b', description: "also list the recent failures of this node, or of 'all'" }),
  };
  static override examples = [
    { description: 'Show the status.', command: '<%= config.bin %> replicate status local/photos' },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket } = await replicatedBucket(this, url);
    const [{ getRules }, { backlogLine, nodesText, statusText }] = await Promise.all([
      loadReplicationRules(),
      loadReplicationView(),
    ]);
    const rules = await getRules(admin.s3, bucket).catch(failWith('Unable to get the replication configuration.'));
    if (rules.length === 0) throw new UsageError(`${url} has no replication rules.`);
    const [metrics, all] = await Promise.all([admin.metrics(bucket), admin.targets(bucket)]).catch(
      failWith('Unable to get the replication status.'),
    );
    const targets = all.filter(({ arn }) => rules.some((rule) => rule.arn === arn));
    const { nodes, backlog: node } = this.flags;
    const failures =
      node === undefined
        ? undefined
        : await admin.failures(bucket, node).catch(failWith('Unable to fetch the recent failures.'));
    const lines = [nodes ? nodesText(metrics) : statusText(metrics, targets, rules)];
    if (failures !== undefined)
      lines.push('', `Recent failures: ${failures.length}`, ...failures.map((one) => backlogLine(one)));
    this.say(
      { op: 'status', url, status: 'success', replicationstats: metrics, remoteTargets: targets, failures },
      lines.join('\n'),
    );
  }
}
