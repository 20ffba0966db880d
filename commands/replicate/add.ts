import { Flags } from '@oclif/core';
import { sanitize, UsageError } from '../../src/shared/base/index.js';
import { isS3Error } from '../../src/shared/client/index.js';
import { loadReplicationRules } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  argument,
  EXIT_HELP,
  failWith,
  parseBandwidth,
  replicatedBucket,
  replicationRuleFlags,
} from '../../src/cli/framework/index.js';

export default class ReplicateAdd extends AdminCommand<typeof ReplicateAdd> {
  static override summary = 'Add a bucket replication rule.';
  static override description =
    'Both buckets need versioning. The source server connects to the target, so the address must be reachable ' +
    `from there. Without --priority, the rule gets the next free one. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS/BUCKET[/PREFIX]') };
  static override flags = {
    ...replicationRuleFlags,
    id: Flags.string({ description: 'rule ID [default: a random one]' }),
    replicate: Flags.string({
      default: 'delete-marker,delete,existing-objects,metadata-sync',
      description:
        'also replicate these, separated by commas: delete, delete-marker, existing-objects; metadata-sync is always on',
    }),
    region: Flags.string({ description: 'region of the target bucket' }),
    sync: Flags.boolean({ description: 'replicate before a write is acknowledged' }),
    disable: Flags.boolean({ description: 'add the rule in the disabled state' }),
    'disable-proxy': Flags.boolean({ description: 'do not pass reads of missing objects to the target' }),
  };
  static override examples = [
    {
      description: 'Replicate a bucket to another server.',
      command: '<%= config.bin %> replicate add local/photos --remote-bucket backup/photos',
    },
    {
      description: 'Replicate a prefix without deletions.',
      command:
        '<%= config.bin %> replicate add local/logs/2026/ --remote-bucket backup/logs --replicate existing-objects',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket, prefix } = await replicatedBucket(this, url, true, 'target');
    const { flags } = this;
    const remote = flags['remote-bucket'];
    if (remote === undefined)
      throw new UsageError('The target is missing.', 'Specify it with --remote-bucket ALIAS/BUCKET.');
    const { addRule, parseKinds, parseRemoteBucket, readTags } = await loadReplicationRules();
    const rule = {
      id: flags.id,
      isEnabled: !flags.disable,
      priority: flags.priority,
      prefix,
      tags: flags.tags ? readTags(flags.tags) : [],
      storageClass: flags['storage-class'] ?? '',
      ...parseKinds(flags.replicate),
      // Always replicate metadata changes of replicas, even if --replicate omits metadata-sync, as mc does. Otherwise a
      // two-way replication set up by a script written for mc would miss changes of tags and locks.
      replicaModifications: true,
    };
    const target = {
      ...parseRemoteBucket(remote, (name) => this.session.aliases.find(name)),
      api: 's3v4',
      path: flags.path ?? 'auto',
      region: flags.region ?? '',
      bandwidthlimit: parseBandwidth(flags.bandwidth ?? '0', '--bandwidth'),
      replicationSync: flags.sync,
      disableProxy: flags['disable-proxy'],
      healthCheckDuration: (flags['healthcheck-seconds'] ?? 60) * 1e9,
    };
    const id = await addRule(admin, bucket, rule, target).catch(failWith('Unable to add the replication rule.'));
    const lines = [`Replication configuration rule applied to ${url} successfully.`];
    if (!(rule.deletes && rule.deleteMarkers) && !target.disableProxy)
      lines.push('Deleted objects stay on the target and can still be read through this bucket; see --disable-proxy.');
    const warning = await admin.checkTargets(bucket).then(
      () => undefined,
      (error: unknown) =>
        isS3Error(error) && error.code.includes('Replication') && rule.isEnabled ? sanitize(error.message) : undefined,
    );
    if (warning !== undefined) lines.push(`Warning: ${warning}`);
    this.say({ op: 'add', status: 'success', url, id, warning }, lines.join('\n'));
  }
}
