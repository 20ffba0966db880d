/**
 * Removes those versions of a joining site that would delete or hide a version of the members if they were replicated.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. A folder object is an empty
 * object whose key ends in `/`.
 */
import { clientEtag, clientSize } from '../../engine/content/index.js';
import type { VersionInfo } from '../../engine/store/index.js';
import { mapInOrder, mergeByKey } from '../../shared/base/index.js';
import { isBelowAny, isLocked, isReplica, lockOf, lockText, targetStatuses } from '../../shared/bucket/index.js';
import {
  INSPECTION_HEADERS,
  knownTime,
  loadVerify,
  shownByError,
  type InspectedSite,
  type JoinEffect,
  type ListedVersion,
  type S3,
} from '../../shared/client/index.js';
import { decodeVersion, isPurged, nsToMs, NULL_VERSION_ID, type Version } from '../../shared/format/index.js';
import { keyPages } from '../replication/index.js';
import { SiteError } from '../sites/index.js';
import type { Alignment } from './alignment.js';
import { alignProperties } from './properties.js';

const CONCURRENCY = 16;

interface ComparedKey {
  readonly bucket: string;
  readonly key: string;
  /** Both are newest first. */
  readonly own: readonly Version[];
  readonly theirs: readonly ListedVersion[];
}

const REASONS = {
  replaced: 'at a join, the members had another object under this version ID',
  deleted: 'at a join, the members no longer had this replicated version',
  hidden: 'it was written and deleted here before a join, and would have overwritten an object of the members',
};

/** True if this site keeps any version in the bucket. @param member undefined if the members lack the bucket */
export async function alignVersions(
  alignment: Alignment,
  bucket: string,
  member: InspectedSite | undefined,
): Promise<boolean> {
  const { excludedPrefixes } = await (member ?? alignment.joiner).s3.versioningState(bucket);
  const align = async (compared: ComparedKey): Promise<boolean> => {
    if (isBelowAny(excludedPrefixes, compared.key)) return true;
    if (member === undefined || !needsLookup(alignment, compared)) return alignKey(alignment, compared);
    return alignKey(alignment, { ...compared, theirs: await lookUp(alignment, compared) });
  };
  let keepsVersions = false;
  for await (const keeps of mapInOrder(comparedKeys(alignment, bucket, member), CONCURRENCY, align))
    keepsVersions ||= keeps;
  return keepsVersions;
}

/** Merges the two listings, so that memory does not grow with the bucket. */
async function* comparedKeys(
  { context, signal }: Alignment,
  bucket: string,
  member: InspectedSite | undefined,
): AsyncGenerator<ComparedKey, void> {
  const { s3Side } = await loadVerify();
  const listing = member ? s3Side(member.s3, bucket, { prefix: '', withBytes: false, signal }).keys() : [];
  const ownKeys = (async function* () {
    for await (const page of keyPages(context.store, bucket, { signal })) yield* page;
  })();
  const merged = mergeByKey(
    [`The listing of ${bucket}`, ownKeys],
    [`The members' listing of ${bucket}`, listing],
    ({ key }) => key,
  );
  for await (const [key, here, there] of merged) {
    const own = here?.versions.filter(({ header }) => !header.isFreeVersion).map((entry) => decodeVersion(entry));
    yield { bucket, key, own: own ?? [], theirs: there?.versions ?? [] };
  }
}

/**
 * True if the members must be asked directly for versions that their listing lacks. A listing can be incomplete: one
 * member may lag behind another, and MinIO omits `a/b` if `a` is an object.
 */
function needsLookup(alignment: Alignment, { own, theirs }: ComparedKey): boolean {
  const { members } = alignment;
  if (members.length === 1 && (theirs.length > 0 || members[0].history !== undefined)) return false;
  const listed = new Set(theirs.map(({ versionId }) => versionId));
  return own
    .filter(({ versionId }) => !listed.has(versionId))
    .some((one) => one.kind !== 'object' || one.versionId === NULL_VERSION_ID || wasShared(alignment, one));
}

/**
 * The members' versions of a key, including those that the listing missed. Asks each member for this site's version IDs
 * and, if none is found, for the key's current version.
 */
async function lookUp(alignment: Alignment, compared: ComparedKey): Promise<ListedVersion[]> {
  const found = new Map(compared.theirs.map((one) => [one.versionId, one]));
  for (const version of [...compared.own, undefined])
    for (const { s3 } of alignment.members) {
      if (version === undefined ? found.size > 0 : found.has(version.versionId)) break;
      const copy = await copyOn(s3, alignment, compared, version);
      if (copy !== undefined) found.set(copy.versionId, copy);
    }
  return [...found.values()].sort((a, b) => b.modifiedMs - a.modifiedMs);
}

/** One member's copy of the version `own`, or the member's current version of the key if `own` is undefined. */
async function copyOn(
  s3: S3,
  alignment: Alignment,
  { bucket, key }: ComparedKey,
  own: Version | undefined,
): Promise<ListedVersion | undefined> {
  const { versionId = '', modTimeNs = 0n } = own ?? {};
  // A version with the same ID is the same version, and gets this site's time. The ID `null` is reused, so a null
  // version's time must come from the response, which has whole seconds at best.
  const isNull = versionId === NULL_VERSION_ID;
  const copy = { versionId, isDeleteMarker: false, size: 0, modifiedMs: isNull ? 0 : nsToMs(modTimeNs) };
  const options = { versionId: own?.versionId, headers: INSPECTION_HEADERS, signal: alignment.signal };
  const head = await s3.head(bucket, key, options).catch(shownByError);
  if (head === 'sealed') return copy;
  if (typeof head === 'string')
    return head === 'marker' && (isNull || own?.kind !== 'object') ? { ...copy, isDeleteMarker: true } : undefined;
  const [shownMs, ownMs] = [knownTime(head).getTime(), nsToMs(modTimeNs)];
  const isSame = own !== undefined && ownMs - (ownMs % 1000) === shownMs && (!isNull || wasShared(alignment, own));
  return { ...copy, modifiedMs: isSame ? ownMs : shownMs };
}

