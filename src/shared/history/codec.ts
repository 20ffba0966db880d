/**
 * The file format of the history, each node's stored log of problems, administrative changes and other events. A file
 * is called a segment. Each line is one entry: the CRC-32 of its JSON in hexadecimal, a space, and the JSON.
 */
import { crc32 } from 'node:zlib';
import { isRecord, tryParseJson } from '../base/index.js';
import type { Entry, EntryKind } from './entries.js';

/**
 * The path below a drive's `.minio.sys`. Each node has its own files, so healing does not copy them to other drives.
 */
export const HISTORY_DIRECTORY = 'mts/history';

const CHECKSUM_LENGTH = 8;

export const segmentName = (kind: EntryKind, number: number): string =>
  `${kind}-${String(number).padStart(6, '0')}.log`;

/** Undefined for any other file, which includes those of a kind that a later release has added. */
export function parseSegmentName(name: string): { readonly kind: EntryKind; readonly number: number } | undefined {
  const [, kind, number] = /^(problem|node|job|admin|objects|sample)-(\d{6}|[1-9]\d{6,11})\.log$/.exec(name) ?? [];
  return kind === undefined ? undefined : { kind: kind as EntryKind, number: Number(number) };
}

const checksumOf = (json: string): string => crc32(json).toString(16).padStart(CHECKSUM_LENGTH, '0');

/** JSON escapes line breaks, so a user-supplied name in an entry cannot forge another line. */
export function encodeEntry(entry: Entry): string {
  const json = JSON.stringify(entry);
  return `${checksumOf(json)} ${json}\n`;
}

/** Leaves out lines that are corrupt or were only partly written. */
export function decodeSegment(bytes: Uint8Array, kind: EntryKind): Entry[] {
  return new TextDecoder()
    .decode(bytes)
    .split('\n')
    .flatMap((line) => {
      const json = line.slice(CHECKSUM_LENGTH + 1);
      const value = line.startsWith(checksumOf(json)) ? tryParseJson(json) : undefined;
      return isEntry(value, kind) ? [value] : [];
    });
}

/** A valid checksum shows that mts wrote the line, so only the fields that every reader depends on are checked. */
function isEntry(value: unknown, kind: EntryKind): value is Entry {
  if (!isRecord(value) || !isRecord(value['facts']) || value['facts']['kind'] !== kind) return false;
  return (
    typeof value['id'] === 'string' && ['revision', 'startMs', 'count'].every((key) => Number.isFinite(value[key]))
  );
}
