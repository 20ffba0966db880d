/** The owner, mode and times of a file, directory or link, and their form as object metadata. */
import { readFileSync, type BigIntStats } from 'node:fs';
import { getOrInsert, isErrno } from '../../../shared/base/index.js';
import { IS_WINDOWS } from '../../../shared/platform/index.js';
import { chmod, chown, utimes } from './quick-files.js';

/** Where mc keeps file attributes. */
export const ATTRIBUTES_HEADER = 'x-amz-meta-mc-attrs';
/**
 * The time at which a folder object (the empty object `dir/`) was first written. MinIO and mts keep no versions of such
 * an object, so without this header a replacement would lose that time.
 */
export const FIRST_WRITE_HEADER = 'x-amz-meta-mts-first-write';
/** The header in which rclone stores a file's modification time. Copies with `--update` store it there too. */
export const TIME_HEADER = 'x-amz-meta-mtime';

const SECOND_NS = 1_000_000_000n;
/**
 * The errors that mean that this user or file system cannot set an attribute. chown gives EINVAL for a user or group ID
 * that is not mapped in the container.
 */
const NOT_SETTABLE = ['EPERM', 'EINVAL', 'ENOTSUP', 'ENOSYS'];

export interface FileAttributes {
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
  /** The permission bits, without the file type. */
  readonly mode?: number | undefined;
  readonly atimeMs?: number | undefined;
  readonly mtimeMs?: number | undefined;
}

/** Truncates to whole microseconds: with more digits, a time just before a full second could round up to it. */
const toMs = (ns: bigint): number => Number(ns / 1000n) / 1000;

/** Undefined for a symbolic link, whose mode 777 must not be given to a file that is created from it. */
const permissionsOf = (mode: number): number | undefined => (mode >> 12 === 0o12 ? undefined : mode & 0o7777);

export const attributesOf = ({ uid, gid, mode, atimeNs, mtimeNs }: BigIntStats): FileAttributes => ({
  uid: Number(uid),
  gid: Number(gid),
  mode: permissionsOf(Number(mode)),
  atimeMs: toMs(atimeNs),
  mtimeMs: toMs(mtimeNs),
});

