/** Sends later changes of tags, retention and legal hold to a version that the destination has. */
import {
  legalHoldDocument,
  lockOf,
  REPLICATED_PROPERTIES,
  retentionDocument,
  retentionTime,
  taggingDocument,
  tagsOf,
  wasChanged,
  type ReplicatedProperty,
} from '../../../shared/bucket/index.js';
import {
  acceptedBy,
  descriptionHeaders,
  encodeStrict,
  exchange,
  md5Header,
  originHeaders,
  protocolHeaders,
  type Destination,
  type Headers,
  type ObjectHead,
} from '../../../shared/client/index.js';
import { nsToRfc3339, type ObjectVersion } from '../../../shared/format/index.js';
import { TIME_HEADERS, timeHeaders } from './headers.js';
import { inspectVersion } from './inspect.js';
import { describeStored, type OutgoingObject } from './outgoing.js';

/** The properties in which the destination's copy differs. */
export function differences(version: ObjectVersion, { headers }: ObjectHead): ReplicatedProperty[] {
  const text = (name: string): string => headers[name]?.toString() ?? '';
  const sorted = (tags: string): string => JSON.stringify([...new URLSearchParams(tags)].sort());
  const seconds = (ms: number | undefined): number => Math.floor((ms ?? 0) / 1000);
  const { retention, legalHold = 'OFF' } = lockOf(version.metaUser);
  const differs: Record<ReplicatedProperty, boolean> = {
    // A HEAD response has only the number of tags if the destination runs an old release, or if the credentials may not
    // read tags.
    tags:
      sorted(text('x-amz-tagging')) !== sorted(tagsOf(version)) ||
      (tagsOf(version) === '' && Number(text('x-amz-tagging-count')) > 0),
    retention:
      text('x-amz-object-lock-mode') !== (retention?.mode ?? '') ||
      seconds(retentionTime(text('x-amz-object-lock-retain-until-date'))) !== seconds(retention?.untilMs),
    legalHold: (text('x-amz-object-lock-legal-hold') || 'OFF') !== legalHold,
  };
  return (Object.keys(differs) as ReplicatedProperty[]).filter((property) => differs[property]);
}

/**
 * Updates a replica in place. For each property, the destination keeps whichever change is later.
 * @param timeOf overrides the time that is sent with each property
 */
export async function copyOntoItself(
  destination: Destination,
  object: OutgoingObject,
  timeOf?: (property: ReplicatedProperty) => bigint,
): Promise<void> {
  const { version } = object;
  const { versionId } = version;
  const { bucket, key = object.key } = destination;
  const description = acceptedBy(destination, describeStored(object));
  const headers: Headers = {
    // Empty values remove a retention.
    ...(wasChanged(version, 'retention') && {
      'x-amz-object-lock-mode': '',
      'x-amz-object-lock-retain-until-date': '',
    }),
    ...descriptionHeaders({ headers: description.headers, lock: description.lock }),
    ...timeHeaders(version),
    ...protocolHeaders(destination),
    ...originHeaders(destination, nsToRfc3339(version.modTimeNs), object.etag),
    'x-amz-copy-source': `${bucket}/${encodeStrict(key, true)}?versionId=${versionId}`,
    'x-amz-tagging': tagsOf(version),
    'x-amz-tagging-directive': 'REPLACE',
  };
  if (timeOf !== undefined)
    for (const one of REPLICATED_PROPERTIES) headers[TIME_HEADERS[one]] = nsToRfc3339(timeOf(one));
  await exchange(destination, object.key, { method: 'PUT', query: { versionId }, headers });
}

/** Sets properties of the destination's copy with ordinary S3 requests. */
export async function putProperties(
  destination: Destination,
  { key, version }: Pick<OutgoingObject, 'key' | 'version'>,
  versionId: string,
  changed: readonly ReplicatedProperty[],
  head?: ObjectHead,
): Promise<void> {
  const put = async (resource: string, document: string, more?: Headers): Promise<void> => {
    const body = Buffer.from(document);
    const origin = { ...protocolHeaders(destination), 'x-amz-replication-status': undefined };
    const request = { query: { [resource]: '', versionId }, body, headers: { ...origin, ...more, ...md5Header(body) } };
    await exchange(destination, key, { method: 'PUT', ...request });
  };
  const { retention, legalHold = 'OFF' } = lockOf(version.metaUser);
  if (changed.includes('tags')) await put('tagging', taggingDocument([...new URLSearchParams(tagsOf(version))]));
  if (changed.includes('legalHold')) await put('legal-hold', legalHoldDocument(legalHold));
  if (!changed.includes('retention') || (retention !== undefined && retention.untilMs <= Date.now())) return;
  // If this server's retention ends earlier than the destination's or was removed, a client has bypassed governance
  // mode on this server. The request to the destination must then bypass it too.
  const found = head ?? (await inspectVersion(destination, key, versionId));
  const until = typeof found === 'object' ? found.headers['x-amz-object-lock-retain-until-date'] : undefined;
  const untilMs = retentionTime(until?.toString() ?? '') ?? 0;
  const isShortened = retention === undefined || retention.untilMs < untilMs;
  const document = retention === undefined ? '<Retention></Retention>' : retentionDocument(retention);
  await put('retention', document, isShortened ? { 'x-amz-bypass-governance-retention': 'true' } : {});
}
