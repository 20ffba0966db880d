/** Tags of buckets, objects and their versions. */
import { UsageError } from '../../../shared/base/index.js';
import type { VersionSelection } from '../object-lock/named.js';
import { list } from './list.js';
import { chooseVersion } from './choose-version.js';
import { escapeXml, md5Header } from '../../../shared/client/index.js';
import { namedKeys, relativeName, type RemoteLocation } from '../transfer/location.js';

export interface TagChoice extends VersionSelection {
  /** Skips keys that contain a slash. */
  readonly excludesFolders: boolean;
}

/** A bucket or an object version that can have tags. If `key` is empty, it is the bucket. */
export interface Taggable extends RemoteLocation {
  readonly versionId: string | undefined;
}

/** Yields the bucket or versions that a tag command applies to. Throws UsageError if the object does not exist. */
export async function* taggables(location: RemoteLocation, choice: TagChoice): AsyncGenerator<Taggable> {
  const { isRecursive, withVersions, excludesFolders, versionId, rewindTo, signal } = choice;
  if (!isRecursive && !withVersions) {
    yield { ...location, versionId: await chooseVersion(location, { versionId, rewindTo, signal }) };
    return;
  }
  const isMeant = namedKeys(location, isRecursive);
  let isThere = false;
  for await (const entry of list(location, { isRecursive: true, withVersions, rewindTo, signal })) {
    // Without --recursive, only the exact key is wanted. It is listed before all longer keys that start with it, so
    // stop at the first other key.
    if (!isRecursive && !isMeant(entry.key)) break;
    if (entry.isDeleteMarker === true || !isMeant(entry.key)) continue;
    isThere = true;
    const name = relativeName(location, location.bucket, entry.key);
    if (choice.filter?.selects(name) === false || choice.filter?.spares?.(name) === true) continue;
    if (excludesFolders && entry.key.includes('/')) continue;
    yield { ...location, key: entry.key, versionId: entry.versionId };
  }
  if (!isThere && location.key !== '') throw new UsageError('Object does not exist');
}

export function tagsOf({ s3, bucket, key, versionId }: Taggable): Promise<Readonly<Record<string, string>>> {
  return s3.tagsOf(bucket, key, versionId);
}

/** Replaces the existing tags; an empty list removes them. */
export async function setTags(
  { s3, bucket, key, versionId }: Taggable,
  tags: readonly (readonly [key: string, value: string])[],
): Promise<void> {
  const location = { bucket, key, query: { tagging: '', versionId } };
  const rows = tags.map(
    ([name, value]) => `<Tag><Key>${escapeXml(name)}</Key><Value>${escapeXml(value)}</Value></Tag>`,
  );
  const body = Buffer.from(`<Tagging><TagSet>${rows.join('')}</TagSet></Tagging>`);
  const headers = { ...md5Header(body), 'content-type': 'application/xml' };
  await s3.request(
    tags.length === 0 ? { ...location, method: 'DELETE' } : { ...location, method: 'PUT', body, headers },
  );
}

/** Parses `k=v&k2=v2`, decoding escapes such as `%20`. Throws UsageError if there are no tags. */
export function readTags(text: string): readonly (readonly [key: string, value: string])[] {
  const tags = [...new URLSearchParams(text)];
  if (tags.length === 0) throw new UsageError('No tags were specified.', 'Use the format "key=value&key2=value2".');
  return tags;
}
