/** How `stat` shows objects and buckets. */
import { accessOf, type BucketDetails, type BucketPolicy, type ObjectStat } from '../../operations/index.js';
import { ACCESS_RULES } from '../buckets/anonymous.js';
import { printable } from '../output/printable.js';
import { formatSize } from '../output/size.js';
import { formatJsonTime, formatTime } from '../output/time.js';

const LABEL_COLUMNS = 10;
const UNKNOWN = 'unknown';
const row = (label: string, value: string): string => `${label.padEnd(LABEL_COLUMNS)}: ${value}`;

export function statBlock(stat: ObjectStat): string {
  const {
    name,
    modifiedAt,
    sizeBytes,
    etag,
    versionId,
    type,
    checksum,
    metadata,
    expiration,
    restore,
    replicationStatus,
  } = stat;
  const lines = [row('Name', printable(name))];
  if (modifiedAt !== undefined) lines.push(row('Date', `${formatTime(modifiedAt)} `));
  if (type === 'file') lines.push(row('Size', `${formatSize(sizeBytes).padEnd(6)} `));
  if (etag !== '') lines.push(row('ETag', `${etag} `));
  if (versionId !== undefined) lines.push(row('VersionID', `${versionId} `));
  lines.push(row('Type', `${type} `));
  if (expiration !== undefined) lines.push(row('Expiration', expiration));
  if (restore !== undefined) lines.push(row('Restore', restore));
  if (replicationStatus !== undefined) lines.push(row('Replication Status', replicationStatus));
  for (const [kind, value] of Object.entries(checksum ?? {})) lines.push(row('Checksum', `${kind}:${value}`));
  const names = Object.keys(metadata);
  if (names.length > 0) {
    const width = Math.max(...names.map(({ length }) => length));
    lines.push(
      row('Metadata', '').trimEnd(),
      ...names.map((key) => `  ${key.padEnd(width)}: ${printable(metadata[key] ?? '')} `),
    );
  }
  return `${lines.join('\n')}\n`;
}

export function statObjectJson(stat: ObjectStat): object {
  const {
    name,
    modifiedAt,
    sizeBytes,
    etag,
    type,
    versionId,
    isDeleteMarker,
    metadata,
    checksum,
    replicationStatus,
    expiration,
    restore,
  } = stat;
  return {
    status: 'success',
    name,
    lastModified: formatJsonTime(modifiedAt ?? new Date(-62_135_596_800_000)),
    size: sizeBytes,
    etag,
    type,
    ...(Object.keys(metadata).length === 0 ? {} : { metadata }),
    ...(versionId === undefined ? {} : { versionID: versionId }),
    ...(isDeleteMarker === true ? { deleteMarker: true } : {}),
    ...(expiration === undefined ? {} : { expiration }),
    ...(restore === undefined ? {} : { restore }),
    ...(checksum === undefined ? {} : { checksum }),
    ...(replicationStatus === undefined ? {} : { replicationStatus }),
  };
}

/** mc's names for anonymous access: none, readonly, writeonly, readwrite, custom. */
function accessWord(bucket: string, policy: BucketDetails['policy']): string {
  if (policy === undefined) return ACCESS_RULES.private;
  if (policy === UNKNOWN) return policy;
  try {
    const access = accessOf(JSON.parse(policy.json) as BucketPolicy, bucket, '');
    return access === 'custom' ? access : ACCESS_RULES[access];
  } catch {
    return 'custom';
  }
}

const lockOf = ({ objectLock }: BucketDetails): { enabled: string; mode: string; validity: string } => {
  if (objectLock === UNKNOWN) return { enabled: UNKNOWN, mode: UNKNOWN, validity: UNKNOWN };
  const retention = objectLock?.Rule?.DefaultRetention;
  const validity =
    retention?.Days !== undefined
      ? `${retention.Days}DAYS`
      : retention?.Years !== undefined
        ? `${retention.Years}YEARS`
        : '';
  return { enabled: objectLock?.ObjectLockEnabled ?? '', mode: retention?.Mode ?? '', validity };
};

