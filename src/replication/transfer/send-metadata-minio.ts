/**
 * Changes tags, retention and legal hold of a replica on MinIO. For a copy onto itself MinIO clears all three, and
 * restores only what the request dates later than its own record. So ordinary S3 requests set each property by itself.
 */
import { pause } from '../../base/index.js';
import { lockOf, tagsOf, unsentChanges, weakensLock, withLock, type ReplicatedProperty } from '../../bucket/index.js';
import { isS3Error, type ObjectHead } from '../../client/index.js';
import type { ObjectVersion } from '../../format/index.js';
import type { Destination } from './destination.js';
import { inspectVersion } from './inspect.js';
import type { OutgoingObject } from './outgoing.js';
import { copyOntoItself, differences, putProperties } from './send-metadata.js';

/** MinIO notices within 5 seconds that a target is back, and then sends a version as soon as it is read. */
const CONFLICT_WAIT_MS = 15_000;
const CONFLICT_POLL_MS = 500;

interface MinioUpdate {
  readonly destination: Destination;
  readonly object: OutgoingObject;
  /** The version as it is here now. */
  readonly reload: () => Promise<ObjectVersion>;
}

/** Throws if the replica lacks a change afterwards. */
export async function updateOnMinio({ destination, object, reload }: MinioUpdate, found: ObjectHead): Promise<void> {
  const { key } = object;
  const inspect = async (): Promise<ObjectHead | undefined> => {
    const now = await inspectVersion(destination, key, object.version.versionId);
    return typeof now === 'object' ? now : undefined;
  };
  let [head, version]: [ObjectHead | undefined, ObjectVersion] = [found, object.version];
  // MinIO does not show when it changed a property. It sends that time with its own change, and the later one wins here.
  for (let waitedMs = 0; head && hasUnsent(head) && waitedMs < CONFLICT_WAIT_MS; waitedMs += CONFLICT_POLL_MS) {
    if (outdated(version, head).length === 0) return;
    await pause(CONFLICT_POLL_MS, destination.signal);
    destination.signal.throwIfAborted();
    head = await inspect();
    version = await reload();
  }
  if (head === undefined) return;
  const before = head;
  const changed = outdated(version, head);
  if (changed.length === 0) return;
  if (hasUnsent(head) && changed.some((property) => weakens(version, before, property)))
    throw new Error('the target has a change of this version that it has not sent yet; its lock stays until then');
  try {
    await putProperties(destination, { key, version }, version.versionId, changed, head);
  } catch (error) {
    // The policy that MinIO documents for replication does not allow PutObjectTagging.
    if (!isS3Error(error, 'AccessDenied') || object.encryption !== undefined) throw error;
    await copyOntoItself(destination, { ...object, version: merged(version, head, changed) }, laterThan(head));
  }
  const after = await inspect();
  const lost = after === undefined ? [] : differences(version, after).filter((property) => changed.includes(property));
  if (lost.length > 0) throw new Error(`the target accepted a change of ${lost.join(' and ')}, but did not apply it`);
}

const hasUnsent = ({ headers }: ObjectHead): boolean =>
  /^(PENDING|FAILED)$/.test(String(headers['x-amz-replication-status']));

/** What the replica must take over: the changes that were made here, and whatever protects it more. */
function outdated(version: ObjectVersion, head: ObjectHead): ReplicatedProperty[] {
  const unsent = unsentChanges(version);
  const hasEnded = (lockOf(version.metaUser).retention?.untilMs ?? Infinity) <= Date.now();
  return differences(version, head).filter((property) => {
    if (property === 'retention' && hasEnded) return false;
    if (unsent.includes(property)) return true;
    // A resync, which has no unsent changes, also repairs tags.
    if (property === 'tags') return unsent.length === 0;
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
  return { ...version, metaUser: metaUser.set('X-Amz-Tagging', tags) };
}

/** Later than every time that the target has recorded, whatever its clock shows. */
function laterThan({ headers }: ObjectHead): number {
  const [nowMs, targetMs] = [Date.now(), Date.parse(headers.date ?? '') || 0];
  return targetMs > nowMs ? targetMs + 1000 + (nowMs % 1000) : nowMs;
}
