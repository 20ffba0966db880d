/**
 * Identities as stored on the drives, below `.minio.sys/config/iam/`. Unknown fields are ignored, and older releases
 * wrote fewer fields.
 */
import { isRecord, tryParseJson } from '../../../shared/base/index.js';
import { isTombstone, memberGrantsOf } from './silo-records.js';

export interface Account {
  readonly accessKey: string;
  readonly secretKey: string;
  readonly isEnabled: boolean;
  /** undefined: it does not expire. */
  readonly expiresMs: number | undefined;
  /** Empty for a user. */
  readonly sessionToken: string;
  /** The user whose permissions it inherits; empty for a user. */
  readonly parent: string;
  /** Groups attached to the credentials, such as those from LDAP. */
  readonly groups: readonly string[];
  /**
   * The user's current LDAP login names. They override those in the session token, which cannot be changed because a
   * client may hold it. Only mts stores them.
   */
  readonly ldapNames?: readonly string[];
  /** The display name and description of an access key. */
  readonly name: string;
  readonly description: string;
  /** A user's SSH public keys, as `authorized_keys` lines; absent if the user never had one. Only mts stores them. */
  readonly sshKeys?: readonly string[];
  /** Distinguishes a user from earlier ones with the same name. Only mts stores it. */
  readonly createdAt?: string | undefined;
  readonly updatedAt: string;
}

export interface Group {
  readonly isEnabled: boolean;
  readonly members: readonly string[];
  /** When each member was added. Only Silo, a fork of MinIO, stores it. */
  readonly grants?: ReadonlyMap<string, unknown> | undefined;
  readonly updatedAt: string;
}

/** The names of the policies attached to a user or group. */
export interface Attachment {
  readonly policies: readonly string[];
  readonly updatedAt: string;
}

export type Document = Readonly<Record<string, unknown>>;

/** The path of each kind of document. */
export const pathOf = {
  user: (name: string): string => `users/${name}/identity.json`,
  accessKey: (name: string): string => `service-accounts/${name}/identity.json`,
  temporary: (name: string): string => `sts/${name}/identity.json`,
  group: (name: string): string => `groups/${name}/members.json`,
  policy: (name: string): string => `policies/${name}/policy.json`,
  attachedToUser: (name: string): string => `policydb/users/${name}.json`,
  /** For users of an external identity provider. */
  attachedToOutsider: (name: string): string => `policydb/sts-users/${name}.json`,
  attachedToGroup: (name: string): string => `policydb/groups/${name}.json`,
};

export type IdentityKind = keyof typeof pathOf;

/** The inverse of `pathOf`. */
export function identityAt(path: string): { readonly kind: IdentityKind; readonly name: string } | undefined {
  for (const kind of Object.keys(pathOf) as IdentityKind[]) {
    const [start = '', end = ''] = pathOf[kind]('*').split('*');
    if (path.startsWith(start) && path.endsWith(end)) return { kind, name: path.slice(start.length, -end.length) };
  }
  return undefined;
}

/** The service account that all sites of a site replication share. Its secret key signs their session tokens. */
export const SITE_ACCESS_KEY = 'site-replicator-0';

/** The default for a document without a timestamp: Go's zero time, which MinIO writes for an unset time. */
const NO_TIME = '0001-01-01T00:00:00Z';

/** Returns undefined unless the bytes are a JSON object, and for a tombstone (a document that marks a deletion). */
export function parseDocument(bytes: Uint8Array): Document | undefined {
  const document = parseDocumentOrTombstone(bytes);
  return document === undefined || isTombstone(document) ? undefined : document;
}

export function parseDocumentOrTombstone(bytes: Uint8Array): Document | undefined {
  return objectOf(tryParseJson(Buffer.from(bytes).toString('utf8')));
}

export function objectOf(value: unknown): Document | undefined {
  return isRecord(value) ? value : undefined;
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
const timeOf = (value: unknown): string => textOf(value) || NO_TIME;
const textsOf = (value: unknown): readonly string[] =>
  Array.isArray(value) ? value.filter((item): item is string => typeof item === 'string') : [];
export const isOff = (status: unknown): boolean => status === 'off' || status === 'disabled';

/** Parses an `identity.json`. Returns undefined if it has no credentials. */
export function accountOf(document: Document, name: string): Account | undefined {
  const credentials = objectOf(document['credentials']);
  const secretKey = textOf(credentials?.['secretKey']);
  if (credentials === undefined || secretKey === '') return undefined;
  const expiresMs = Date.parse(textOf(credentials['expiration']));
  const sshKeys = textsOf(document['sshKeys']);
  return {
    accessKey: textOf(credentials['accessKey']) || name,
    secretKey,
    isEnabled: !isOff(credentials['status']),
    // An expiration in 1970 or in the year 1 means that the credentials never expire.
    expiresMs: expiresMs > 0 ? expiresMs : undefined,
    sessionToken: textOf(credentials['sessionToken']),
    parent: textOf(credentials['parentUser']),
    groups: textsOf(credentials['groups']),
    ...('mtsLdapNames' in credentials && { ldapNames: textsOf(credentials['mtsLdapNames']) }),
    name: textOf(credentials['name']),
    description: textOf(credentials['description']) || textOf(credentials['comment']),
    ...('sshKeys' in document && { sshKeys }),
    createdAt: textOf(document['createdAt']) || undefined,
    updatedAt: timeOf(document['updatedAt']),
  };
}

/** Parses a group's `members.json`. */
export function groupOf(document: Document): Group {
  return {
    isEnabled: !isOff(document['status']),
    members: textsOf(document['members']),
    grants: memberGrantsOf(document),
    updatedAt: timeOf(document['updatedAt']),
  };
}

/** The policy in a `policy.json`. It is in the field `Policy`, or is the whole file if MinIO wrote it before 2022. */
export function policyDocumentOf(document: Document): unknown {
  return document['Policy'] ?? document;
}

/** Parses a `policydb/.../<name>.json`. */
export function attachmentOf(document: Document): Attachment {
  return { policies: namesIn(document['policy']), updatedAt: timeOf(document['updatedAt']) };
}

/** Parses policy names: `readers, writers`, or an array of such strings, as in claims. */
export function namesIn(value: unknown): readonly string[] {
  return (Array.isArray(value) ? textsOf(value) : [textOf(value)])
    .flatMap((text) => text.split(','))
    .map((name) => name.trim())
    .filter((name) => name !== '');
}
