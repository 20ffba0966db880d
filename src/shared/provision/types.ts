/** What a provisioning file declares, and the changes and requests (steps) that make a server match it. */
import type { AccountStatus } from '../client/index.js';

/** A JSON object. As a policy or a bucket setting, `{}` means that none is set. */
export type Json = Readonly<Record<string, unknown>>;

export const isEmpty = (document: Json): boolean => Object.keys(document).length === 0;

export const withoutField = (document: Json, name: string): Json =>
  Object.fromEntries(Object.entries(document).filter(([field]) => field !== name));

/**
 * The top-level lists of a provisioning file. `key` is the field that names an entry, and `kind` is the noun for an
 * entry in messages.
 */
export const SECTIONS = {
  buckets: { key: 'name', kind: 'bucket' },
  policies: { key: 'name', kind: 'policy' },
  users: { key: 'accessKey', kind: 'user' },
  groups: { key: 'name', kind: 'group' },
  accessKeys: { key: 'accessKey', kind: 'access key' },
} as const;

export type Section = keyof typeof SECTIONS;
export const SECTION_NAMES = Object.keys(SECTIONS) as readonly Section[];

/** The list, the name of the entry in it, and the path within the entry. */
export type FieldPath = readonly [section: Section, name: string, ...path: (string | number)[]];

export const subjectOf = ([section, name]: FieldPath): string => `${SECTIONS[section].kind} ${name}`;

export type SettingName =
  | 'versioning'
  | 'objectLock'
  | 'encryption'
  | 'quota'
  | 'tags'
  | 'cors'
  | 'notifications'
  | 'website'
  | 'lifecycle'
  | 'policy';

/** Lists of names are sorted, and have no duplicates. */
export interface Entries {
  readonly buckets: Readonly<Partial<Record<SettingName, Json>>>;
  readonly policies: { readonly policy: Json };
  readonly users: { readonly secretKey: string; readonly status: AccountStatus; readonly policies: readonly string[] };
  readonly groups: {
    readonly status: AccountStatus;
    readonly members: readonly string[];
    readonly policies: readonly string[];
  };
  readonly accessKeys: {
    readonly user: string;
    readonly secretKey: string;
    readonly status: AccountStatus;
    readonly name: string;
    readonly description: string;
    /** An ISO 8601 time in whole seconds, or `never`. */
    readonly expiration: string;
    readonly policy: Json;
  };
}

export const nameSet = (names: Iterable<string>): string[] => [...new Set(names)].sort();

export const inGroupsOf = <T>(size: number, items: readonly T[]): T[][] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) => items.slice(index * size, (index + 1) * size));

/** As the `user` of an access key, it stands for the root user, whatever its name is on the server. */
export const ROOT_USER = 'arn:aws:iam:::root';

/**
 * Formats an access key's expiration. For a key that does not expire, servers report no time (`ms` is NaN), the Unix
 * epoch, or the year 1.
 */
export const expirationOf = (ms: number): string =>
  ms > 0 ? new Date(ms).toISOString().replace(/\.\d+/, '') : 'never';

/** The entries of a file by name. An omitted field keeps the server's value. */
export type Declared = { readonly [Name in Section]: ReadonlyMap<string, Partial<Entries[Name]>> };

export interface FieldChange {
  readonly field: string;
  /** `before` and `after` are undefined if the field is not set. Neither is ever a secret. */
  readonly before?: unknown;
  readonly after?: unknown;
}

export interface Change {
  readonly action: 'create' | 'update' | 'remove';
  readonly kind: (typeof SECTIONS)[Section]['kind'];
  readonly name: string;
  readonly fields: readonly FieldChange[];
  /** Set if the change is risky, so that the operator must confirm it. The text is the reason. */
  readonly confirmation?: string | undefined;
}

/** Undefined for an empty text, list or document, and for a key without an expiration. */
export const ifSet = (field: string, value: unknown): unknown =>
  Object.keys(value ?? {}).length === 0 || (field === 'expiration' && value === 'never') ? undefined : value;

/** A stage starts when the previous one has ended. docs/internals/provisioning.md explains why this order is safe. */
export const STAGES = [
  'peers',
  'buckets',
  'deny',
  'revoke',
  'remove',
  'hold',
  'replace',
  'documents',
  'attach',
  'join',
  'leave',
  'enable',
  'keys',
  'allow',
  'cleanup',
] as const;

/** A permission that a request needs. */
export interface Need {
  readonly action: string;
  readonly bucket?: string;
  /**
   * True if the request is about an access key of the user whose credentials apply the file. Such a request is allowed
   * unless a Deny applies.
   */
  readonly isOwn?: boolean;
}

/** The steps of a stage run concurrently. */
export interface Step {
  readonly stage: (typeof STAGES)[number];
  /** For messages: `user app`. */
  readonly subject: string;
  /** The entry that the step changes. The file need not declare it. */
  readonly entry?: readonly [section: Section, name: string];
  readonly needs: readonly Need[];
  readonly run: () => Promise<unknown>;
}
