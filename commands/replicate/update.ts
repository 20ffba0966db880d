import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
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

export default class ReplicateUpdate extends AdminCommand<typeof ReplicateUpdate> {
  static override summary = 'Change a bucket replication rule or its target.';
  static override description = `Only what is specified changes. A prefix in the argument replaces the prefix of the rule. ${EXIT_HELP}`;
  static override hiddenAliases = ['replicate:edit'];
  static override args = { target: argument('ALIAS/BUCKET[/PREFIX]') };
  static override flags = {
    ...replicationRuleFlags,
    id: Flags.string({ description: 'rule ID, as shown by `replicate list`' }),
    state: Flags.string({ options: ['enable', 'disable'], description: 'enable or disable the rule' }),
    replicate: Flags.string({
      description: 'also replicate these, separated by commas: delete, delete-marker, existing-objects, metadata-sync',
    }),
    sync: Flags.string({ options: ['enable', 'disable'], description: 'replicate before a write is acknowledged' }),
    proxy: Flags.string({ options: ['enable', 'disable'], description: 'pass reads of missing objects to the target' }),
  };
  static override examples = [
    {
      description: 'Disable a rule.',
      command: '<%= config.bin %> replicate update local/photos --id nightly --state disable',
    },
    {
      description: "Rotate the target's credentials.",
      command: '<%= config.bin %> replicate update local/photos --id nightly --remote-bucket backup/photos',
    },
  ];

  async run(): Promise<void> {
    const [url = ''] = await this.given();
    const { admin, bucket, prefix } = await replicatedBucket(this, url, true, 'target');
    const { id, state, priority, tags, replicate, sync, proxy, path, bandwidth } = this.flags;
    const { 'storage-class': storageClass, 'remote-bucket': remote, 'healthcheck-seconds': seconds } = this.flags;
    if (!id)
      throw new UsageError('The rule ID is missing.', `Specify it with --id; see \`mts replicate list ${url}\`.`);
    const { parseKinds, parseRemoteBucket, readTags, updateRule } = await loadReplicationRules();
    const rule = {
      ...(prefix !== '' && { prefix }),
      ...(state !== undefined && { isEnabled: state === 'enable' }),
      ...(priority !== undefined && { priority }),
      ...(tags !== undefined && { tags: tags === '' ? [] : readTags(tags) }),
      ...(storageClass !== undefined && { storageClass }),
      ...(replicate !== undefined && parseKinds(replicate)),
    };
    const target = {
      ...(remote !== undefined && parseRemoteBucket(remote, (name) => this.session.aliases.find(name))),
      ...(sync !== undefined && { replicationSync: sync === 'enable' }),
      ...(proxy !== undefined && { disableProxy: proxy === 'disable' }),
      ...(path !== undefined && { path }),
      ...(bandwidth !== undefined && { bandwidthlimit: parseBandwidth(bandwidth, '--bandwidth') }),
      ...(seconds !== undefined && { healthCheckDuration: seconds * 1e9 }),
    };
    if (Object.keys({ ...rule, ...target }).length === 0)
      throw new UsageError('Nothing to change.', 'See `mts replicate update --help`.');
    await updateRule(admin, bucket, id, { rule, target }).catch(failWith('Unable to update the replication rule.'));
    this.say(
      { op: 'update', status: 'success', url, id },
      `Replication configuration rule with ID \`${id}\` applied to ${url}.`,
    );
  }
}
