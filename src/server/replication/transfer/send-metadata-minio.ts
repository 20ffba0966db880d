/**
 * Changes the tags, retention and legal hold of a replica on a target that runs MinIO. When an object is copied onto
 * itself, MinIO clears all three, and restores only those whose timestamp in the request is later than the timestamp
 * that MinIO has stored. So where possible, each property is set with its own ordinary S3 request.
 *
 * A property is one of these three, and a lock is a retention or a legal hold. "Here" is this server. A property is
 * contested if the target's value may be later than the change here. A copy is a CopyObject request of a version onto
 * itself. A change is unsent until the server on which it was made has replicated it.
 */
import { pause, type Clock } from '../../../shared/base/index.js';
import {
  REPLICATED_PROPERTIES,
  changeTimeNs,
  isReplica,
  lockOf,
  tagsOf,
  unsentChanges,
  wasChanged,
  weakensLock,
  withLock,
  type ReplicatedProperty,
} from '../../../shared/bucket/index.js';
import { isS3Error, TransferRefusal, type Destination, type ObjectHead } from '../../../shared/client/index.js';
import { msToNs, type ObjectVersion } from '../../../shared/format/index.js';
import { inspectVersion } from './inspect.js';
import type { OutgoingObject } from './outgoing.js';
import { copyOntoItself, differences, putProperties } from './send-metadata.js';

/**
 * How long to wait for MinIO to replicate a change of its own to this server. MinIO notices within 5 seconds that this
 * server is reachable again, and then sends a version as soon as that version is read on MinIO.
 */
const CONFLICT_WAIT_MS = 15_000;
const CONFLICT_POLL_MS = 500;

export interface MinioUpdate {
  readonly destination: Destination;
  readonly object: OutgoingObject;
  readonly clock: Clock;
  /** The target is a peer site, whose own changes replicate to this server. */
  readonly isSite: boolean;
  /** The target has received these tags before, so different tags there are a change that was made on the target. */
  readonly skipsTags: boolean;
  /** The version as it is here now. */
  readonly reload: () => Promise<ObjectVersion>;
  /** Whether a change here has waited long enough for a client to have made a later one on the target. */
  readonly isLate: (changedNs: bigint) => boolean;
  /** Applies the target's metadata here, after the target's change has turned out to be the later one. */
  readonly adopt: (sent: ObjectVersion, metaUser: ObjectVersion['metaUser']) => Promise<void>;
  /** Schedules `repeatRevertedTags`. */
  readonly onTagsReplaced: (replaced: ReplacedTags) => void;
}

export interface ReplacedTags {
  readonly key: string;
  readonly versionId: string;
  /** The result of `shownTags` for the target's version before its tags were replaced. */
  readonly shown: string;
}

/** Identifies the target's version and its tags. The ETag and time reveal a null version that was written again. */
const shownTags = ({ etag, headers }: ObjectHead): string =>
  JSON.stringify([etag, headers['last-modified'], [...new URLSearchParams(String(headers['x-amz-tagging']))].sort()]);

/**
 * Schedules a later check if MinIO could revert the change of tags (see `repeatRevertedTags`). That can happen only if
 * the earlier tags were not empty, and MinIO itself replicates the version to another server.
 */
function noteReplacedTags({ object, isSite, onTagsReplaced }: MinioUpdate, before: ObjectHead): void {
  if (before.headers['x-amz-tagging'] && (isSite || isReplica(object.version)))
    onTagsReplaced({ key: object.key, versionId: object.version.versionId, shown: shownTags(before) });
}

/**
 * Repeats a change of tags that MinIO has reverted. When MinIO ends an attempt to replicate a version, it silently
 * stores the tags that it read before that attempt, which undoes a change made in between. Returns true if the version
 * needs another check.
 * @param reload reads the version here again, including any change that MinIO has sent meanwhile
 */
export async function repeatRevertedTags(
  destination: Destination,
  { key, versionId, shown }: ReplacedTags,
  reload: () => Promise<ObjectVersion | undefined>,
): Promise<boolean> {
  const head = await inspectVersion(destination, key, versionId);
  if (typeof head !== 'object' || shownTags(head) !== shown) return false;
  const version = await reload();
  if (version === undefined || !differences(version, head).includes('tags')) return false;
  // While MinIO has an unsent change, a client there may have set the old tags on purpose, so leave them for now.
  if (!hasUnsent(head)) await putProperties(destination, { key, version }, versionId, ['tags']);
  return true;
}