/** A file's times, owner and mode as mc writes them: `atime:<s>#<ns>/gid:0/gname:root/...`; names only where known. */
export function fileAttributes(stats: BigIntStats): string {
  const time = (ns: bigint): string => `${ns / SECOND_NS}#${ns % SECOND_NS}`;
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

const tables = new Map<string, string[][]>();

/** Looks up the name of a user or group ID in `table`, which is /etc/passwd or /etc/group. */
function nameOf(table: string, id: bigint): string | undefined {
  const rows = getOrInsert(tables, table, () => {
    try {
      return readFileSync(table, 'utf8')
        .split('\n')
        .map((line) => line.split(':'));
    } catch {
      return [];
    }
  });
  return rows.find((fields) => fields[2] === String(id))?.[0];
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

const parseId = (text = ''): number | undefined =>
  /^\d+$/.test(text) && Number(text) < 2 ** 32 ? Number(text) : undefined;

/** Reads mc's `seconds#nanoseconds`, and rclone's decimal seconds and RFC 3339. */
function parseTime(text = ''): number | undefined {
  const [, seconds, ns = '0'] = /^(-?\d{1,11})(?:#(-?\d{1,9}))?$/.exec(text) ?? [];
  if (seconds !== undefined) return toMs(BigInt(seconds) * SECOND_NS + BigInt(ns));
  const decimal = /^(-?\d{1,11}\.\d{1,6})\d*$/.exec(text)?.[1];
  if (decimal !== undefined) return Number(decimal) * 1000;
  return /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) || undefined : undefined;
}

/** The attributes that mts, mc or rclone stored with an object; undefined if there are none. */
export function storedAttributes(
  headers: Readonly<Record<string, string | string[] | undefined>>,
): FileAttributes | undefined {
  const text = headers[ATTRIBUTES_HEADER];
  const own = typeof text === 'string' ? parseFileAttributes(text) : undefined;
  const field = (name: string): string | undefined => (own ? own.get(name) : headers[`x-amz-meta-${name}`]?.toString());
  const times = { atimeMs: parseTime(field('atime')), mtimeMs: parseTime(field('mtime')) };
  // rclone uses plain names such as `x-amz-meta-mode`, which applications may use for something else. So trust the
  // owner and mode only if the mode looks like rclone's: octal, with a file type, as in `100644`.
  if (own === undefined && !/^0?(?:10|12|4)[0-7]{4}$/.test(field('mode') ?? ''))
    return times.mtimeMs === undefined ? undefined : times;
  const mode = own ? parseId(field('mode')) : parseInt(field('mode') ?? '', 8);
  return { ...times, uid: parseId(field('uid')), gid: parseId(field('gid')), mode: mode && permissionsOf(mode) };
}

/** True if `found` has what `wanted` states. The access time is ignored, because a read changes it. */
export function hasAttributes(found: FileAttributes, wanted: FileAttributes): boolean {
  const isSameTime = wanted.mtimeMs === undefined || Math.abs(wanted.mtimeMs - (found.mtimeMs ?? Infinity)) < 1;
  return isSameTime && (['uid', 'gid', 'mode'] as const).every((name) => (wanted[name] ?? found[name]) === found[name]);
}

/**
 * The mode to set on a file whose actual owner and group are `uid` and `gid`. If the owner is not the wanted one,
 * setuid is cleared. If the group is not, setgid is cleared, and the group keeps only the permissions that others have
 * too: 0664 becomes 0644. Otherwise the wrong user or group would get privileges.
 */
function modeFor({ uid, gid }: FileAttributes, wanted: FileAttributes): number | undefined {
  let { mode } = wanted;
  if (mode === undefined) return undefined;
  if ((wanted.uid ?? uid) !== uid) mode &= ~0o4000;
  return (wanted.gid ?? gid) === gid ? mode : mode & (~0o2070 | ((mode & 0o7) << 3));
}

/** True if `applyAttributes` could bring a file closer to `wanted`. */
export function needsAttributes(stats: BigIntStats, wanted: FileAttributes): boolean {
  const found = attributesOf(stats);
  if (IS_WINDOWS) return !hasAttributes(found, { mtimeMs: wanted.mtimeMs });
  const isRoot = process.geteuid?.() === 0;
  const owner = {
    uid: isRoot ? wanted.uid : found.uid,
    gid: isRoot || process.getgroups?.().includes(wanted.gid ?? -1) ? wanted.gid : found.gid,
  };
  return !hasAttributes(found, {
    ...wanted,
    ...owner,
    mode: stats.isSymbolicLink() ? undefined : modeFor(owner, wanted),
  });
}

/**
 * Sets the attributes that this user can set, without following a symbolic link. Resolves to the names of those that
 * could not be set.
 * @param file a descriptor or a path
 */
export async function applyAttributes(
  file: number | string,
  stats: BigIntStats,
  wanted: FileAttributes,
): Promise<string[]> {
  const lost: string[] = [];
  const attempt = async (name: string, call: Promise<void>): Promise<boolean> => {
    try {
      await call;
      return true;
    } catch (error) {
      if (!isErrno(error, ...NOT_SETTABLE)) throw error;
      lost.push(name);
      return false;
    }
  };
  let [uid, gid] = [Number(stats.uid), Number(stats.gid)];
  if (wanted.gid !== undefined && wanted.gid !== gid && (await attempt('group', chown(file, -1, wanted.gid))))
    ({ gid } = wanted);
  if (wanted.uid !== undefined && wanted.uid !== uid && (await attempt('owner', chown(file, wanted.uid, -1))))
    ({ uid } = wanted);
  const mode = stats.isSymbolicLink() ? undefined : modeFor({ uid, gid }, wanted);
  // Set a mode with setuid or setgid even if `stats` shows it already, because chown may have cleared these bits.
  if (mode !== undefined && (mode >= 0o2000 || mode !== (Number(stats.mode) & 0o7777)))
    await attempt('mode', chmod(file, mode));
  const { mtimeMs, atimeMs = mtimeMs } = wanted;
  if (mtimeMs !== undefined && atimeMs !== undefined)
    await attempt('time', utimes(file, fileTime(atimeMs), fileTime(mtimeMs)));
  return lost;
}

/** Converts milliseconds to an argument of `utimes`. */
function fileTime(ms: number): number | Date {
  // Pass a time before 1970 as a Date, because Node.js takes a negative number for the current time.
  if (ms < 0) return new Date(Math.floor(ms));
  const seconds = ms / 1000;
  // Node.js 20 truncates to microseconds. If the division has rounded down, add 0.4 microseconds, so that the time does
  // not end up one microsecond early.
  return (seconds % 1) * 1e6 < Math.round((ms % 1000) * 1000) ? seconds + 4e-7 : seconds;
}
