/** The request headers that carry a version's internal metadata, which S3 clients cannot read, to another server. */
import { changeTimeNs, lockOf, tagsOf, wasChanged, type ReplicatedProperty } from '../../../shared/bucket/index.js';
import type { Headers } from '../../../shared/client/index.js';
import { CHECKSUM_RECORD_KEY, findName, nsToRfc3339, type ObjectVersion } from '../../../shared/format/index.js';

export const TIME_HEADERS: Readonly<Record<ReplicatedProperty, string>> = {
  tags: 'x-minio-source-replication-tagging-timestamp',
  retention: 'x-minio-source-replication-retention-timestamp',
  legalHold: 'x-minio-source-replication-legalhold-timestamp',
};

/**
 * Headers with the times at which the version's tags, retention and legal hold last changed. A header is left out if
 * the version never had that property.
 */
export function timeHeaders(version: ObjectVersion): Headers {
  const values = { ...lockOf(version.metaUser), tags: tagsOf(version) };
  const headers: Headers = {};
  for (const [property, name] of Object.entries(TIME_HEADERS) as [ReplicatedProperty, string][])
    if (values[property] || wasChanged(version, property)) headers[name] = nsToRfc3339(changeTimeNs(version, property));
  return headers;
}

export function sealedKeyHeaders(metaSys: ObjectVersion['metaSys']): Headers {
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
