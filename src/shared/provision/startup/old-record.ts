/** Reads the record that release 0.5 kept of the files that a start or `mts apply` had applied. */
import { hash } from 'node:crypto';
import { unordered } from '../documents.js';
import { nameSet, SECTION_NAMES, type Declared, type Json } from '../types.js';
import { ACCOUNT_SECTIONS, mapEntries, type ServerState } from './versions.js';

type Fields = Readonly<Record<string, readonly string[]>>;

export interface OldRecord {
  /** The digests of the files, oldest first. */
  readonly files: readonly string[];
  /** By `SECTION/NAME` and field: the digests of the last applied value, or of the items of its list. */
  readonly entries: Readonly<Record<string, Fields>>;
}

function digestOf(value: unknown, field = ''): string {
  // The first matching CORS or routing rule applies, so only their order has a meaning.
  const text = field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);
  return hash('sha256', text, 'base64url').slice(0, 22);
}

const digestsOf = (entry: Json): Fields =>
  Object.fromEntries(
    Object.entries(entry).map(([field, value]) => [field, [value].flat().map((item) => digestOf(item, field))]),
  );

const entryDigests = (declared: Declared): [id: string, fields: Fields][] =>
  SECTION_NAMES.flatMap((section) =>
    [...declared[section]].map(([name, entry]): [string, Fields] => [`${section}/${name}`, digestsOf(entry)]),
  );

/** It depends on the file's meaning and secrets, not on its layout. It is too fast to compute to be stored. */
export const fileDigest = (declared: Declared): string => digestOf(Object.fromEntries(entryDigests(declared)));

/**
 * The previous file, as far as the digests match the values of the new file or of the server.
 * @param own the last file that this release has applied, whose grants are not new either
 */
export function recordedFile(
  { files, entries }: OldRecord,
  own: Declared,
  next: Declared,
  current: ServerState,
): Declared {
  if (files.includes(fileDigest(next))) return next;
  return mapEntries(next, (entry, section, name) => {
    const last: Fields | undefined = entries[`${section}/${name}`];
    const [known, now]: (Json | undefined)[] = [own[section].get(name), current[section].get(name)];
    if (last === undefined) return known;
    const fields = Object.entries(entry).flatMap(([field, value]) => {
      const digests = new Set(last[field]);
      const isRecorded = (item: unknown): boolean => digests.has(digestOf(item, field));
      if (last[field] === undefined) return [];
      if (!Array.isArray(value)) return [[field, isRecorded(value) ? value : (known?.[field] ?? now?.[field])]];
      const [ofOwn = [], ofServer = []] = [known?.[field], now?.[field]] as (string[] | undefined)[];
      return [[field, nameSet([...ofOwn, ...[...(value as string[]), ...ofServer].filter(isRecorded)])]];
    });
    return { ...known, ...(Object.fromEntries(fields) as Json) };
  });
}

/**
 * The accounts whose secret key in the file has been applied before. An earlier secret key is only part of the digest
 * of its whole file, so the likely forms of that file are rebuilt from the new one and from the recorded entries.
 */
export function recordedSecrets({ files, entries }: OldRecord, next: Declared): Set<string> {
  const all = entryDigests(next);
  const known = all.filter(([id]) => id in entries);
  const withRecordedFields = known.map(([id, { secretKey }]): [string, Fields] => [
    id,
    { ...entries[id], ...(secretKey && { secretKey }) },
  ]);
  const candidates = [all, known, withRecordedFields]
    .map((list) => Object.fromEntries(list))
    .flatMap((candidate) => [candidate, { ...entries, ...candidate }]);
  const applied = new Set(candidates.flatMap((one) => (files.includes(digestOf(one)) ? Object.keys(one) : [])));
  return new Set(
    ACCOUNT_SECTIONS.flatMap((section) =>
      [...next[section]].flatMap(([name, { secretKey = '' }]) => {
        const id = `${section}/${name}`;
        return applied.has(id) || entries[id]?.['secretKey']?.includes(digestOf(secretKey)) ? name : [];
      }),
    ),
  );
}
