/** The packets of SFTP version 3 (draft-ietf-secsh-filexfer-02), and two of OpenSSH's extensions. */
import { escapeControls, sum } from '../../../shared/base/index.js';
import type { Attributes, Entry } from '../files/directories.js';
import type { WriteMode } from '../files/upload.js';
import { LIMITS } from '../limits.js';
import { STATUS, type SftpError } from '../status.js';
import { sshString, uint32, uint64, type WireReader } from '../data-types.js';

export const REQUEST = {
  init: 1, open: 3, close: 4, read: 5, write: 6, lstat: 7, fstat: 8, setstat: 9, fsetstat: 10, opendir: 11, readdir: 12,
  remove: 13, mkdir: 14, rmdir: 15, realpath: 16, stat: 17, rename: 18, readlink: 19, symlink: 20, extended: 200,
} as const; // prettier-ignore

const RESPONSE = {
  version: 2,
  status: 101,
  handle: 102,
  data: 103,
  name: 104,
  attributes: 105,
  extended: 201,
} as const;
const OPEN = { write: 2, append: 4, create: 8, truncate: 16, exclusive: 32 } as const;
const ATTRIBUTE = { size: 1, owner: 2, permissions: 4, times: 8 } as const;

export const EXTENSION = { rename: 'posix-rename@openssh.com', limits: 'limits@openssh.com' } as const;
export const PROTOCOL_VERSION = 3;

export interface Reply {
  readonly type: number;
  readonly fields: readonly Buffer[];
  /** File contents, which are not copied into the packet. */
  readonly data?: readonly Buffer[];
}

const lengthOf = (pieces: readonly Buffer[]): number => sum(pieces.map(({ length }) => length));

export function encodeReply(id: number, { type, fields, data = [] }: Reply): Buffer[] {
  const length = 5 + lengthOf(fields) + lengthOf(data);
  return [Buffer.concat([uint32(length), Buffer.of(type), uint32(id), ...fields]), ...data];
}

export const statusReply = ({ status, message }: Pick<SftpError, 'status' | 'message'>): Reply => ({
  type: RESPONSE.status,
  fields: [uint32(STATUS[status]), sshString(message), sshString('en')],
});

export const OK: Reply = statusReply({ status: 'ok', message: 'Success' });
const EOF: Reply = statusReply({ status: 'eof', message: 'End of file' });

export const VERSION_REPLY: Reply = {
  type: RESPONSE.version,
  fields: Object.values(EXTENSION).flatMap((name) => [name, '1'].map(sshString)),
};

export const LIMITS_REPLY: Reply = {
  type: RESPONSE.extended,
  fields: [LIMITS.packetBytes, LIMITS.dataBytes, LIMITS.dataBytes, LIMITS.handlesPerSession].map(uint64),
};

export const handleReply = (handle: string): Reply => ({ type: RESPONSE.handle, fields: [sshString(handle)] });

export const dataReply = (data: readonly Buffer[] | undefined): Reply =>
  data === undefined ? EOF : { type: RESPONSE.data, fields: [uint32(lengthOf(data))], data };

export const attributesReply = (attributes: Attributes): Reply => ({
  type: RESPONSE.attributes,
  fields: attributeFields(attributes),
});

export const pathReply = (path: string): Reply => ({
  type: RESPONSE.name,
  fields: [uint32(1), sshString(path), sshString(path), uint32(0)],
});

export function entriesReply(entries: readonly Entry[], nowMs: number): Reply {
  if (entries.length === 0) return EOF;
  const fields = entries.flatMap((entry) => [
    sshString(entry.name),
    sshString(longName(entry, nowMs)),
    ...attributeFields(entry),
  ]);
  return { type: RESPONSE.name, fields: [uint32(entries.length), ...fields] };
}

function attributeFields({ isDirectory, size, modifiedMs }: Attributes): Buffer[] {
  const seconds = Math.min(Math.max(0, Math.floor(modifiedMs / 1000) || 0), 0xffff_ffff);
  return [
    uint32(ATTRIBUTE.size | ATTRIBUTE.owner | ATTRIBUTE.permissions | ATTRIBUTE.times),
    uint64(size),
    ...[0, 0, isDirectory ? 0o40755 : 0o100644, seconds, seconds].map(uint32),
  ];
}

const HALF_YEAR_MS = 182 * 24 * 3600_000;

/** A line of `ls -l`, which clients print or parse. */
function longName({ name, isDirectory, size, modifiedMs }: Entry, nowMs: number): string {
  const [, day, month, year, time = ''] = new Date(modifiedMs).toUTCString().split(' ');
  const date = `${month} ${day} ${nowMs - modifiedMs < HALF_YEAR_MS ? time.slice(0, 5) : ` ${year}`}`;
  const mode = isDirectory ? 'drwxr-xr-x' : '-rw-r--r--';
  return `${mode}    1 0        0        ${String(size).padStart(12)} ${date} ${escapeControls(name)}`;
}

/** Undefined if the file is opened for reading only. */
export function readWriteMode(reader: WireReader): WriteMode | undefined {
  const flags = reader.uint32();
  const has = (flag: number): boolean => (flags & flag) !== 0;
  if (!has(OPEN.write | OPEN.append | OPEN.create)) return undefined;
  return {
    appends: has(OPEN.append),
    creates: has(OPEN.create),
    truncates: has(OPEN.truncate),
    isExclusive: has(OPEN.exclusive),
  };
}

/**
 * Reads the file size from the attributes that a client sets; undefined if they have none. The other attributes are
 * ignored: objects have no owner or mode, and an object's modification time is always the time of its upload.
 */
export const readNewSize = (reader: WireReader): number | undefined =>
  (reader.uint32() & ATTRIBUTE.size) === 0 ? undefined : reader.uint64();
