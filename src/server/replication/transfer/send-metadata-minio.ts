/**
 * Changes tags, retention and legal hold of a replica on MinIO. For a copy onto itself MinIO clears all three, and
 * restores only what the request dates later than its own record. So ordinary S3 requests set each property by itself.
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

/** MinIO notices within 5 seconds that a target is back, and then sends a version as soon as it is read. */
const CONFLICT_WAIT_MS = 15_000;
const CONFLICT_POLL_MS = 500;

export interface MinioUpdate {
  readonly destination: Destination;
  readonly object: OutgoingObject;
  readonly clock: Clock;
  /** The target is a peer site, whose own changes replicate to this server. */
  readonly isSite: boolean;
  /** The target has received these tags before, so a difference is its own change. */
  readonly skipsTags: boolean;
  /** The version as it is here now. */
  readonly reload: () => Promise<ObjectVersion>;
  /** Whether a change here has waited long enough for a client to make a later one there. */
  readonly isLate: (changedNs: bigint) => boolean;
  /** Takes over the metadata that has prevailed there. */
  readonly adopt: (sent: ObjectVersion, metaUser: ObjectVersion['metaUser']) => Promise<void>;
  /** Schedules `repeatRevertedTags`. */
  readonly onTagsReplaced: (replaced: ReplacedTags) => void;
}

export interface ReplacedTags {
  readonly key: string;
  readonly versionId: string;
  /** What the target showed of the version before the change. */
  readonly shown: string;
}

/** A null version that was written again differs in its ETag or time. */
const shownTags = ({ etag, headers }: ObjectHead): string =>
  JSON.stringify([etag, headers['last-modified'], [...new URLSearchParams(String(headers['x-amz-tagging']))].sort()]);

/** MinIO reverts only to tags that are not empty, and only if it sends the version to a target of its own. */
function noteReplacedTags({ object, isSite, onTagsReplaced }: MinioUpdate, before: ObjectHead): void {
  if (before.headers['x-amz-tagging'] && (isSite || isReplica(object.version)))
    onTagsReplaced({ key: object.key, versionId: object.version.versionId, shown: shownTags(before) });
}

/**
 * When MinIO ends an attempt to send a version, it stores the tags that it read before that attempt, and reports that to
 * no one. A change that it has reverted in this way is made again. True if the version needs another check.
 * @param reload the version as it is here now; a client's change that MinIO has sent is part of it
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
  // Until MinIO has sent the version, a client there may have set these tags again.
  if (!hasUnsent(head)) await putProperties(destination, { key, version }, versionId, ['tags']);
  return true;
}

/** Throws if the replica lacks a change afterwards. */
export async function updateOnMinio(update: MinioUpdate, found: ObjectHead): Promise<void> {
  const { destination, object, reload } = update;
  const { key } = object;
  const inspect = async (): Promise<ObjectHead | undefined> => {
    const now = await inspectVersion(destination, key, object.version.versionId);
    return typeof now === 'object' ? now : undefined;
  };
  let [head, version]: [ObjectHead | undefined, ObjectVersion] = [found, object.version];
  // MinIO does not show when it changed a property. It sends that time with its own change, and the later one wins here.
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

/** MinIO does not retry the change of a replica. A legal hold that was set here is applied whatever is later. */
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

/** An encrypted version cannot be copied onto itself, so only MinIO's own request can show whose tags are later. */
function awaitsTargetTags({ object, isLate, isSite }: MinioUpdate, version: ObjectVersion, head: ObjectHead): boolean {
  const sendsBack = isSite || isReplica(version);
  return object.encryption !== undefined && sendsBack && hasUnsent(head) && isLate(changeTimeNs(version, 'tags'));
}

interface Conflict {
  readonly version: ObjectVersion;
  readonly head: ObjectHead;
  readonly changed: readonly ReplicatedProperty[];
  readonly contested: readonly ReplicatedProperty[];
}

/** Makes the change whatever is later. */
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
    // The policy that MinIO documents for replication does not allow PutObjectTagging.
    if (!isS3Error(error, 'AccessDenied') || object.encryption !== undefined) throw error;
  }
  const timeOf = changeTimes(conflict, clock.now());
  await copyOntoItself(destination, copy, timeOf);
  let after = await inspect();
  if (after !== undefined && differences(copy.version, after).includes('tags')) {
    await copyOntoItself(destination, copy, () => timeOf('retention') + 1n);
    after = await inspect();
  }
  // A copy clears a lock that an earlier copy has dated as late.
  if (after !== undefined)
    await putProperties(destination, copy, version.versionId, differences(copy.version, after), after);
}

/** Only a copy onto itself makes MinIO compare the times. A property that it clears was changed there later. */
async function settleByTime(
  update: MinioUpdate,
  conflict: Conflict,
  inspect: () => Promise<ObjectHead | undefined>,
): Promise<void> {
  const { destination, object, adopt, clock } = update;
  const { version, head, changed, contested } = conflict;
  // MinIO compares no times for empty tags, so a removal sends the tags that it would remove.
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

/** What the replica must take over: the changes that were made here, and whatever protects it more. */
function outdated({ isSite, skipsTags }: MinioUpdate, version: ObjectVersion, head: ObjectHead): ReplicatedProperty[] {
  const unsent = unsentChanges(version);
  const hasEnded = (lockOf(version.metaUser).retention?.untilMs ?? Infinity) <= Date.now();
  return differences(version, head).filter((property) => {
    if (property === 'retention' && hasEnded) return false;
    if (property === 'tags' && skipsTags) return false;
    if (unsent.includes(property)) return true;
    // A resync, which has no unsent changes, also repairs tags. A site's are later than those that never changed here.
    if (property === 'tags') return unsent.length === 0 && (!isSite || wasChanged(version, property));
    return !weakens(version, head, property);
  });
}

const lockOn = ({ headers }: ObjectHead): ReturnType<typeof lockOf> =>
  lockOf(new Map(Object.entries(headers).map(([name, value]) => [name, String(value)])));

function weakens(version: ObjectVersion, head: ObjectHead, property: ReplicatedProperty): boolean {
  return property !== 'tags' && weakensLock(lockOn(head), lockOf(version.metaUser), property);
}

/** The replica as it must be: its own state with the changed properties of the version. */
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
 * By the target's clock: the true time of a contested lock, and for what must stay a time later than all it has. But this
 * site's tags get no later time than they have here, because MinIO keeps it for tags that it reverts, and sends it with them.
 */
function changeTimes(
  { version, head, changed, contested }: Conflict,
  nowMs: number,
): (property: ReplicatedProperty) => bigint {
  const targetMs = Date.parse(head.headers.date ?? '') || nowMs;
  // The header has whole seconds.
  const aheadMs = targetMs > nowMs ? targetMs + 1000 - nowMs : 0;
  return (property) => {
    const ownNs = changeTimeNs(version, property);
    // The other sites would accept reverted tags with an equal time.
    if (property === 'tags' && changed.includes('tags')) return ownNs - 1n;
    if (property === 'tags' && !differences(version, head).includes('tags')) return ownNs;
    return (contested.includes(property) ? ownNs : msToNs(nowMs)) + msToNs(aheadMs);
  };
}
