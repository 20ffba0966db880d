/** What an mts deployment has applied. With this record, a restart restores nothing that was revoked since. */
import { hash } from 'node:crypto';
import { isS3Error, isUnknownAdminCall } from '../client/index.js';
import { unordered } from './documents.js';
import { about, type Target } from './target.js';
import { SECTION_NAMES, type Declared, type Json, type Section } from './types.js';

/** For each field, the digests of its value or of the items of its list. */
type Fields = Readonly<Record<string, readonly string[]>>;

export interface AppliedRecord {
  /** The digests of the files, oldest first. */
  readonly files: readonly string[];
  /** The entries as they were last applied, by `SECTION/NAME`, including those of earlier files. */
  readonly entries: Readonly<Record<string, Fields>>;
}

function digestOf(value: unknown, field = ''): string {
  // The first matching CORS or routing rule applies, so only their order has a meaning.
  const text = field === 'cors' || field === 'website' ? JSON.stringify(value) : unordered(value);
  return hash('sha256', text, 'base64url').slice(0, 22);
}

/** The record once a file with this digest and these entries is applied. */
export function withFile(
  { files, entries }: AppliedRecord,
  whole: string,
  added: Iterable<readonly [string, Fields]>,
): AppliedRecord {
  const merged = new Map(Object.entries(entries));
  for (const [id, fields] of added) merged.set(id, { ...merged.get(id), ...fields });
  return { files: [...files.filter((file) => file !== whole), whole], entries: Object.fromEntries(merged) };
}

/** The entries that the server has now. */
type Existing = Readonly<Record<Section, ReadonlyMap<string, Json>>>;

/** The lists whose items name the entries of another section. */
const NAME_LISTS = { users: 'members', policies: 'policies' } as const;

/** The digests of a file and of its fields. They depend on its meaning and its secrets, not on its layout. */
export class FileDigests {
  readonly #entries: Record<string, Fields> = {};
  readonly whole: string;

  constructor(private readonly declared: Declared) {
    for (const section of SECTION_NAMES)
      for (const [name, entry] of declared[section])
        this.#entries[`${section}/${name}`] = Object.fromEntries(
          Object.entries(entry).map(([field, value]) => [field, [value].flat().map((item) => digestOf(item, field))]),
        );
    this.whole = digestOf(this.#entries);
  }

  /** The record once the file is applied. */
  addedTo(record: AppliedRecord): AppliedRecord {
    return withFile(record, this.whole, Object.entries(this.#entries));
  }

  /** Adds the file to the record of an mts server. Does nothing for a caller without `admin:ImportIAM`. */
  async report({ s3 }: Target): Promise<void> {
    if ((await s3.identify()) !== 'mts') return;
    const [query, body] = [{ digest: this.whole }, Buffer.from(JSON.stringify(this.#entries))];
    const request = s3.request({ method: 'PUT', plainPath: '/minio/admin/v3/mts/applied-file', query, body });
    const unlessRefused = request.catch((error: unknown) => {
      if (!isS3Error(error, 'AccessDenied') && !isUnknownAdminCall(error)) throw error;
    });
    await about('Recording the file on the server', unlessRefused);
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
          .map((name) => `${NAME_LISTS[section]} ${digestOf(name)}`),
      ),
    );
    const withoutItems = (fields: Fields): Fields =>
      Object.fromEntries(
        Object.entries(fields).map(([field, digests]) => [
          field,
          digests.filter((digest) => !items.has(`${field} ${digest}`)),
        ]),
      );
    const kept = new Map(
      Object.entries(entries).flatMap(([id, fields]) => (renewed.has(id) ? [] : [[id, withoutItems(fields)] as const])),
    );
    // A removed group returns for a renewed member, but not for the others.
    for (const name of this.declared.groups.keys()) {
      const [id, last] = [`groups/${name}`, kept.get(`groups/${name}`)];
      if (last?.['members'] && !existing.groups.has(name) && this.#changedFields(id, last).includes('members'))
        kept.set(id, { members: last['members'] });
    }
    return { files, entries: Object.fromEntries(kept) };
  }

  /** The part of the file that was not applied before. */
  newPart({ entries }: AppliedRecord, existing: Existing): Declared {
    const sections = SECTION_NAMES.map((section) => {
      const remaining = new Map<string, Json>();
      for (const [name, entry] of this.declared[section] as ReadonlyMap<string, Json>) {
        const id = `${section}/${name}`;
        const [last, now] = [entries[id], existing[section].get(name)];
        if (last === undefined) remaining.set(name, entry);
        else if (now !== undefined || this.#changedFields(id, last).includes('members')) {
          const fields = this.#changedFields(id, last).map((field) => [
            field,
            this.#withoutRevoked(field, entry[field], last, now ?? {}),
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
      .filter((item) => (wanted.has(item) && present.has(item)) || !applied.has(digestOf(item, field)))
      .sort();
  }

  #changedFields(id: string, last: Fields = {}): string[] {
    return Object.entries(this.#entries[id] ?? {}).flatMap(([field, digests]) =>
      digests.join() === last[field]?.join() ? [] : field,
    );
  }
}
