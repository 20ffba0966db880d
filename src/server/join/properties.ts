/**
 * Adjusts the tags and locks of a version that both this site and the members have, before this site joins them. The
 * members are the existing sites of the site replication. Their values prevail, unless this site has a stronger lock.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  isLocked,
  lockOf,
  REPLICATED_PROPERTIES,
  replicationStatus,
  tagsOf,
  wasChanged,
  weakensLock,
  withChangeTime,
  withUnsentChanges,
  type ReplicatedProperty,
} from '../../shared/bucket/index.js';
import { isS3Error, parseResponse, readText, textOf, type XmlElement } from '../../shared/client/index.js';
import type { ObjectVersion } from '../../shared/format/index.js';
import type { Alignment } from './alignment.js';

/**
 * Replaces the version's tags with the members' tags. Its retention and legal hold, unless they are stronger than the
 * members', are backdated to the version's own time, so that replication cannot weaken the members' lock.
 */
export async function alignProperties(
  alignment: Alignment,
  { bucket, key }: { readonly bucket: string; readonly key: string },
  version: ObjectVersion,
): Promise<void> {
  const { context, joiner, members, isDryRun, plan } = alignment;
  const isDated = REPLICATED_PROPERTIES.some((property) => wasChanged(version, property));
  // A version with a replication status records the time of each change of its tags or lock. Without such a time they
  // are unchanged, and need no comparison.
  if (!isDated && replicationStatus(version) !== undefined) return;
  const tags = await members[0].s3.tagsOf(bucket, key, version.versionId);
  const differs = !isDeepStrictEqual({ ...tags }, Object.fromEntries(new URLSearchParams(tagsOf(version))));
  if (differs) plan.note(joiner.name, 'propertiesReplaced', `${bucket}/${key}`);
  const stronger = await strongerLocks(alignment, bucket, key, version);
  if (stronger.length > 0) plan.noteForMembers('locksAdded', `${bucket}/${key}`);
  if (isDryRun || !(differs || isDated)) return;
  await context.store.records.update(bucket, key, version.versionId, (current) => {
    if (current?.kind !== 'object') return undefined;
    const metaUser = new Map([...current.metaUser].filter(([name]) => name.toLowerCase() !== 'x-amz-tagging'));
    if (Object.keys(tags).length > 0) metaUser.set('X-Amz-Tagging', new URLSearchParams(tags).toString());
    let metaSys = withUnsentChanges(current.metaSys, stronger);
    for (const property of REPLICATED_PROPERTIES)
      if (!stronger.includes(property)) metaSys = withChangeTime(metaSys, property, current.modTimeNs);
    return { ...current, metaUser, metaSys };
  });
}

/** The retention and legal hold here that protect more than the members'. Dropping them would bypass Object Lock. */
async function strongerLocks(
  { context, members, signal }: Alignment,
  bucket: string,
  key: string,
  { versionId, metaUser }: ObjectVersion,
): Promise<ReplicatedProperty[]> {
  const own = lockOf(metaUser);
  if (!isLocked(own, { nowMs: context.clock.now() })) return [];
  // Read the lock with its own requests, because a HEAD would need the key of an SSE-C object.
  const read = async (resource: string): Promise<XmlElement | undefined> => {
    try {
      const query = { [resource]: '', versionId };
      return parseResponse(
        await readText((await members[0].s3.request({ method: 'GET', bucket, key, query, signal })).body),
      );
    } catch (error) {
      if (isS3Error(error, 'NoSuchObjectLockConfiguration')) return undefined;
      throw error;
    }
  };
  const [retention, hold] = await Promise.all(['retention', 'legal-hold'].map(read));
  const theirs = lockOf(
    new Map([
      ['x-amz-object-lock-mode', textOf(retention, 'Mode')],
      ['x-amz-object-lock-retain-until-date', textOf(retention, 'RetainUntilDate')],
      ['x-amz-object-lock-legal-hold', textOf(hold, 'Status')],
    ]),
  );
  return (['retention', 'legalHold'] as const).filter(
    (name) => weakensLock(own, theirs, name) && !weakensLock(theirs, own, name),
  );
}
