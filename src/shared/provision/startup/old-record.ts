/** Reads the record that release 0.5 kept of the files that a start or `mts apply` had applied. */
import { hash } from 'node:crypto';
import { unordered } from '../documents.js';
import { nameSet, SECTION_NAMES, type Declared, type Json } from '../types.js';
import { ACCOUNT_SECTIONS, mapEntries, type ServerState } from './versions.js';

export interface OldRecord {
  /** The digests of the files, oldest first. */
  readonly files: readonly string[];
  /** By `SECTION/NAME` and field: the digests of the last applied value, or of the items of its list. */
  readonly entries: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
}

function digestOf(value: unknown, field = ''): string {
  // The first matching CORS or routing rule applies, so only their order has a meaning.
  const text = field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);
  return hash('sha256', text, 'base64url').slice(0, 22);
}

/** It depends on the file's meaning and secrets, not on its layout. It is too fast to compute to be stored. */
export function fileDigest(declared: Declared): string {
  const entries = SECTION_NAMES.flatMap((section) =>
    [...declared[section]].map(([name, entry]) => [
      `${section}/${name}`,
      Object.fromEntries(
        Object.entries(entry).map(([field, value]) => [field, [value].flat().map((item) => digestOf(item, field))]),
      ),
    ]),
  );
  return digestOf(Object.fromEntries(entries));
}

/** The previous file, as far as the digests match the values of the new file or of the server. */
export function recordedFile({ files, entries }: OldRecord, next: Declared, current: ServerState): Declared {
  if (files.includes(fileDigest(next))) return next;
  return mapEntries(next, (entry, section, name) => {
    const [last, now]: [OldRecord['entries'][string] | undefined, Json | undefined] = [
      entries[`${section}/${name}`],
      current[section].get(name),
    ];
    if (last === undefined) return undefined;
    const fields = Object.entries(entry).flatMap(([field, value]) => {
      const digests = new Set(last[field]);
      const isRecorded = (item: unknown): boolean => digests.has(digestOf(item, field));
      if (last[field] === undefined) return [];
      if (!Array.isArray(value)) return [[field, isRecorded(value) ? value : now?.[field]]];
      return [[field, nameSet([...(value as string[]), ...((now?.[field] ?? []) as string[])]).filter(isRecorded)]];
    });
    return Object.fromEntries(fields) as Json;
  });
}

/** The accounts whose secret key in the file has been applied before. */
export function recordedSecrets({ files, entries }: OldRecord, next: Declared): Set<string> {
  const wasApplied = files.includes(fileDigest(next));
  return new Set(
    ACCOUNT_SECTIONS.flatMap((section) =>
      [...next[section]].flatMap(([name, { secretKey = '' }]) =>
        wasApplied || entries[`${section}/${name}`]?.['secretKey']?.includes(digestOf(secretKey)) ? name : [],
      ),
    ),
  );
}
