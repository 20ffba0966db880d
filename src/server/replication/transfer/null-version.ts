/** The null version is the only one that can be replaced, so its ID and a status of 204 or 412 prove nothing. */
import {
  exchange,
  knownTime,
  protocolHeaders,
  TransferRefusal,
  type Destination,
  type ObjectHead,
  type Outcome,
} from '../../../shared/client/index.js';
import { nsToMs, NULL_VERSION_ID } from '../../../shared/format/index.js';
import { inspectVersion, isMts, listedVersions, type Found } from './inspect.js';
import type { OutgoingObject } from './outgoing.js';
import { deleteVersion } from './send-deletion.js';
import { sendObject } from './send-object.js';

interface NullVersion {
  readonly destination: Destination;
  readonly key: string;
  /** The destination is a peer site, where a later replica can come from a third one. */
  readonly isSite: boolean;
}

const seconds = (ms: number): number => Math.floor(ms / 1000);

/** How the destination's null version relates to a time. A `later` one must stay. Undefined: equal, absent or unknown. */
export async function compareNullVersion(
  { destination, key, isSite }: NullVersion,
  found: Found,
  thanMs: number,
): Promise<'earlier' | 'later' | undefined> {
  const head = typeof found === 'object' ? found : undefined;
  if (found === 'absent' || (head === undefined && !isSite)) return undefined;
  const shownMs = head && knownTime(head).getTime();
  const isDecided = shownMs !== undefined && seconds(shownMs) !== seconds(thanMs);
  const thereMs = isDecided ? shownMs : await listedTimeMs(destination, key);
  if (thereMs === undefined || thereMs === thanMs) return undefined;
  return thereMs > thanMs && (isSite || head?.headers['x-amz-replication-status'] !== 'REPLICA') ? 'later' : 'earlier';
}

/** Only a listing has milliseconds, and the times of markers and SSE-C objects. */
async function listedTimeMs(destination: Destination, key: string): Promise<number | undefined> {
  for await (const { versionId, modifiedAt } of listedVersions(destination, key))
    if (versionId === NULL_VERSION_ID) return modifiedAt.getTime();
  return undefined;
}

/** Throws if the destination keeps its earlier null version. */
export async function replaceNullVersion(
  destination: Destination,
  object: OutgoingObject,
  before: ObjectHead,
): Promise<Outcome> {
  const { key, etag, version } = object;
  // MinIO refuses a replica that names the ETag which it has, whatever its time and metadata.
  const omitsEtag = !isMts(destination) && (before.etag === etag || object.size === 0);
  const outcome = await sendObject(destination, omitsEtag ? { ...object, etag: '' } : object);
  if (outcome.wasSent && !omitsEtag) return outcome;
  const after = await inspectVersion(destination, key, NULL_VERSION_ID);
  const order = await compareNullVersion({ destination, key, isSite: true }, after, nsToMs(version.modTimeNs));
  if (order === 'earlier') throw new TransferRefusal('the target kept its earlier null version');
  const hasOwnEtag = omitsEtag && order === undefined && typeof after === 'object' && after.etag !== etag;
  return hasOwnEtag && object.size > 0 ? sendObject(destination, object) : outcome;
}

/** False if the destination has a later null version, which stays. Throws if it keeps an earlier one. */
export async function deleteNullVersion(subject: NullVersion, found: Found, deletedNs: bigint): Promise<boolean> {
  const { destination, key } = subject;
  if ((await compareNullVersion(subject, found, nsToMs(deletedNs))) === 'later') return false;
  // MinIO writes a null marker again instead of deleting it. It does delete an object that has replaced the marker.
  if (
    found === 'marker' &&
    !isMts(destination) &&
    (await inspectVersion(destination, key, NULL_VERSION_ID)) === found
  ) {
    const headers = { ...protocolHeaders(destination), 'x-minio-source-mtime': '1970-01-01T00:00:01Z' };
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
