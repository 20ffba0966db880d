/** What a deployment has applied at startup. With it, a restart restores nothing that was revoked since. */
import { createHmac } from 'node:crypto';
import { storedDocument } from '../../../shared/encoding/index.js';
import {
  digestOf,
  meaningOf,
  SECTION_NAMES,
  type Declared,
  type Json,
  type Section,
} from '../../../shared/provision/index.js';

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

/** The lists whose items name the entries of another section. */
const NAME_LISTS = { users: 'members', policies: 'policies' } as const;

/** The digests of a file and of its fields. */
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
    this.whole = digestOf(declared);
  }

  /** The record once the file is applied. */
  addedTo({ files, entries }: AppliedRecord): AppliedRecord {
    const own = Object.entries(this.#entries).map(([id, fields]) => [id, { ...entries[id], ...fields }] as const);
    return { files: [...files, this.whole], entries: { ...entries, ...Object.fromEntries(own) } };
  }

  /**
   * Forgets the removed entries that the file creates again: an account with a new secret key, or anything else with a
   * changed field. They are then applied completely, with their places in lists: a group may be what restricts a user.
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
    const items = new Set(
      (['users', 'policies'] as const).flatMap((section) =>
        [...this.declared[section].keys()]
          .filter((name) => renewed.has(`${section}/${name}`))
          .map((name) => `${NAME_LISTS[section]} ${this.#digest('', name)}`),
      ),
    );
    const withoutItems = (fields: Fields): Fields =>
      Object.fromEntries(
        Object.entries(fields).map(([field, digests]) => [
          field,
          digests.filter((digest) => !items.has(`${field} ${digest}`)),
        ]),
      );
    return {
      files,
      entries: Object.fromEntries(
        Object.entries(entries).flatMap(([id, fields]) => (renewed.has(id) ? [] : [[id, withoutItems(fields)]])),
      ),
    };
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
    return this.#withValidReferences(Object.fromEntries(sections) as Declared);
  }

  /** New entries do not bring a removed user back. A removed policy returns for its new holders, whom it may restrict. */
  #withValidReferences(part: Declared): Declared {
    const isPresent = (user = ''): boolean => part.users.has(user) || !this.declared.users.has(user);
    const attached = new Set([...part.users.values(), ...part.groups.values()].flatMap(({ policies }) => policies));
    return {
      ...part,
      policies: new Map([...[...this.declared.policies].filter(([name]) => attached.has(name)), ...part.policies]),
      groups: new Map(
        [...part.groups].map(([name, group]) => [
          name,
          { ...group, ...(group.members && { members: group.members.filter((user) => isPresent(user)) }) },
        ]),
      ),
      accessKeys: new Map([...part.accessKeys].filter(([, { user }]) => isPresent(user))),
    };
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
    return createHmac('sha256', this.salt).update(meaningOf(field, value)).digest('base64url').slice(0, 22);
  }
}
