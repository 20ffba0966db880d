/** Rows of listings, as `ls`, `tree` and `find` show them. */
import type { Listed, Location } from '../../operations/index.js';
import { printable } from '../output/printable.js';
import { formatListingSize } from '../output/size.js';
import type { Palette } from '../output/terminal.js';
import { formatJsonTime, formatTime } from '../output/time.js';

/** Prefixes have no modification time; like mc, show the current time. */
const timeOf = (entry: Listed): Date => entry.modifiedAt ?? new Date();

/**
 * As in mc, an object whose key ends with a slash is shown as a folder. An object whose key equals the listed prefix
 * has an empty name, and is shown as `/`.
 */
const nameOf = (entry: Listed): string => entry.name || '/';
const typeOf = (entry: Listed): Listed['type'] => (nameOf(entry).endsWith('/') ? 'folder' : entry.type);

/** `[2026-11-22 18:55:35 UTC] 2.9KiB STANDARD b.bin`; with versions also the id and `v3 PUT`. */
export function listingLine(entry: Listed, paint: Palette, clock = formatTime): string {
  const name = typeOf(entry) === 'folder' ? paint.folder(printable(nameOf(entry))) : printable(entry.name);
  const time = paint.time(`[${clock(timeOf(entry))}]`);
  const size = paint.size(formatListingSize(entry.sizeBytes));
  const storageClass = entry.storageClass === '' ? '' : ` ${paint.storageClass(entry.storageClass)}`;
  return `${time} ${size}${storageClass}${versionColumns(entry, paint)} ${name}`;
}

function versionColumns(entry: Listed, paint: Palette): string {
  if (entry.versionId === undefined) return '';
  const what = entry.isDeleteMarker === true ? paint.deleted('DEL') : paint.good('PUT');
  return ` ${paint.version(entry.versionId)} v${entry.versionOrdinal} ${what}`;
}

/** A row in mc's JSON format. `url` is the URL of the listed location, not of the row's entry. */
export function listingObject(entry: Listed, url: string): object {
  return {
    status: 'success',
    type: typeOf(entry),
    lastModified: formatJsonTime(timeOf(entry)),
    size: entry.sizeBytes,
    key: nameOf(entry),
    etag: entry.etag,
    url,
    ...(entry.versionId === undefined ? {} : { versionId: entry.versionId }),
    versionOrdinal: entry.versionOrdinal,
    ...(entry.isDeleteMarker === true ? { isDeleteMarker: true } : {}),
    ...(entry.storageClass === '' ? {} : { storageClass: entry.storageClass }),
  };
}

/** `http://host/bucket/key`, or the absolute path if the location is local. */
export function locationUrl(location: Location, resolvePath: (path: string) => string): string {
  if (location.kind === 'local') return resolvePath(location.text) + (location.text.endsWith('/') ? '/' : '');
  return location.bucket === '' ? `${location.s3.alias.url}/` : location.s3.plainUrl(location.bucket, location.key);
}
