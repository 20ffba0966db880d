/**
 * Replicates the null version, which is the version that a write creates while versioning is not enabled. Unlike other
 * versions it can be overwritten, so the destination may have a different object under the same version ID. For the
 * same reason, status 412 for a PUT or 204 for a DELETE does not prove that the destination is up to date.
 */
import { PLACEHOLDER_TIME_NS } from '../../../shared/bucket/index.js';
import {
  exchange,
  knownTime,
  protocolHeaders,
  TransferRefusal,
  type Destination,
  type ObjectHead,
  type Outcome,
} from '../../../shared/client/index.js';
import { nsToMs, nsToRfc3339, NULL_VERSION_ID } from '../../../shared/format/index.js';
import { inspectVersion, isMts, listedVersions, type Lookup } from './inspect.js';
import type { OutgoingObject } from './outgoing.js';
import { deleteVersion } from './send-deletion.js';
import { sendObject } from './send-object.js';

interface NullVersion {
  readonly destination: Destination;
  readonly key: string;
  /** The destination is a peer site, which may have received a later null version from a third site. */
  readonly isSite: boolean;
}

const seconds = (ms: number): number => Math.floor(ms / 1000);

type Order = 'absent' | 'earlier' | 'same' | 'later' | 'unknown';

/**
 * True if the destination's null version may be replaced even if it is the later one. Outside site replication, that
 * holds if it is a replica, because it then came from this server, or a delete marker, because no data is lost.
 */
const isReplaceable = ({ isSite }: NullVersion, found: Lookup): boolean =>
  !isSite && (typeof found === 'object' ? found.headers['x-amz-replication-status'] === 'REPLICA' : found === 'marker');

/**
 * Whether the destination's null version is earlier or later than `thanMs`. Callers must not replace a `later` one. A
 * later version that may be replaced (see `isReplaceable`) is reported as `earlier`.
 */
export async function compareNullVersion(subject: NullVersion, found: Lookup, thanMs: number): Promise<Order> {
  if (found === 'absent' || found === 'unknown') return found;
  if (found === 'marker' && !subject.isSite) return 'earlier';
  const shownMs = typeof found === 'object' ? knownTime(found).getTime() : undefined;
  const thereMs = shownMs !== undefined && seconds(shownMs) !== seconds(thanMs) ? shownMs : await listedTimeMs(subject);
  if (thereMs === 'unknown') return thereMs;
  if (thereMs === thanMs) return 'same';
  return thereMs > thanMs && !isReplaceable(subject, found) ? 'later' : 'earlier';
}

/**
 * The time of the destination's null version. Only a listing has milliseconds, and the times of delete markers and
 * SSE-C objects. The time can be unknown, because MinIO does not list `a/b` if `a` is an object.
 */
async function listedTimeMs({ destination, key }: NullVersion): Promise<number | 'unknown'> {
  for await (const one of listedVersions(destination, key))
    if (one !== 'unknown' && one.versionId === NULL_VERSION_ID) return one.modifiedAt.getTime();
  return 'unknown';
}

/**
 * False if the destination's null version was written after the deletion. Throws if that is unknown, unless the
 * destination runs mts, which compares the times itself.
 */
export async function mayDeleteNullVersion(subject: NullVersion, found: Lookup, deletedMs: number): Promise<boolean> {
  const order = await compareNullVersion(subject, found, deletedMs);
  if (order !== 'unknown' || isReplaceable(subject, found) || isMts(subject.destination)) return order !== 'later';
  throw new TransferRefusal(
    'the null version on the target may be later than this deletion; allow s3:GetObject and s3:ListBucketVersions, ' +
      'or delete it there',
  );
}

/** Overwrites the destination's null version, whose HEAD response is `before`. Throws if the old version stays. */
export async function replaceNullVersion(
  destination: Destination,
  object: OutgoingObject,
  before: ObjectHead,
): Promise<Outcome> {
  const { key, etag, version } = object;
  // Omit the ETag: MinIO refuses a replica with the ETag that it already has, even if time and metadata differ.
  const omitsEtag = !isMts(destination) && (before.etag === etag || object.size === 0);
  const outcome = await sendObject(destination, omitsEtag ? { ...object, etag: '' } : object);
  if (outcome.wasSent && !omitsEtag) return outcome;
  const after = await inspectVersion(destination, key, NULL_VERSION_ID);
  const order = await compareNullVersion({ destination, key, isSite: true }, after, nsToMs(version.modTimeNs));
  if (order === 'earlier') throw new TransferRefusal('the target kept its earlier null version');
  const hasOwnEtag = omitsEtag && order !== 'later' && typeof after === 'object' && after.etag !== etag;
  return hasOwnEtag && object.size > 0 ? sendObject(destination, object) : outcome;
}

/**
 * Deletes the null version on the destination. Returns false if the destination has a later null version, which stays.
 * Throws if the destination keeps an earlier one.
 * @param atNs when the version was deleted on this server
 * @param writtenNs when the deleted version was written
 */
export async function deleteNullVersion(
  subject: NullVersion,
  found: Lookup,
  atNs: bigint,
  writtenNs?: bigint,
): Promise<boolean> {
  const { destination, key, isSite } = subject;
  // Choose the time after which the destination's null version counts as later and stays. For a peer site, that is the
  // time of the deletion. On any other target, a version that a client wrote there must stay if it is newer than the
  // deleted version, because this server has no copy of that client's data.
  const deletedNs = isSite || writtenNs === undefined || isReplaceable(subject, found) ? atNs : writtenNs + 1_000_000n;
  if (!(await mayDeleteNullVersion(subject, found, nsToMs(deletedNs)))) return false;
  // Asked to delete a null delete marker, MinIO writes the marker again. So overwrite the marker with an empty object
  // first, which MinIO does delete.
  if (
    found === 'marker' &&
    !isMts(destination) &&
    (await inspectVersion(destination, key, NULL_VERSION_ID)) === found
  ) {
    const headers = { ...protocolHeaders(destination), 'x-minio-source-mtime': nsToRfc3339(PLACEHOLDER_TIME_NS) };
    const query = { versionId: NULL_VERSION_ID };
    await exchange(destination, key, { method: 'PUT', query, headers, body: new Uint8Array() });
  }
  await deleteVersion(destination, key, NULL_VERSION_ID, deletedNs);
  if (found === 'absent' || isMts(destination)) return true;
  const after = await inspectVersion(destination, key, NULL_VERSION_ID);
  if ((await compareNullVersion({ ...subject, isSite: true }, after, nsToMs(deletedNs) + 1)) === 'earlier')
    throw new TransferRefusal('the target accepted the deletion of the null version, but did not apply it');
  return true;
}
