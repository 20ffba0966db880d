/**
 * Object metadata headers: those a copy inherits from its source, and file attributes (`-a`).
 */
import { chmod, chown, utimes } from 'node:fs/promises';
import { readFileSync, type BigIntStats } from 'node:fs';
import { isErrno } from '../../../shared/base/index.js';
import type { ObjectHead } from '../../../shared/client/index.js';
import type { ObjectLocation } from './source/object-state.js';

/** Header names that S3 keeps as they are; every other attribute becomes user metadata. */
export const STANDARD_HEADERS: ReadonlySet<string> = new Set([
  'content-type',
  'cache-control',
  'content-encoding',
  'content-disposition',
  'content-language',
  'expires',
]);

/** Where mc keeps file attributes. */
export const ATTRIBUTES_HEADER = 'x-amz-meta-mc-attrs';

export function encodeTags(tags: Readonly<Record<string, string>>): string {
  return Object.entries(tags)
    .map(([key, value]) => `${encodeURIComponent(key)}=${encodeURIComponent(value)}`)
    .join('&');
}

/** The headers that make a copy equal to its source; without tags, which need a request of their own. */
export function metadataOf(head: ObjectHead): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(head.headers)) {
    if (typeof value !== 'string') continue;
    if (STANDARD_HEADERS.has(name) || name.startsWith('x-amz-meta-') || name === 'x-amz-website-redirect-location')
      headers[name] = value;
  }
  return headers;
}

/** Overrides for a copy. By default it inherits the source's metadata and tags. */
export interface CopyChanges {
  /** Metadata headers that override or extend the source's. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Value of the tagging header. */
  readonly tags?: string | undefined;
  readonly storageClass?: string | undefined;
}

export const changedHeaders = ({ metadata, tags, storageClass }: CopyChanges): Record<string, string> => ({
  ...(tags !== undefined && { 'x-amz-tagging': tags }),
  ...(storageClass !== undefined && { 'x-amz-storage-class': storageClass }),
  ...metadata,
});

/** The headers of a new object that copies the one at `location`, with its tags. */
export async function copyHeaders(
  { s3, bucket, key, versionId }: ObjectLocation,
  head: ObjectHead,
  changes: CopyChanges,
): Promise<Record<string, string>> {
  const hasTags = Number(head.headers['x-amz-tagging-count'] ?? 0) > 0;
  const tags = changes.tags ?? (hasTags ? encodeTags(await s3.tagsOf(bucket, key, versionId)) : undefined);
  return { ...metadataOf(head), ...changedHeaders({ ...changes, tags }) };
}

/** A file's times, owner and mode as mc writes them: `atime:<s>#<ns>/gid:0/gname:root/...`; names only where known. */
export function fileAttributes(stats: BigIntStats): string {
  const time = (ns: bigint): string => `${ns / 1_000_000_000n}#${ns % 1_000_000_000n}`;
  const [group, user] = [nameOf('/etc/group', stats.gid), nameOf('/etc/passwd', stats.uid)];
  return [
    `atime:${time(stats.atimeNs)}`,
    `gid:${stats.gid}`,
    ...(group === undefined ? [] : [`gname:${group}`]),
    `mode:${stats.mode}`,
    `mtime:${time(stats.mtimeNs)}`,
    `uid:${stats.uid}`,
    ...(user === undefined ? [] : [`uname:${user}`]),
  ].join('/');
}

/** The name of a user or group in the system's table. */
function nameOf(table: string, id: bigint): string | undefined {
  let text: string;
  try {
    text = readFileSync(table, 'utf8');
  } catch {
    return undefined;
  }
  return text
    .split('\n')
    .map((line) => line.split(':'))
    .find((fields) => fields[2] === String(id))?.[0];
}

/** The fields of a stored attribute string. */
export function parseFileAttributes(text: string): ReadonlyMap<string, string> {
  return new Map(
    text.split('/').flatMap((field) => {
      const at = field.indexOf(':');
      return at > 0 ? [[field.slice(0, at), field.slice(at + 1)] as const] : [];
    }),
  );
}

/** Applies the mode, owner (if permitted) and times stored with an object to a file. */
export async function applyFileAttributes(path: string, text: string): Promise<void> {
  const fields = parseFileAttributes(text);
  const number = (name: string): number | undefined => {
    const value = fields.get(name);
    return value === undefined || !/^\d+$/.test(value) ? undefined : Number(value);
  };
  const [uid, gid, mode] = [number('uid'), number('gid'), number('mode')];
  if (uid !== undefined && gid !== undefined) {
    await chown(path, uid, gid).catch((error: unknown) => {
      if (!isErrno(error, 'EPERM')) throw error;
    });
  }
  if (mode !== undefined) await chmod(path, mode & 0o7777);
  const seconds = (name: string): number | undefined => {
    const match = /^(\d+)(?:#(\d+))?$/.exec(fields.get(name) ?? '');
    return match ? Number(match[1]) + Number(match[2] ?? 0) / 1e9 : undefined;
  };
  const modified = seconds('mtime');
  if (modified !== undefined) await utimes(path, seconds('atime') ?? modified, modified);
}
