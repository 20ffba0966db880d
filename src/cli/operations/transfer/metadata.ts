/** Determines the description of a copy's source, whether it is an object or a file: its headers, tags and lock. */
import type { BigIntStats } from 'node:fs';
import { contentTypeOf } from '../../../shared/base/index.js';
import {
  activeLock,
  describeHead,
  descriptionHeaders,
  isS3Error,
  isUnsupported,
  tagsOfHead,
  type VersionDescription,
  type VersionEncryption,
} from '../../../shared/client/index.js';
import { ATTRIBUTES_HEADER, fileAttributes } from './file-attributes.js';
import { readMetadataFile } from './metadata-files.js';
import { ObjectSource } from './source/object-source.js';

/** Overrides for a copy. By default it inherits the source's metadata and tags. */
export interface CopyChanges {
  /** Metadata headers that override or extend the source's. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Value of the tagging header. */
  readonly tags?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly encryption?: VersionEncryption | undefined;
}

export interface PropertyOptions extends CopyChanges {
  /** Also keep the attributes of files, and the lock, storage class, encryption and checksum of objects. */
  readonly isPreserving?: boolean | undefined;
  /** The source will be removed, so its tags are requested even if `x-amz-tagging-count` does not show any. */
  readonly isMove?: boolean | undefined;
  /** The copy gets no lock. Set for a copy to `mirror --backup-dir`: the locked version itself stays in its bucket. */
  readonly omitsLock?: boolean | undefined;
  /** Downloads keep their headers and tags in metadata files. */
  readonly writesMetadataFiles?: boolean | undefined;
  /** If set, a source whose tags this user may not read is described without them, and this is called. */
  readonly onUnreadableTags?: (() => void) | undefined;
  /** Replaces the description of the source. */
  readonly description?: VersionDescription | undefined;
}

export interface LocalEntry {
  /** The absolute path. */
  readonly name: string;
  readonly stats: BigIntStats;
}

export const changedHeaders = ({
  metadata,
  tags = '',
  storageClass,
  encryption,
}: CopyChanges): Record<string, string> => descriptionHeaders({ headers: metadata, tags, storageClass, encryption });

/**
 * The properties that a copy inherits from `source`. The caller applies the overrides (`CopyChanges`) on top. If
 * `options.tags` is set, it stands in for an object's own tags, which saves requesting them.
 */
export async function describeSource(
  source: ObjectSource | LocalEntry,
  options: PropertyOptions,
): Promise<VersionDescription> {
  const { isPreserving = false, description } = options;
  if (description !== undefined) return description;
  if (!(source instanceof ObjectSource)) {
    const { name, stats } = source;
    const stored = stats.isFile() ? await readMetadataFile(name) : undefined;
    const headers = {
      ...(stored?.headers ?? (stats.isFile() && { 'content-type': contentTypeOf(name) })),
      ...(isPreserving && { [ATTRIBUTES_HEADER]: fileAttributes(stats) }),
    };
    return { headers, tags: stored?.tags ?? '' };
  }
  const tags = options.tags ?? (await tagsOf(source, options));
  const all = describeHead(await source.head(), tags);
  return isPreserving
    ? { ...all, lock: options.omitsLock ? undefined : activeLock(all.lock) }
    : { headers: all.headers, tags };
}

async function tagsOf(source: ObjectSource, options: PropertyOptions): Promise<string> {
  const { s3, bucket, versionId } = source.location;
  const head = await source.head();
  const isCounted = Number(head.headers['x-amz-tagging-count'] ?? 0) > 0;
  // A server may omit `x-amz-tagging-count` although the object has tags. Checking costs a request for every object, so
  // without that header the tags are requested only if they must be kept.
  const isAsked = options.isPreserving === true || options.writesMetadataFiles === true || options.isMove === true;
  if (!isCounted && (!isAsked || s3.support.lacks(bucket, 'tags'))) return '';
  return tagsOfHead(s3, bucket, head, versionId).catch((error: unknown) => {
    // These statuses mean that the service does not support tags, or that this user may not read them.
    if (!isS3Error(error) || ![400, 403, 405, 501].includes(error.status)) throw error;
    if (isCounted && (error.status !== 403 || options.onUnreadableTags === undefined)) throw error;
    if (isUnsupported(error)) s3.support.learn(bucket, 'tags', `the server has none (${error.message})`);
    if (isCounted) options.onUnreadableTags?.();
    return '';
  });
}