export function bucketObject(name: string, info: BucketDetails): object {
  const { versioning, encryption, replication, policy, location, tags, lifecycle, notification, usage } = info;
  return {
    status: 'success',
    name: `${name}/`,
    lastModified: formatJsonTime(new Date()),
    size: 0,
    Versioning:
      versioning === UNKNOWN
        ? { status: UNKNOWN, MFADelete: UNKNOWN }
        : { status: versioning.status, MFADelete: versioning.mfaDelete },
    Encryption:
      encryption === undefined
        ? {}
        : encryption === UNKNOWN
          ? { algorithm: UNKNOWN }
          : {
              algorithm: encryption.SSEAlgorithm,
              ...(encryption.KMSMasterKeyID === undefined ? {} : { keyId: encryption.KMSMasterKeyID }),
            },
    ObjectLock: lockOf(info),
    Replication:
      replication === UNKNOWN
        ? { enabled: UNKNOWN }
        : {
            enabled: replication !== undefined,
            config: { Rules: replication?.Rules ?? null, Role: replication?.Role ?? '' },
          },
    Policy: { type: accessWord(name, policy), ...(typeof policy === 'object' && { policy: policy.json }) },
    location,
    ...(tags === undefined ? {} : { tagging: tags }),
    ilm: lifecycle === undefined ? {} : lifecycle === UNKNOWN ? UNKNOWN : { config: { Rules: lifecycle } },
    notification:
      notification === UNKNOWN
        ? UNKNOWN
        : {
            config: {
              LambdaConfigs: notification?.LambdaFunctionConfigurations ?? null,
              TopicConfigs: notification?.TopicConfigurations ?? null,
              QueueConfigs: notification?.QueueConfigurations ?? null,
            },
          },
    ...(usage === undefined ? {} : { Usage: usage }),
  };
}

const stateOf = (setting: object | typeof UNKNOWN | undefined): string =>
  setting === UNKNOWN ? UNKNOWN : setting === undefined ? 'Disabled' : 'Enabled';

export function bucketBlock(name: string, info: BucketDetails): string {
  const { versioning, encryption, replication, policy, location, tags, lifecycle, usage } = info;
  const lock = lockOf(info);
  const lines = [
    row('Name', name),
    row('Date', `${formatTime(new Date())} `),
    row('Size', 'N/A    '),
    row('Type', 'folder '),
    '',
    'Properties:',
    `  Versioning: ${versioning === UNKNOWN ? UNKNOWN : versioning.status || 'Un-versioned'}`,
    ...(encryption === undefined
      ? []
      : [`  Encryption: ${encryption === UNKNOWN ? UNKNOWN : (encryption.SSEAlgorithm ?? '')}`]),
    ...(lock.enabled === '' || lock.mode === ''
      ? []
      : lock.enabled === UNKNOWN
        ? [`  LockConfiguration: ${UNKNOWN}`]
        : ['  LockConfiguration: ', `    RetentionMode: ${lock.mode}`, `    Retention Until Date: ${lock.validity}`]),
    ...(replication === undefined ? [] : [`  Replication: ${stateOf(replication)}`]),
    `  Location: ${location}`,
    `  Anonymous: ${stateOf(policy)}`,
    ...(tags === undefined
      ? []
      : [
          `  Tagging: ${
            tags === UNKNOWN
              ? UNKNOWN
              : Object.entries(tags)
                  .map(([key, value]) => `${key}:${value}`)
                  .join(', ')
          }`,
        ]),
    `  ILM: ${stateOf(lifecycle)}`,
    '',
  ];
  if (usage !== undefined) {
    lines.push(
      'Usage:',
      `      Total size: ${formatSize(usage.size)}`,
      `   Objects count: ${usage.objectsCount}`,
      `  Versions count: ${usage.versionsCount}`,
      '',
    );
    const histogram = Object.entries(usage.objectsSizesHistogram ?? {});
    if (histogram.length > 0)
      lines.push('Object sizes histogram:', ...histogram.map(([range, count]) => `   ${count} object(s) ${range}`));
  }
  return lines.join('\n');
}
