import { Flags } from '@oclif/core';
import { sanitize, UsageError } from '../src/shared/base/index.js';
import type { RemoteLocation } from '../src/cli/operations/index.js';
import {
  contentKeysFrom,
  convertDrives,
  refuseChangingSource,
  rootCredential,
  type ConvertListener,
} from '../src/cli/offline/index.js';
import { argument, networkFlags, ProgressCommand, rescueKeyFlags, statsFlags } from '../src/cli/framework/index.js';
import { convertSummary } from '../src/cli/views/index.js';

export default class Convert extends ProgressCommand<typeof Convert> {
  static override summary = 'Migrate objects from old MinIO drives to new drives or to a server.';
  static override description =
    'SOURCE is a drive or a range of drives written by any MinIO release since 2016: either a single drive ' +
    'without erasure coding (FS mode) or erasure sets. TARGET is a range of any number of empty or mts drives, ' +
    'or a server alias. The source is opened read-only and is never modified. It is refused while a server on this ' +
    'machine can write to it.\n\n' +
    'Each object version keeps its name, data, ETag, timestamps, metadata, tags and version ID. Each bucket ' +
    'keeps its policy and other configuration. Every version is read back from the target and verified before it ' +
    'is counted as migrated. To resume an interrupted or killed run, repeat the same command; versions already ' +
    'on the target are only verified.\n\n' +
    'An mts or MinIO target server preserves version IDs, timestamps and ETags if the alias has administrator ' +
    'credentials. Other S3 servers assign new version IDs and timestamps, and preserve ETags only if the ' +
    'original part sizes are known. Differences are counted in the summary and reported per version with --json. ' +
    'A different object with the same name is never overwritten.\n\n' +
    'Encrypted and compressed objects are copied to target drives unchanged. For a target server they are ' +
    'decrypted and decompressed first, which requires their keys: MINIO_KMS_SECRET_KEY or MINIO_KMS_KES_* as set ' +
    'on the old server, and --enc-c for SSE-C keys. The server encrypts them again, so it needs a KMS, or TLS for ' +
    'SSE-C.\n' +
    'Users, groups and policies are migrated to target drives. If the old server encrypted them with its root ' +
    'credentials (2019 to 2021), set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD. Releases until 2018 kept users ' +
    'outside the drives, so those are not migrated.\n\n' +
    'Procedure:\n' +
    '  1. Stop the server that uses the old drives.\n' +
    '  2. Preview the migration: mts convert /mnt/old /mnt/new{1...4} --dry-run\n' +
    '  3. Migrate the data:      mts convert /mnt/old /mnt/new{1...4}\n' +
    '  4. Start the new server:  mts server /mnt/new{1...4}\n\n' +
    'Exit status: 0 all versions migrated and verified, 1 failed or some versions were not migrated (these are ' +
    'listed), 130 interrupted.';
  static override args = {
    source: argument('source drive or range of drives'),
    target: argument('target drives or alias; use --to for multiple sources or targets', 'optional list'),
  };
  static override flags = {
    to: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'range of drives of a target pool, or an alias; with this flag, all arguments are sources',
    }),
    ...rescueKeyFlags,
    ...statsFlags,
    'dry-run': Flags.boolean({ description: 'report what would be migrated without changing anything' }),
    ...networkFlags,
  };
  static override examples = [
    {
      description: 'Migrate an FS-mode drive to four erasure-coded drives.',
      command: '<%= config.bin %> convert /mnt/fs /mnt/new{1...4}',
    },
    {
      description: 'Migrate sixteen drives from a 2017 release to eight drives.',
      command: '<%= config.bin %> convert /mnt/old{1...16} /mnt/new{1...8}',
    },
    {
      description: 'Migrate sixteen drives to a running MinIO server.',
      command: '<%= config.bin %> convert /mnt/old{1...16} newminio',
    },
    {
      description: 'Preview merging two pools into one.',
      command: '<%= config.bin %> convert /mnt/a{1...4} /mnt/b{1...4} --to /mnt/new{1...8} --dry-run',
    },
  ];

  async run(): Promise<void> {
    const { to = [] } = this.flags;
    const given = await this.given();
    const paths =
      to.length > 0 ? { sources: given, targets: to } : { sources: given.slice(0, 1), targets: given.slice(1) };
    if (paths.sources.length === 0 || paths.targets.length === 0)
      throw new UsageError('a source and a target are required', 'mts convert /mnt/old /mnt/new{1...4}');
    if (to.length === 0 && given.length > 2)
      throw new UsageError(
        'cannot determine which of these drives are the source',
        'specify the target with --to, or specify the source and the target as one range each',
      );
    const target = this.#target(paths.targets);
    if (!this.flags['dry-run']) await refuseChangingSource(paths.sources);
    const warn = (text: string): void => void process.stderr.write(`mts: <WARN> ${sanitize(text)}\n`);
    const log = { info: () => undefined, warn, error: warn };
    const listener: ConvertListener = {
      progress: this.startProgress({ action: 'copy', noun: 'version', kind: 'summarized' }),
      onDifference: (difference) => this.say({ status: 'success', type: 'difference', ...difference }, undefined),
      onFailure: ({ bucket, key, versionId, reason }) =>
        this.itemFailed(`${bucket}/${key} (${versionId}) was not migrated: ${reason}`),
    };
    const report = await convertDrives({
      sources: paths.sources,
      target,
      isDryRun: this.flags['dry-run'],
      keysFor: await contentKeysFrom(process.env, this.flags['enc-c']),
      rootCredential: rootCredential(process.env),
      log,
      listener,
      signal: this.signal,
    });
    this.say(report, convertSummary(report));
  }

  /**
   * Returns the server if the target is an alias, and otherwise the drive paths. Throws a UsageError if the alias has a
   * bucket name or comes with other targets.
   */
  #target(targets: readonly string[]): readonly string[] | RemoteLocation {
    const isAlias = (text: string): boolean => this.session.aliases.find(text.split('/')[0] ?? '') !== undefined;
    const remote = targets.filter(isAlias).map((text) => this.location(text, 'target'))[0];
    if (remote?.kind !== 'remote') return targets;
    if (targets.length > 1)
      throw new UsageError('a server cannot be combined with other targets', 'specify only the alias');
    if (remote.bucket !== '')
      throw new UsageError('buckets cannot be renamed when migrating to a server', `specify only ${remote.alias}`);
    return remote;
  }
}