/** Sends the changed properties to the replica, whose HEAD response is `found`. Throws if a change is not applied. */
export async function updateOnMinio(update: MinioUpdate, found: ObjectHead): Promise<void> {
  const { destination, object, reload } = update;
  const { key } = object;
  const inspect = async (): Promise<ObjectHead | undefined> => {
    const now = await inspectVersion(destination, key, object.version.versionId);
    return typeof now === 'object' ? now : undefined;
  };
  let [head, version]: [ObjectHead | undefined, ObjectVersion] = [found, object.version];
  // A HEAD does not show when MinIO changed a property. If MinIO has an unsent change, wait for it: it arrives with its
  // time, and the later change then wins here.
  const waitMs = isReplica(version) ? CONFLICT_WAIT_MS : 0;
  for (let waitedMs = 0; head && hasUnsent(head) && waitedMs < waitMs; waitedMs += CONFLICT_POLL_MS) {
    if (outdated(update, version, head).length === 0) return;
    await pause(CONFLICT_POLL_MS, destination.signal);
    destination.signal.throwIfAborted();
    head = await inspect();
    version = await reload();
  }
  if (head === undefined) return;
  const before = head;
  const changed = outdated(update, version, head);
  if (changed.length === 0) return;
  const contested = changed.filter((property) => isContested(update, version, before, property));
  if (hasUnsent(head) && changed.some((one) => !contested.includes(one) && weakens(version, before, one)))
    throw new Error('the target has a change of this version that it has not sent yet; its lock stays until then');
  if (changed.includes('tags') && awaitsTargetTags(update, version, head)) {
    await putProperties(
      destination,
      { key, version },
      version.versionId,
      changed.filter((one) => one !== 'tags'),
      head,
    );
    throw new TransferRefusal(
      'the target has a change of this version that it has not sent yet; its tags stay until then',
    );
  }
  if (contested.length > 0) return settleByTime(update, { version, head, changed, contested }, inspect);
  await setProperties(update, { version, head, changed, contested }, inspect);
  const after = await inspect();
  const lost = after === undefined ? [] : differences(version, after).filter((property) => changed.includes(property));
  if (lost.length > 0) throw new Error(`the target accepted a change of ${lost.join(' and ')}, but did not apply it`);
  if (changed.includes('tags')) noteReplacedTags(update, before);
}

/**
 * True if the target's value may be later than the change here, so that MinIO must compare the times in a copy. Only
 * tags and the lifting of a legal hold are compared in this way; a legal hold that was set here is always applied.
 * Always false for an encrypted version, which cannot be copied onto itself.
 */
function isContested(
  { object, isLate, isSite }: MinioUpdate,
  version: ObjectVersion,
  head: ObjectHead,
  property: ReplicatedProperty,
): boolean {
  const isComparable =
    property === 'tags'
      ? Boolean(tagsOf(version) || head.headers['x-amz-tagging'])
      : property === 'legalHold' && weakens(version, head, property);
  const mayBeEarlier = unsentChanges(version).includes(property) ? isLate(changeTimeNs(version, property)) : isSite;
  return isComparable && mayBeEarlier && object.encryption === undefined;
}

/**
 * True if the tags must wait until MinIO has sent its own change. That replication request carries the time of MinIO's
 * change, and so shows which side's tags are later. Otherwise `settleByTime` asks MinIO, but it cannot in two cases:
 * - An encrypted version cannot be copied onto itself.
 * - For a removal, the answer is whether MinIO still has its tags after the copy. An attempt of MinIO to replicate the
 *   version also writes them back, so later tags would look earlier and be removed.
 */
function awaitsTargetTags({ object, isLate, isSite }: MinioUpdate, version: ObjectVersion, head: ObjectHead): boolean {
  const canAsk = object.encryption === undefined && tagsOf(version) !== '';
  const sendsBack = isSite || isReplica(version);
  return !canAsk && sendsBack && hasUnsent(head) && isLate(changeTimeNs(version, 'tags'));
}

interface Conflict {
  readonly version: ObjectVersion;
  readonly head: ObjectHead;
  readonly changed: readonly ReplicatedProperty[];
  readonly contested: readonly ReplicatedProperty[];
}

/** Applies the changed properties on the target, without comparing times. */
async function setProperties(
  { destination, object, clock }: MinioUpdate,
  conflict: Conflict,
  inspect: () => Promise<ObjectHead | undefined>,
): Promise<void> {
  const { version, head, changed } = conflict;
  const copy = { ...object, version: merged(version, head, changed) };
  try {
    return await putProperties(destination, copy, version.versionId, changed, head);
  } catch (error) {
    // The policy that MinIO documents for replication does not allow PutObjectTagging, so use a copy instead.
    if (!isS3Error(error, 'AccessDenied') || object.encryption !== undefined) throw error;
  }
  const timeOf = changeTimes(conflict, clock.now());
  await copyOntoItself(destination, copy, timeOf);
  let after = await inspect();
  if (after !== undefined && differences(copy.version, after).includes('tags')) {
    await copyOntoItself(destination, copy, () => timeOf('retention') + 1n);
    after = await inspect();
  }
  // The copy clears a retention or legal hold to which an earlier copy gave an equal or later time. Set it again.
  if (after !== undefined)
    await putProperties(destination, copy, version.versionId, differences(copy.version, after), after);
}

/**
 * Lets MinIO decide which side's change is later, by copying the version onto itself with the times of the changes. If
 * MinIO does not apply a property, its own change was later and is adopted here.
 */