/** True if this site is a former member, and had sent the version to a peer or received it from one. */
function wasShared({ joiner, members }: Alignment, version: Version): boolean {
  const ids = [...members.map(({ deploymentID }) => deploymentID), ...Object.keys(joiner.history?.peers ?? {})];
  const wasSent = [...targetStatuses(version)].some(
    ([arn, status]) => status === 'COMPLETED' && ids.some((id) => arn.includes(id)),
  );
  return joiner.isReturning && (wasSent || isReplica(version));
}

/** True if two null versions have the same time but other content. Replication would swap them between the sites. */
async function hasOtherContent(
  alignment: Alignment,
  { bucket, key }: ComparedKey,
  own: Version | undefined,
  copy: ListedVersion | undefined,
): Promise<boolean> {
  if (own?.kind !== 'object' || copy?.modifiedMs !== nsToMs(own.modTimeNs) || wasShared(alignment, own)) return false;
  if (copy.size !== clientSize(own)) return true;
  // Do not compare the ETags of empty objects, because MinIO shows a random one for an encrypted folder object.
  return copy.size > 0 && copy.etag !== (await clientEtag(own, { bucket, key }, { kms: alignment.context.kms }));
}

/** True if this site keeps any version of the key. */
async function alignKey(alignment: Alignment, compared: ComparedKey): Promise<boolean> {
  const { context, joiner, isDryRun, plan } = alignment;
  const { store, clock } = context;
  const { bucket, key, theirs } = compared;
  const name = `${bucket}/${key}`;
  const own = compared.own.filter(({ metaSys }) => !isPurged(metaSys));
  const listed = new Map(theirs.map((one) => [one.versionId, one]));
  const ownNull = own.find(({ versionId }) => versionId === NULL_VERSION_ID);
  const isOtherNull = await hasOtherContent(alignment, compared, ownNull, listed.get(NULL_VERSION_ID));
  const isCommon = ({ versionId, kind, modTimeNs }: Version): boolean => {
    const copy = listed.get(versionId);
    if (versionId === NULL_VERSION_ID && isOtherNull) return false;
    if (copy?.isDeleteMarker !== (kind !== 'object')) return false;
    return copy.modifiedMs === nsToMs(modTimeNs) || (copy.isDeleteMarker && versionId !== NULL_VERSION_ID);
  };
  const drop = async (version: Version, effect: JoinEffect, quarantineReason?: string): Promise<void> => {
    plan.note(joiner.name, effect, name);
    const precondition = (current: VersionInfo | undefined): void => {
      if (current !== undefined && current.modTimeNs !== version.modTimeNs)
        throw new SiteError(`${name} was written during the join; stop the clients of this site, then retry`);
    };
    if (!isDryRun)
      await store
        .under(alignment.lock)
        .delete(bucket, key, { versionId: version.versionId, isLocal: true, precondition, quarantineReason });
  };
  const [latest] = own;
  // This site has deleted a key that the members have. Removing that delete marker uncovers the versions below.
  const isUncovered = theirs.length > 0 && latest?.kind === 'delete-marker' && !isCommon(latest);
  const common = new Set<string>();
  let added: Version | undefined;
  // Remove the oldest version first, so that a retry after an interruption still finds the delete marker that hides a
  // version.
  for (const version of own.toReversed()) {
    const isReplaced = listed.has(version.versionId);
    if (isCommon(version)) {
      common.add(version.versionId);
      if (version.kind === 'object') await alignProperties(alignment, compared, version);
    } else if (version.kind !== 'object') {
      if (theirs.length > 0 || added === undefined) await drop(version, 'markersRemoved');
    } else {
      const absence = wasShared(alignment, version) ? 'deleted' : isUncovered ? 'hidden' : undefined;
      const reason = isReplaced ? 'replaced' : absence;
      const lock = lockOf(version.metaUser);
      if (reason !== undefined && !isLocked(lock, { nowMs: clock.now() })) {
        const isFolder = isReplaced && key.endsWith('/') && version.size === 0;
        await (isFolder ? drop(version, 'propertiesReplaced') : drop(version, 'versionsQuarantined', REASONS[reason]));
        continue;
      }
      if (isReplaced)
        throw new SiteError(
          `${name} is ${lockText(lock)}, and would replace the members' object; add an empty deployment instead`,
        );
      plan.noteForMembers('versionsAdded', name);
      added = version;
    }
  }
  // Drop the deletions that were still waiting for replication when this site left. They would be sent after the join.
  for (const { versionId, metaSys } of isDryRun ? [] : compared.own)
    if (isPurged(metaSys))
      await store.records.update(bucket, key, versionId, (current) =>
        current && isPurged(current.metaSys) ? 'remove' : undefined,
      );
  for (const { versionId, isDeleteMarker } of theirs)
    if (!isDeleteMarker && !common.has(versionId)) plan.note(joiner.name, 'versionsAdded', name);
  const [current] = theirs;
  if (current !== undefined && added !== undefined && nsToMs(added.modTimeNs) >= current.modifiedMs)
    plan.noteForMembers('objectsOverwritten', name);
  else if (current?.isDeleteMarker === true && latest?.kind === 'object') plan.note(joiner.name, 'objectsHidden', name);
  return added !== undefined || common.size > 0;
}
