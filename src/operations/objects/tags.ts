/** Tags of buckets, objects and their versions. */
import { UsageError } from '../../base/index.js';
import { list } from './list.js';
import { chooseVersion } from './open-object.js';
import { escapeXml, md5Header } from '../../client/index.js';
import { namedKeys, type RemotePlace } from '../transfer/place.js';

export interface TagChoice {
  readonly isRecursive: boolean;
  readonly withVersions: boolean;
  /** Leaves out what is in folders. */
  readonly excludesFolders: boolean;
  readonly versionId: string | undefined;
  readonly rewindTo: Date | undefined;
  readonly signal: AbortSignal;
}

/** A bucket where the key is empty. */
export interface Taggable extends RemotePlace {
  readonly versionId: string | undefined;
}

/** What a command about tags is meant for. Throws a UsageError where there is nothing. */
export async function* taggables(place: RemotePlace, choice: TagChoice): AsyncGenerator<Taggable> {
  const { isRecursive, withVersions, excludesFolders, versionId, rewindTo, signal } = choice;
  if (!isRecursive && !withVersions) {
    yield { ...place, versionId: await chooseVersion(place, { versionId, rewindTo, signal }) };
    return;
  }
  const isMeant = isRecursive ? await namedKeys(place, signal, withVersions) : (key: string) => key === place.key;
  let isThere = false;
  for await (const entry of list(place, { isRecursive: true, withVersions, rewindTo, signal })) {
    // The key itself comes first.
    if (!isRecursive && !isMeant(entry.key)) break;
    if (entry.isDeleteMarker === true || !isMeant(entry.key)) continue;
    isThere = true;
    if (excludesFolders && entry.key.includes('/')) continue;
    yield { ...place, key: entry.key, versionId: entry.versionId };
  }
  if (!isThere && place.key !== '') throw new UsageError('Object does not exist');
}

export function tagsOf({ s3, bucket, key, versionId }: Taggable): Promise<Readonly<Record<string, string>>> {
  return s3.tagsOf(bucket, key, versionId);
}

/** Replaces those that are there; none removes them. */
export async function setTags(
  { s3, bucket, key, versionId }: Taggable,
  tags: readonly (readonly [key: string, value: string])[],
): Promise<void> {
  const place = { bucket, key, query: { tagging: '', versionId } };
  const rows = tags.map(
    ([name, value]) => `<Tag><Key>${escapeXml(name)}</Key><Value>${escapeXml(value)}</Value></Tag>`,
  );
  const body = Buffer.from(`<Tagging><TagSet>${rows.join('')}</TagSet></Tagging>`);
  const headers = { ...md5Header(body), 'content-type': 'application/xml' };
  const answer = await s3.request(
    tags.length === 0 ? { ...place, method: 'DELETE' } : { ...place, method: 'PUT', body, headers },
  );
  answer.body.resume();
}

/** Reads `k=v&k2=v2`, with `%20` and its like. Throws a UsageError where there is none. */
export function readTags(text: string): readonly (readonly [key: string, value: string])[] {
  const tags = [...new URLSearchParams(text)];
  if (tags.length === 0) throw new UsageError('No tags were specified.', 'Use the format "key=value&key2=value2".');
  return tags;
}
