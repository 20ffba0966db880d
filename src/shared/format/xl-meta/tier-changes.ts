/** The metadata that a transition and a restore write, as MinIO writes it. */
import type { ObjectVersion } from '../model.js';
import { findName, INLINE_DATA_KEY, isTransitioned, usesDataDir } from './meta-sys.js';
import { tierLocation, type TierLocation } from './tiered.js';

/**
 * The metadata entry with the CRC-32 of the data on the tier. Only mts writes it. The value also has the name of the
 * remote object, so that the checksum is ignored if the version later refers to other data.
 */
const CHECKSUM_KEY = 'x-minio-internal-transition-crc32';
const RESTORE_KEY = 'x-amz-restore';
const DAYS_KEY = 'X-Amz-Restore-Expiry-Days';
const REQUEST_DATE_KEY = 'X-Amz-Restore-Request-Date';

type Metadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

/** @param crc32 of the stored bytes, in hexadecimal */
export function transitioned(version: ObjectVersion, location: TierLocation, crc32: string): ObjectVersion {
  const marks = {
    'x-minio-internal-transition-status': 'complete',
    'x-minio-internal-transition-tier': location.tier,
    'x-minio-internal-transitioned-object': location.object,
    'x-minio-internal-transitioned-versionID': location.versionId,
    [CHECKSUM_KEY]: `${crc32} ${location.object}`,
  };
  const { metaSys, ...rest } = withoutRestoredCopy(version);
  return {
    ...rest,
    metaSys: new Map([
      ...[...metaSys].filter(([name]) => !name.toLowerCase().startsWith('x-minio-internal-transition')),
      ...Object.entries(marks).map(([name, value]) => [name, Buffer.from(value)] as const),
    ]),
  };
}

/** The CRC-32 of the bytes on the tier; undefined if MinIO transitioned them. */
export function tierChecksum(version: Pick<Metadata, 'metaSys'>): string | undefined {
  const text = Buffer.from(findName(version.metaSys, CHECKSUM_KEY) ?? []).toString();
  const [crc32] = text.split(' ');
  return text === `${crc32} ${tierLocation(version).object}` ? crc32 : undefined;
}

type RestoreState =
  | { readonly kind: 'ongoing'; readonly days: number }
  /** `expiryMs` is NaN if the date cannot be parsed. */
  | { readonly kind: 'restored'; readonly expiryMs: number };

/** Undefined unless the version is on a tier and a restore was requested. */
export function restoreState({ metaUser, metaSys }: Metadata): RestoreState | undefined {
  const header = isTransitioned(metaSys) ? findName(metaUser, RESTORE_KEY) : undefined;
  if (header === undefined) return undefined;
  if (usesDataDir(metaUser, metaSys))
    return { kind: 'restored', expiryMs: Date.parse(/expiry-date\s*=\s*"?([^"]+)/i.exec(header)?.[1] ?? '') };
  return { kind: 'ongoing', days: Number(findName(metaUser, DAYS_KEY.toLowerCase())) || 1 };
}

/** @param expiryMs undefined while the restore is in progress */
export function withRestore(
  metaUser: Metadata['metaUser'],
  { days, nowMs, expiryMs }: { readonly days: number; readonly nowMs: number; readonly expiryMs?: number | undefined },
): Map<string, string> {
  const header =
    expiryMs === undefined
      ? 'ongoing-request="true"'
      : `ongoing-request="false", expiry-date="${new Date(expiryMs).toUTCString()}"`;
  return withoutRestore(metaUser)
    .set(RESTORE_KEY, header)
    .set(DAYS_KEY, String(days))
    .set(REQUEST_DATE_KEY, new Date(nowMs).toUTCString());
}

/** The version with no data on the drives and no restore request. */
export function withoutRestoredCopy(version: ObjectVersion): ObjectVersion {
  return {
    ...version,
    metaUser: withoutRestore(version.metaUser),
    metaSys: new Map([...version.metaSys].filter(([name]) => name.toLowerCase() !== INLINE_DATA_KEY)),
  };
}

function withoutRestore(metaUser: Metadata['metaUser']): Map<string, string> {
  return new Map([...metaUser].filter(([name]) => !name.toLowerCase().startsWith(RESTORE_KEY)));
}
