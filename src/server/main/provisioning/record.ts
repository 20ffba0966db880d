/** What a deployment has applied at startup. With it, a restart restores nothing that was revoked since. */
import { createHmac } from 'node:crypto';
import { storedDocument } from '../../../shared/encoding/index.js';
import { SECTION_NAMES, unordered, type Declared, type Json, type Section } from '../../../shared/provision/index.js';

export const RECORD_PATH = 'mts/provisioning.json';

/** For each field, the digests of its value or of the items of its list. */
type Fields = Readonly<Record<string, readonly string[]>>;

export interface AppliedRecord {
  /** The digests of the files, oldest first. */
  readonly files: readonly string[];
  /** The entries as they were last applied, by `SECTION/NAME`, including those of earlier files. */
  readonly entries: Readonly<Record<string, Fields>>;
}

export const RECORD = storedDocument<AppliedRecord>({
  name: 'record of provisioning files',
  version: 1,
  schema: (v) => v.openFields({ files: v.array(v.string()), entries: v.recordOf(v.recordOf(v.array(v.string()))) }),
});

/** The entries that the server has now. */
export type Existing = Readonly<Record<Section, ReadonlyMap<string, Json>>>;

/** The digests of a file. They depend on its meaning and its secrets, not on its layout. */
export class FileDigests {
  readonly #entries: Record<string, Fields> = {};
  readonly whole: string;

  constructor(
    private readonly declared: Declared,
    private readonly salt: string,
  ) {
    for (const section of SECTION_NAMES)
      for (const [name, entry] of declared[section])
        this.#entries[`${section}/${name}`] = Object.fromEntries(
          Object.entries(entry).map(([field, value]) => [
            field,
            [value].flat().map((item) => this.#digest(field, item)),
          ]),
        );
    this.whole = this.#digest('', this.#entries);
  }

  /** The record once the file is applied. */
  addedTo({ files, entries }: AppliedRecord): AppliedRecord {
    const own = Object.entries(this.#entries).map(([id, fields]) => [id, { ...entries[id], ...fields }] as const);
    return { files: [...files, this.whole], entries: { ...entries, ...Object.fromEntries(own) } };
  }

  /**
   * Forgets the removed entries that the file creates again: an account with a new secret key, or anything else with a
   * changed field. They are then applied completely.
   */
  withoutRenewed({ files, entries }: AppliedRecord, existing: Existing): AppliedRecord {
    const renewed = new Set(
      SECTION_NAMES.flatMap((section) =>
        [...this.declared[section].keys()].flatMap((name) => {
          const id = `${section}/${name}`;
          const changed = this.#changedFields(id, entries[id]);
          const isRenewed =
            section === 'users' || section === 'accessKeys' ? changed.includes('secretKey') : changed.length > 0;
          return isRenewed && !existing[section].has(name) ? id : [];
        }),
      ),
    );
    return { files, entries: Object.fromEntries(Object.entries(entries).filter(([id]) => !renewed.has(id))) };
  }

  /** The part of the file that was not applied before. */
  newPart({ entries }: AppliedRecord, existing: Existing): Declared {
    const sections = SECTION_NAMES.map((section) => {
      const remaining = new Map<string, Json>();
      for (const [name, entry] of this.declared[section] as ReadonlyMap<string, Json>) {
        const id = `${section}/${name}`;
        const [last, now] = [entries[id], existing[section].get(name)];
        if (last === undefined) remaining.set(name, entry);
        else if (now !== undefined) {
          const fields = this.#changedFields(id, last).map((field) => [
            field,
            this.#withoutRevoked(field, entry[field], last, now),
          ]);
          remaining.set(name, Object.fromEntries(fields) as Json);
        }
      }
      return [section, remaining];
    });
    return Object.fromEntries(sections) as Declared;
  }

  /** In a list, only the items that the file adds or drops change. An item that was added by hand may be a Deny. */
  #withoutRevoked(field: string, value: unknown, last: Fields, now: Json): unknown {
    if (!Array.isArray(value) || last[field] === undefined) return value;
    const [applied, wanted, present] = [
      new Set(last[field]),
      new Set(value as string[]),
      new Set(now[field] as string[]),
    ];
    return [...new Set([...wanted, ...present])]
      .filter((item) => (wanted.has(item) && present.has(item)) || !applied.has(this.#digest(field, item)))
      .sort();
  }

  #changedFields(id: string, last: Fields = {}): string[] {
    return Object.entries(this.#entries[id] ?? {}).flatMap(([field, digests]) =>
      digests.join() === last[field]?.join() ? [] : field,
    );
  }

  #digest(field: string, value: unknown): string {
    // The first matching CORS or routing rule applies, so their order has a meaning.
    const text = field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);
    return createHmac('sha256', this.salt).update(text).digest('base64url').slice(0, 22);
  }
}
