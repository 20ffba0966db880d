import { Flags } from '@oclif/core';
import { plural, UsageError } from '../src/shared/base/index.js';
import { loadUndo, type Listed } from '../src/cli/operations/index.js';
import {
  argument,
  asBucket,
  EXIT_HELP,
  Failure,
  failWith,
  ObjectCommand,
  walkFlags,
  confirmByFlag,
} from '../src/cli/framework/index.js';
import { printable } from '../src/cli/views/index.js';

export default class Undo extends ObjectCommand<typeof Undo> {
  static override summary = 'Permanently remove the latest version or delete marker of objects.';
  static override description =
    'The bucket must have versioning enabled. With --action DELETE, the command removes only delete markers. ' +
    'Deleting an uploaded version requires --action PUT, --force, or a confirmation on a terminal. ' +
    `To return to an earlier time and keep all versions, use "mts mirror --rewind". ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS/BUCKET/KEY, or a prefix with -r') };
  static override flags = {
    last: Flags.integer({ min: 1, default: 1, description: 'number of changes to undo per object' }),
    recursive: Flags.boolean({
      char: 'r',
      description: 'undo changes to all objects under a prefix; requires --force',
    }),
    force: Flags.boolean({ description: 'confirm a recursive undo, or the removal of a version' }),
    'dry-run': Flags.boolean({ description: 'report what would be undone without changing anything' }),
    action: Flags.string({ description: 'undo only if the last change was this action: PUT or DELETE' }),
    ...walkFlags,
  };
  static override examples = [
    { description: 'Restore a deleted object.', command: '<%= config.bin %> undo --action DELETE local/site/a.txt' },
    {
      description: 'Restore all deleted objects under a prefix.',
      command: '<%= config.bin %> undo -r --force --action DELETE local/site/logs/',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { last: count, recursive, force, 'dry-run': isDryRun } = this.flags;
    const action = this.#action();
    const location = asBucket(this.location(target, recursive ? 'clear' : 'remove'));
    if (recursive)
      confirmByFlag(
        force,
        action === 'DELETE'
          ? 'A recursive undo can change many objects.'
          : 'A recursive undo permanently deletes the latest version of every object, even the only one.',
        action === undefined
          ? 'To restore only the deleted objects, add --action DELETE --force. For all objects, add --force.'
          : 'Add --force to confirm.',
      );
    if (!recursive && (location.key === '' || location.key.endsWith('/')))
      throw new UsageError(
        `\`${target}\` is not an object.`,
        'To restore the deleted objects under it, use -r --action DELETE --force.',
      );
    if (
      (await location.s3.versioningOf(location.bucket).catch(failWith(`Unable to access \`${target}\`.`))) !== 'Enabled'
    )
      throw new UsageError('Undo requires a bucket with versioning enabled.');
    const { undo } = await loadUndo();
    const folderLength = location.key.lastIndexOf('/') + 1;
    let isEmpty = true;
    // Without --force or --action, require confirmation before an uploaded version is deleted. A script that restores a
    // deleted object and runs twice by mistake would otherwise delete that object permanently the second time.
    const isAsked = !force && action === undefined;
    const options = {
      count,
      isRecursive: recursive,
      action,
      isDryRun,
      confirmUpload: isAsked ? this.#confirmUpload.bind(this) : undefined,
      filter: await this.recursiveFilter(),
      signal: this.signal,
    };
    for await (const { version, error } of undo(location, options)) {
      isEmpty = false;
      const { key: whole, versionId = '', isDeleteMarker = false } = version;
      const key = whole.slice(folderLength);
      if (error !== undefined) {
        this.itemFailed(`Unable to undo \`${key}\`.`, new Error(error.message));
        continue;
      }
      this.countChange(version.sizeBytes);
      const url = location.s3.plainUrl(location.bucket, whole);
      const change = isDeleteMarker
        ? `delete of \`${printable(key)}\``
        : `upload of \`${printable(key)}\` (vid=${versionId})`;
      this.say(
        {
          status: 'success',
          url,
          key,
          versionId,
          ...(isDeleteMarker && { isDeleteMarker }),
          ...(isDryRun && { dryRun: true }),
        },
        isDryRun ? `DRYRUN: Reverting the last ${change}.` : `✓ Last ${change} is reverted.`,
      );
    }
    if (isEmpty && action === 'DELETE')
      throw new Failure(`Unable to find any object version to undo: \`${target}\` has no deleted object to restore.`);
    if (isEmpty) throw new Failure('Unable to find any object version to undo.');
  }

  async #confirmUpload(uploads: readonly Listed[], areAll: boolean): Promise<void> {
    const [{ key = '', versionId = '' } = {}] = uploads;
    const versions =
      uploads.length > 1
        ? plural(uploads.length, 'version')
        : `${areAll ? 'the only' : 'the latest'} version (vid=${versionId})`;
    const risk = `Undo would permanently delete ${versions} of \`${printable(key)}\`.`;
    if (!this.canPrompt)
      throw new UsageError(risk, `Add ${this.flags.last === 1 ? '--action PUT' : '--force'} to revert an upload.`);
    if (!this.isDryRun) await this.warnOrAsk(risk, 'Continue?', 'Nothing was deleted.');
  }

  #action(): 'PUT' | 'DELETE' | undefined {
    const text = this.flags.action?.toUpperCase();
    if (text === undefined || text === '') return undefined;
    if (text !== 'PUT' && text !== 'DELETE') throw new UsageError('--action must be PUT or DELETE.');
    if (this.flags.last !== 1)
      throw new UsageError('--action applies only to the last change and cannot be combined with --last.');
    return text;
  }
}
