/** Names of locked versions, and legal holds. */
import type { LegalHold, NamedVersion, RemoteLocation } from '../../operations/index.js';

export const nameOf = ({ alias, bucket }: RemoteLocation, { key }: NamedVersion): string => `${alias}/${bucket}/${key}`;

/** ` (version-id=...)` if there is a version ID. */
export const versionNote = ({ versionId }: NamedVersion): string =>
  versionId === undefined ? '' : ` (version-id=${versionId})`;

/** Centers text in `width` characters; an odd space goes on the left. */
export function centered(text: string, width: number): string {
  const padding = Math.max(0, width - text.length) / 2;
  return ' '.repeat(Math.ceil(padding)) + text + ' '.repeat(Math.floor(padding));
}

export function holdObject(location: RemoteLocation, version: NamedVersion, legalhold: string): object {
  const { s3, bucket } = location;
  return {
    legalhold,
    urlpath: `${s3.alias.url}/${bucket}/${version.key}`,
    key: shortKey(location, version.key),
    versionID: version.versionId ?? '',
    status: 'success',
  };
}

/**
 * `bucket/key` without the directory part of the path that the user gave. For `ALIAS/bucket/logs/a`, the key `logs/a1`
 * becomes `a1`.
 */
export function shortKey({ text, bucket, key: target }: RemoteLocation, key: string): string {
  const path = target === '' && !text.endsWith('/') ? bucket : `${bucket}/${target}`;
  return `${bucket}/${key}`.slice(path.lastIndexOf('/') + 1);
}

export function holdRow(location: RemoteLocation, version: NamedVersion, hold: LegalHold | undefined): string {
  const { versionId } = version;
  const id = versionId === undefined ? '' : ` ${versionId} `;
  return `[ ${centered(hold ?? 'Not set', 8)} ] ${id} ${shortKey(location, version.key)}`;
}
