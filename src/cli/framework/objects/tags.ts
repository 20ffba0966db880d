/** What the commands about tags share. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { loadTags, parseRewind, type Taggable } from '../../operations/index.js';
import { asBucket } from '../buckets/anonymous.js';
import { argument } from '../command/positionals.js';
import { failWith } from '../command/failure.js';
import { reportInOrder, type Report } from './in-order.js';
import type { ObjectCommand } from './object-command.js';
import { walkFlags } from './object-flags.js';
import type { FlagValues } from '../command/command.js';

export const taggableArgument = argument('ALIAS/BUCKET or ALIAS/BUCKET/KEY');

export const tagFlags = {
  ...walkFlags,
  recursive: Flags.boolean({ char: 'r', description: 'apply to all objects in a bucket or under a prefix' }),
  versions: Flags.boolean({ description: 'apply to all versions' }),
  'version-id': Flags.string({ aliases: ['vid'], description: 'apply to this object version' }),
  rewind: Flags.string({
    description: 'apply to the versions that were current at this point in time, e.g. 7d10h or 2026.01.31',
  }),
};

/**
 * Runs `work` for each bucket, object or version that `target` and the flags select. With --recursive or --versions, an
 * S3 error for one object is reported, and the remaining objects are still processed.
 */
export async function forEachTaggable(
  command: ObjectCommand,
  flags: FlagValues<typeof tagFlags> & { readonly 'exclude-folders'?: boolean },
  target: string,
  { isChange, failure }: { readonly isChange: boolean; readonly failure: string },
  work: (item: Taggable, url: string) => Promise<Report>,
): Promise<void> {
  const {
    recursive: isRecursive,
    versions: withVersions,
    'version-id': versionId,
    'exclude-folders': excludesFolders = false,
    rewind,
  } = flags;
  if (versionId !== undefined && (isRecursive || withVersions || rewind !== undefined))
    throw new UsageError('--version-id selects a single version.', 'Omit --recursive, --versions and --rewind.');
  if (excludesFolders && !isRecursive)
    throw new UsageError('--exclude-folders requires --recursive.', 'Specify both flags.');
  const location = asBucket(command.location(target, isChange ? 'target' : 'look'));
  if (location.key === '' && !isRecursive && (withVersions || Boolean(versionId) || rewind !== undefined))
    throw new UsageError(
      `\`${target}\` is a bucket, which has no versions.`,
      'Specify an object, or use --recursive for all objects in the bucket.',
    );
  const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
  const { taggables, tagsOf } = await loadTags();
  const choice = {
    isRecursive,
    withVersions,
    excludesFolders,
    versionId,
    rewindTo,
    filter: await command.recursiveFilter(),
    signal: command.signal,
  };
  const request = async (item: Taggable): Promise<Report> => {
    // A dry run reads the tags, so that it fails for a missing object as the real change would.
    if (command.isDryRun && !isRecursive) await (item.key === '' ? item.s3.headBucket(item.bucket) : tagsOf(item));
    return work(item, item.s3.plainUrl(item.bucket, item.key).replace(/\/$/, '')).catch((error: unknown) => {
      if (!(isRecursive || withVersions) || !isS3Error(error)) throw error;
      const version = item.versionId === undefined ? '' : ` (${item.versionId})`;
      return () => command.itemFailed(`${failure} ${item.alias}/${item.bucket}/${item.key}${version}.`, error);
    });
  };
  await reportInOrder(taggables(location, choice), request, () => command.outputReady()).catch(
    failWith(`${failure} ${target}.`),
  );
}
