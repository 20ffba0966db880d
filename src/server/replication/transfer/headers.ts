/** The metadata of a version as request headers. */
import { changeTimeNs, lockOf, tagsOf, wasChanged, type ReplicatedProperty } from '../../../shared/bucket/index.js';
import { kmsContextText, kmsKeyName, plainKeyName } from '../../../engine/content/index.js';
import { CHECKSUM_RECORD_KEY, findName, nsToRfc3339, type ObjectVersion } from '../../../shared/format/index.js';
import { TransferRefusal, type Destination, type Headers } from './destination.js';
import type { OutgoingObject } from './outgoing.js';

const DESCRIPTIVE =
  /^(content-(type|encoding|language|disposition)|cache-control|expires|x-amz-website-redirect-location|x-(amz|minio)-meta-.*)$/;
/** MinIO refuses them from clients, and old releases stored them. */
const RESERVED = /^x-amz-meta-x-amz-unencrypted-content-/;

export const TIME_HEADERS: Readonly<Record<ReplicatedProperty, string>> = {
  tags: 'x-minio-source-replication-tagging-timestamp',
  retention: 'x-minio-source-replication-retention-timestamp',
  legalHold: 'x-minio-source-replication-legalhold-timestamp',
};

/** Content headers and user metadata. */
export function descriptiveHeaders({ metaUser }: ObjectVersion): Headers {
  const headers: Headers = {};
  for (const [stored, value] of metaUser) {
    const name = stored.toLowerCase();
    if (DESCRIPTIVE.test(name) && !RESERVED.test(name)) headers[name] = value;
  }
  return headers;
}

/** Only a replica may have a retention that has ended. */
export function lockHeaders({ metaUser }: ObjectVersion, { protocol }: Destination): Headers {
  const { retention, legalHold } = lockOf(metaUser);
  const isSent = retention !== undefined && (protocol === 'replica' || retention.untilMs > Date.now());
  return {
    ...(isSent && {
      'x-amz-object-lock-mode': retention.mode,
      'x-amz-object-lock-retain-until-date': new Date(retention.untilMs).toISOString(),
    }),
    ...(legalHold !== undefined && { 'x-amz-object-lock-legal-hold': legalHold }),
  };
}

/** When tags, retention and legal hold last changed, for those that the version has or had. */
export function timeHeaders(version: ObjectVersion): Headers {
  const values = { ...lockOf(version.metaUser), tags: tagsOf(version) };
  const headers: Headers = {};
  for (const [property, name] of Object.entries(TIME_HEADERS) as [ReplicatedProperty, string][])
    if (values[property] || wasChanged(version, property)) headers[name] = nsToRfc3339(changeTimeNs(version, property));
  return headers;
}

/** Everything that describes a new object, without its origin and checksum. Throws TransferRefusal. */
export function creationHeaders(destination: Destination, object: OutgoingObject): Headers {
  const { version } = object;
  const isReduced = findName(version.metaUser, 'x-amz-storage-class') === 'REDUCED_REDUNDANCY';
  return {
    ...descriptiveHeaders(version),
    ...lockHeaders(version, destination),
    ...encryptionHeaders(destination, object),
    ...(destination.protocol !== 'plain' && timeHeaders(version)),
    'x-amz-tagging': tagsOf(version) || undefined,
    'x-amz-storage-class': destination.storageClass || (isReduced ? 'REDUCED_REDUNDANCY' : undefined),
  };
}

function encryptionHeaders({ protocol }: Destination, { encryption, version: { metaSys } }: OutgoingObject): Headers {
  switch (encryption) {
    case undefined:
      return {};
    case 'SSE-S3':
      return { 'x-amz-server-side-encryption': 'AES256' };
    case 'SSE-KMS':
      // Another service does not have this server's key names, and uses its default key.
      return {
        'x-amz-server-side-encryption': 'aws:kms',
        ...(protocol !== 'plain' && {
          'x-amz-server-side-encryption-aws-kms-key-id': `arn:aws:kms:${plainKeyName(kmsKeyName(metaSys))}`,
          'x-amz-server-side-encryption-context': kmsContextText(metaSys),
        }),
      };
    case 'SSE-C':
      if (protocol === 'replica') return sealedKeyHeaders(metaSys);
      throw new TransferRefusal('an SSE-C object can be sent only as a replica, to MinIO or mts');
  }
}

function sealedKeyHeaders(metaSys: ObjectVersion['metaSys']): Headers {
  const headers: Headers = {};
  const sealing = ['sealed-key', 'iv', 'seal-algorithm'].map((name) => `server-side-encryption-${name}`);
  for (const name of [...sealing, 'encrypted-multipart']) {
    const value = findName(metaSys, `x-minio-internal-${name}`);
    if (value !== undefined) headers[`x-minio-replication-${name}`] = Buffer.from(value).toString();
  }
  const checksum = findName(metaSys, CHECKSUM_RECORD_KEY);
  if (checksum?.length) headers['x-minio-replication-ssec-crc'] = Buffer.from(checksum).toString('base64');
  return headers;
}

export function originHeaders({ protocol }: Destination, { version, etag }: OutgoingObject): Headers {
  if (protocol === 'plain') return {};
  return { 'x-minio-source-mtime': nsToRfc3339(version.modTimeNs), 'x-minio-source-etag': etag || undefined };
}
