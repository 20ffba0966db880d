/** Decides which copy of a version has the later tags. No S3 response shows that, so the stored metadata is read. */
import { errorMessage } from '../../base/index.js';
import { changeTimeNs, replicationStatus, sentTimeNs, tagsOf, wasChanged } from '../../bucket/index.js';
import { decodeVersion, encodeObjectPath, parseXlMetaIndex } from '../../format/index.js';
import { Admin } from '../admin/admin.js';
import { literalPattern } from '../admin/pattern.js';
import type { BucketOnServer, Route } from './types.js';

interface TagHistory {
  /** The timestamp of the last change of the tags, or 0 if no change has a timestamp. */
  readonly changedNs: bigint;
  /**
   * True if every change of the tags has a timestamp. mts stores one for every change of a replicated version, whereas
   * MinIO stores one only while replication is active.
   */
  readonly isComplete: boolean;
}

/** True if the source's tags are known to be later than the target's; false also if the order is unknown. */
export async function hasLaterTags(route: Route, key: string, versionId: string): Promise<boolean> {
  const read = (side: BucketOnServer): Promise<TagHistory> =>
    tagHistory(side, key, versionId, route).catch((cause: unknown) => {
      route.signal.throwIfAborted();
      const needs = 'admin:ServerInfo and admin:InspectData';
      throw new Error(`dating the tags on ${side.s3.alias.name} needs ${needs}: ${errorMessage(cause)}`, { cause });
    });
  const [source, target] = await Promise.all([read(route.from), read(route.to)]);
  // The caller found different tags. If the timestamps are equal, one side has therefore changed its tags without
  // storing a timestamp. If the target stores one for every change, that side is the source.
  if (source.changedNs === target.changedNs) return target.isComplete;
  return source.changedNs > target.changedNs && (target.isComplete || route.isJoined);
}

async function tagHistory(
  { s3, bucket }: BucketOnServer,
  key: string,
  versionId: string,
  { isJoined, signal }: Route,
): Promise<TagHistory> {
  const admin = new Admin(s3);
  const isMts = await s3.runs(['mts'], signal);
  const path = `${encodeObjectPath(key)}/xl.meta`;
  const copies = (await admin.inspect(bucket, isMts ? path : literalPattern(path), signal))
    .flatMap(({ drive, bytes }) => (bytes && !drive.endsWith('/format.json') ? parseXlMetaIndex(bytes).versions : []))
    .filter(({ header }) => header.versionId === versionId)
    .map(decodeVersion);
  if (copies.length === 0) throw new Error('no drive has the version');
  const times = copies.flatMap((copy) => [
    wasChanged(copy, 'tags') ? changeTimeNs(copy, 'tags') : 0n,
    // MinIO stores no timestamp when all tags are removed, so use the time at which it last replicated the version.
    (isJoined && !isMts && tagsOf(copy) === '' && sentTimeNs(copy)) || 0n,
  ]);
  return {
    changedNs: times.reduce((latest, ns) => (ns > latest ? ns : latest)),
    isComplete: isMts && copies.every((copy) => replicationStatus(copy) !== undefined),
  };
}