async function settleByTime(
  update: MinioUpdate,
  conflict: Conflict,
  inspect: () => Promise<ObjectHead | undefined>,
): Promise<void> {
  const { destination, object, adopt, clock } = update;
  const { version, head, changed, contested } = conflict;
  // MinIO compares no times for empty tags. To find out whether a removal of the tags here is the later change, send
  // the target's own tags with the time of the removal, and see whether MinIO applies them.
  const isRemoval = contested.includes('tags') && tagsOf(version) === '';
  const sent = merged(
    version,
    head,
    changed.filter((property) => property !== 'tags' || !isRemoval),
  );
  await copyOntoItself(destination, { ...object, version: sent }, changeTimes(conflict, clock.now()));
  const after = await inspect();
  if (after === undefined) return;
  const isApplied = (property: ReplicatedProperty): boolean =>
    property === 'tags' ? !differences(sent, after).includes('tags') : lockOn(after).legalHold === 'OFF';
  const later = contested.filter((property) => !isApplied(property));
  const wanted = merged(
    version,
    head,
    changed.filter((property) => !later.includes(property)),
  );
  await setProperties(
    update,
    { version: wanted, head: after, changed: differences(wanted, after), contested: [] },
    inspect,
  );
  if (changed.includes('tags') && !later.includes('tags')) noteReplacedTags(update, head);
  const kept = REPLICATED_PROPERTIES.filter((property) => !later.includes(property));
  if (later.length > 0) await adopt(version, merged(version, head, kept).metaUser);
}

export const hasUnsent = ({ headers }: ObjectHead): boolean =>
  /^(PENDING|FAILED)$/.test(String(headers['x-amz-replication-status']));

/**
 * The properties to send. Of those that differ on the replica, these are the ones with an unsent change here, any lock
 * that would not be weakened by sending it, and the tags in a resync.
 */
function outdated({ isSite, skipsTags }: MinioUpdate, version: ObjectVersion, head: ObjectHead): ReplicatedProperty[] {
  const unsent = unsentChanges(version);
  const hasEnded = (lockOf(version.metaUser).retention?.untilMs ?? Infinity) <= Date.now();
  return differences(version, head).filter((property) => {
    if (property === 'retention' && hasEnded) return false;
    if (property === 'tags' && skipsTags) return false;
    if (unsent.includes(property)) return true;
    // Without unsent changes, this is a resync, which compares every version and also repairs tags. But if the tags
    // never changed here, a peer site's different tags are the later ones.
    if (property === 'tags') return unsent.length === 0 && (!isSite || wasChanged(version, property));
    return !weakens(version, head, property);
  });
}

const lockOn = ({ headers }: ObjectHead): ReturnType<typeof lockOf> =>
  lockOf(new Map(Object.entries(headers).map(([name, value]) => [name, String(value)])));

function weakens(version: ObjectVersion, head: ObjectHead, property: ReplicatedProperty): boolean {
  return property !== 'tags' && weakensLock(lockOn(head), lockOf(version.metaUser), property);
}

/** The wanted state of the replica: its current state, with the `changed` properties taken from `version`. */
function merged(version: ObjectVersion, head: ObjectHead, changed: readonly ReplicatedProperty[]): ObjectVersion {
  const [own, remote] = [lockOf(version.metaUser), lockOn(head)];
  const metaUser = withLock(new Map([...version.metaUser].filter(([name]) => !/^x-amz-tagging$/i.test(name))), {
    retention: (changed.includes('retention') ? own : remote).retention,
    legalHold: (changed.includes('legalHold') ? own : remote).legalHold,
  });
  const tags = changed.includes('tags') ? tagsOf(version) : String(head.headers['x-amz-tagging'] ?? '');
  return { ...version, metaUser: tags === '' ? metaUser : metaUser.set('X-Amz-Tagging', tags) };
}

/**
 * The time to send with each property in a copy. A contested lock gets the time of its change. Any other lock gets the
 * current time, so that MinIO keeps it, and so do tags that exist only on the target and are to stay. These times are
 * adjusted to the target's clock. This server's tags never get a later time than they have here: if MinIO reverted
 * them, it would replicate the old tags with that later time, and the old tags would win.
 */
function changeTimes(
  { version, head, changed, contested }: Conflict,
  nowMs: number,
): (property: ReplicatedProperty) => bigint {
  const targetMs = Date.parse(head.headers.date ?? '') || nowMs;
  // The Date header has whole seconds, so the target's clock may be up to a second further ahead.
  const aheadMs = targetMs > nowMs ? targetMs + 1000 - nowMs : 0;
  return (property) => {
    const ownNs = changeTimeNs(version, property);
    // Date changed tags one nanosecond earlier than here. If MinIO reverts them, it replicates the old tags with this
    // time, and the other sites would accept those if the times were equal.
    if (property === 'tags' && changed.includes('tags')) return ownNs - 1n;
    if (property === 'tags' && !differences(version, head).includes('tags')) return ownNs;
    return (contested.includes(property) ? ownNs : msToNs(nowMs)) + msToNs(aheadMs);
  };
}
