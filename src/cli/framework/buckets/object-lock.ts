/** Version selection for the retention and legal hold commands. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import {
  loadObjectLock,
  parseRewind,
  type NamedVersion,
  type Location,
  type RemoteLocation,
} from '../../operations/index.js';
import { reportInOrder, type Report } from '../objects/in-order.js';
import type { ObjectCommand } from '../objects/object-command.js';
import { filterFlags, walkFlags } from '../objects/object-flags.js';
import { asBucket } from './anonymous.js';
import { argument } from '../command/positionals.js';
import type { FlagValues } from '../command/command.js';
import { nameOf } from '../../views/index.js';

export const versionFlags = {
  ...walkFlags,
  recursive: Flags.boolean({ char: 'r', description: 'apply to all objects under a prefix' }),
  'version-id': Flags.string({ aliases: ['vid'], description: 'apply to this object version' }),
  rewind: Flags.string({
    description:
      'apply to the versions that were current at this point in time; with --versions, also to older versions',
  }),
  versions: Flags.boolean({ description: 'apply to all versions' }),
};

export const bypassFlag = Flags.boolean({ description: 'bypass governance-mode retention' });
export const objectArgument = argument('ALIAS/BUCKET/OBJECT');

export type VersionFlags = FlagValues<typeof versionFlags>;

/** Throws a UsageError if version flags are combined with `--default`, which applies to a bucket. */
export function refuseVersionFlags(flags: VersionFlags): void {
  const { recursive, versions, rewind, 'version-id': versionId } = flags;
  if (Object.keys(filterFlags).some((name) => name in flags))
    throw new UsageError('--default applies to a bucket and cannot be combined with filters.');
  if (recursive || versions || rewind !== undefined || versionId !== undefined)
    throw new UsageError(
      '--default applies to a bucket and cannot be combined with --version-id, --rewind, --versions or --recursive.',
    );
}

/** Runs `work` for each selected version. Reports failures and continues. */
export async function forEachVersion(
  command: ObjectCommand,
  named: Location,
  flags: VersionFlags,
  failure: string,
  work: (location: RemoteLocation, version: NamedVersion) => Promise<Report>,
): Promise<void> {
  const location = asBucket(named);
  const { recursive: isRecursive, versions: withVersions, rewind } = flags;
  const versionId = flags['version-id'];
  if (versionId !== undefined && (isRecursive || withVersions || rewind !== undefined))
    throw new UsageError('--version-id cannot be combined with --versions, --recursive or --rewind.');
  if (location.key === '' && !isRecursive)
    throw new UsageError(
      `\`${location.text}\` is a bucket.`,
      'Specify an object, or add --recursive for all objects in the bucket.',
    );
  const { getObjectLock, selectedVersions } = await loadObjectLock();
  if ((await getObjectLock(location.s3, location.bucket)) === undefined)
    throw new UsageError(
      `The bucket \`${location.alias}/${location.bucket}\` does not support locking.`,
      'Create a bucket with object lock: `mts mb --with-lock`.',
    );
  const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
  const filter = await command.recursiveFilter();
  let count = 0;
  const request = async (version: NamedVersion): Promise<Report> => {
    count++;
    try {
      if (command.isDryRun && !isRecursive) await location.s3.head(location.bucket, version.key, version);
      return await work(location, version);
    } catch (error) {
      command.signal.throwIfAborted();
      return () => command.itemFailed(`${failure} \`${nameOf(location, version)}\`.`, error);
    }
  };
  const choice = { isRecursive, withVersions, versionId, rewindTo, filter, signal: command.signal };
  await reportInOrder(selectedVersions(location, choice), request, () => command.outputReady());
  if (count === 0 && filter === undefined) command.itemFailed(`Object \`${location.text}\` does not exist.`);
}
