import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadLifecycle, loadTags } from '../../src/cli/operations/index.js';
import {
  argument,
  asBucket,
  dryRunFlags,
  EXIT_HELP,
  failWith,
  ObjectCommand,
  readKeyFlags,
  tagFlags,
  walkFlags,
} from '../../src/cli/framework/index.js';

/** The storage classes of objects on the drives. Any other class is the name of the tier that holds the object. */
const LOCAL_CLASSES = ['', 'STANDARD', 'REDUCED_REDUNDANCY'];

export default class IlmRestore extends ObjectCommand<typeof IlmRestore> {
  static override summary = 'Restore a temporary copy of objects from a remote tier.';
  static override description =
    'Waits until the copies are on the drives. Transitioned objects can also be read without a restore. With ' +
    `--recursive or --versions, objects that are not on a tier are skipped. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS/BUCKET/KEY or ALIAS/BUCKET/PREFIX') };
  static override flags = {
    days: Flags.integer({ min: 1, default: 1, description: 'number of days to keep the restored copy' }),
    recursive: tagFlags.recursive,
    versions: tagFlags.versions,
    'version-id': tagFlags['version-id'],
    ...readKeyFlags,
    ...dryRunFlags,
    ...walkFlags,
  };
  static override examples = [
    {
      description: 'Restore all objects under a prefix for a week.',
      command: '<%= config.bin %> ilm restore --days 7 --recursive local/site/logs/2025/',
    },
  ];

  protected override readonly filterUse = 'copy';
  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { days, recursive: isRecursive, versions: withVersions, 'version-id': versionId } = this.flags;
    if (versionId !== undefined && (isRecursive || withVersions))
      throw new UsageError('--version-id selects a single version.', 'Omit --recursive and --versions.');
    const location = asBucket(this.location(target, 'target'));
    if (location.key === '' && !isRecursive)
      throw new UsageError('No object was specified.', 'Add a key or --recursive.');
    const [{ restoreObjects }, { taggables }] = await Promise.all([loadLifecycle(), loadTags()]);
    const { signal } = this;
    const choice = {
      isRecursive,
      withVersions,
      versionId,
      excludesFolders: false,
      rewindTo: undefined,
      filter: await this.recursiveFilter(),
      signal,
    };
    if (this.isDryRun) {
      for await (const version of taggables(location, choice)) {
        const { s3, alias, bucket, key } = version;
        const { storageClass } = await s3.head(bucket, key, { versionId: version.versionId, signal });
        if (!LOCAL_CLASSES.includes(storageClass))
          this.sayWouldChange('Restoring', `${alias}/${bucket}/${key}`, version);
        else if (!isRecursive && !withVersions) this.itemFailed(`Unable to restore ${target}. It is not on a tier.`);
      }
      return;
    }
    const { sent, restored } = await restoreObjects(taggables(location, choice), {
      days,
      skipsLocal: isRecursive || withVersions,
      signal,
      onFailure: ({ alias, bucket, key }, error) =>
        this.itemFailed(`Unable to restore ${alias}/${bucket}/${key}.`, error),
    }).catch(failWith(`Unable to restore ${target}.`));
    const status = process.exitCode ? 'error' : 'success';
    this.say({ status, restored }, `${restored}/${sent} object(s) successfully restored`);
  }
}
