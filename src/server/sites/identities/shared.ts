/**
 * The identities that sites share, as IAM documents by path, and what counts when two of them are compared. No I/O. An
 * attachment is the list of policies that are attached to a user or group. The primary is the site on which all changes
 * of identities and buckets are made first.
 */
import { isRecord } from '../../../shared/base/index.js';
import { canonicalPolicy, isExternalGroup } from '../../../shared/policy/index.js';
import {
  accountOf,
  attachmentOf,
  groupOf,
  identityAt,
  isExternal,
  isLdapUser,
  pathOf,
  policyDocumentOf,
  sessionPolicyOf,
  SITE_ACCESS_KEY,
  tokenClaims,
  type Account,
  type Attachment,
  type Directory,
  type Document,
  type IdentityKind,
} from '../../iam/index.js';

/**
 * Which part of the data is meant. If the primary runs MinIO, it owns the `shared` part, and one mts site (the leader)
 * owns the `extras` that MinIO cannot store: SSH keys, CORS and public access blocks.
 */
export type Scope = 'all' | 'shared' | 'extras';

export type SharedKind = Exclude<IdentityKind, 'temporary'>;

export interface Subject {
  readonly kind: SharedKind;
  readonly name: string;
}

const NEVER = '1970-01-01T00:00:00Z';

/** Undefined for any other path, and for temporary credentials. */
export function subjectAt(path: string): Subject | undefined {
  const { kind = 'temporary', name = '' } = identityAt(path) ?? {};
  return kind === 'temporary' ? undefined : { kind, name };
}

export const isAccount = (kind: string | undefined): boolean => kind === 'user' || kind === 'accessKey';

/** True for the path at which an OpenID or certificate login records its policies, on whichever site it happens. */
export function isLoginRecord(path: string): boolean {
  const subject = subjectAt(path);
  return subject?.kind === 'attachedToOutsider' && !isLdapUser(subject.name);
}

export function accountDocument(account: Account): Document {
  const { accessKey, secretKey, sessionToken, parent, groups, name, description, expiresMs, ldapNames } = account;
  const ofKey = parent !== '' && {
    sessionToken,
    parentUser: parent,
    ...(groups.length > 0 && { groups }),
    ...(name !== '' && { name }),
    ...(description !== '' && { description }),
    ...(ldapNames !== undefined && { mtsLdapNames: ldapNames }),
  };
  const expiration = expiresMs === undefined ? NEVER : new Date(expiresMs).toISOString();
  const { sshKeys, createdAt, updatedAt } = account;
  return {
    version: 1,
    credentials: { accessKey, secretKey, expiration, status: account.isEnabled ? 'on' : 'off', ...ofKey },
    ...(sshKeys !== undefined && { sshKeys }),
    ...(createdAt !== undefined && { createdAt }),
    updatedAt,
  };
}

/**
 * Builds an identity's document when it is needed. The result shows the identity as it was when this function was
 * created, even if it has changed since.
 */
export type Stored = () => Document;

const mapOf = (directory: Directory, kind: SharedKind): ReadonlyMap<string, unknown> =>
  ({
    policy: directory.storedPolicies,
    user: directory.users,
    group: directory.groups,
    attachedToUser: directory.userAttachments,
    attachedToOutsider: directory.externalAttachments,
    attachedToGroup: directory.groupAttachments,
    accessKey: directory.accessKeys,
  })[kind];

/** In the order in which they depend on each other. */
export const SHARED_KINDS: readonly SharedKind[] = [
  'policy',
  'user',
  'group',
  'attachedToUser',
  'attachedToOutsider',
  'attachedToGroup',
  'accessKey',
];

/**
 * Undefined if the identity does not exist, and for the keys of the root user and of site replication, which stay on
 * their site.
 */
function storedAs(directory: Directory, root: string, { kind, name }: Subject): Stored | undefined {
  if (kind === 'policy') {
    const found = directory.storedPolicies.get(name);
    return (
      found &&
      (() => ({ Version: 1, Policy: found.document, CreateDate: found.createdAt, UpdateDate: found.updatedAt }))
    );
  }
  if (kind === 'group') {
    const found = directory.groups.get(name);
    const status = found?.isEnabled === true ? 'enabled' : 'disabled';
    return found && (() => ({ version: 1, status, members: found.members, updatedAt: found.updatedAt }));
  }
  if (isAccount(kind)) {
    const found = mapOf(directory, kind).get(name) as Account | undefined;
    const isShared = found !== undefined && name !== SITE_ACCESS_KEY && found.parent !== root;
    return isShared ? () => accountDocument(found) : undefined;
  }
  const { policies = [], updatedAt } = (mapOf(directory, kind).get(name) as Attachment | undefined) ?? {};
  return policies.length === 0 ? undefined : () => ({ version: 1, policy: policies.join(','), updatedAt });
}

export function sharedAt(directory: Directory, root: string, path: string): Document | undefined {
  const subject = subjectAt(path);
  return subject && storedAs(directory, root, subject)?.();
}

/** By path, in the order in which they depend on each other. */
export function sharedIdentities(directory: Directory, root: string): Map<string, Stored> {
  const all = new Map<string, Stored>();
  for (const kind of SHARED_KINDS)
    for (const name of mapOf(directory, kind).keys()) {
      const stored = storedAs(directory, root, { kind, name });
      if (stored !== undefined) all.set(pathOf[kind](name), stored);
    }
  return all;
}

export const accountIn = (document: Document | undefined): Account | undefined => document && accountOf(document, '');

export function withStatus(document: Document, isEnabled: boolean): Document {
  const { credentials } = document;
  return { ...document, credentials: { ...(isRecord(credentials) && credentials), status: isEnabled ? 'on' : 'off' } };
}

type Fields = Readonly<Record<string, string>>;

/** What matters of an identity, without times. An empty field is not set. */
export function fieldsOf(kind: SharedKind, document: Document): Fields {
  const list = (names: readonly string[]): string => [...new Set(names)].sort().join(' ');
  if (kind === 'policy') return { document: canonicalPolicy(policyDocumentOf(document)) };
  if (kind === 'group') {
    const { isEnabled, members } = groupOf(document);
    return { status: isEnabled ? 'enabled' : 'disabled', members: JSON.stringify([...new Set(members)].sort()) };
  }
  const account = isAccount(kind) ? accountIn(document) : undefined;
  if (account === undefined) return { policies: [...new Set(attachmentOf(document).policies)].sort().join(',') };
  const { isEnabled, secretKey, parent, expiresMs, sessionToken, name, description, groups } = account;
  const policy = sessionPolicyOf(sessionToken);
  return {
    status: isEnabled ? 'enabled' : 'disabled',
    secretKey,
    user: parent,
    expiration: expiresMs === undefined ? '' : new Date(expiresMs - (expiresMs % 1000)).toISOString(),
    policy: policy === undefined ? '' : canonicalPolicy(policy) || '{}',
    name,
    description,
    groups: list(groups),
  };
}

export const sshKeysIn = (document: Document | undefined): readonly string[] => accountIn(document)?.sshKeys ?? [];

/** Equal for identities that are equal within the scope. Empty for one that does not exist. */
export function contentOf(kind: SharedKind, document: Document | undefined, scope: Scope): string {
  const keys = scope === 'shared' || kind !== 'user' ? '' : sshKeysIn(document).join('\n');
  return scope === 'extras' || document === undefined ? keys : JSON.stringify(fieldsOf(kind, document)) + keys;
}

/**
 * Combines this site's document with the `scope` part of another site's. SSH keys are kept only while the secret key is
 * unchanged, because MinIO does not show whether a user with a new secret key was removed and created again.
 */
export function merged(
  { kind }: Subject,
  own: Document | undefined,
  theirs: Document | undefined,
  scope: Scope,
): Document | undefined {
  if (scope === 'all') return theirs;
  const [base, extras] = scope === 'shared' ? [theirs, own] : [own, theirs];
  const [account, other] = [accountIn(base), accountIn(extras)];
  if (kind !== 'user' || account === undefined) return base;
  const isSameUser = account.secretKey === other?.secretKey;
  const createdAt = isSameUser || scope === 'extras' ? accountIn(own)?.createdAt : account.createdAt;
  return accountDocument({ ...account, createdAt, sshKeys: isSameUser ? other.sshKeys : undefined } as Account);
}

/** The path of the built-in user or group without which an access key or attachment must not exist. */
export function holderOf(
  { kind, name }: Subject,
  document: Document,
  has: (path: string) => boolean,
): string | undefined {
  if (kind === 'attachedToUser') return isLdapUser(name) ? undefined : pathOf.user(name);
  if (kind === 'attachedToGroup') return isExternalGroup(name) ? undefined : pathOf.group(name);
  const account = kind === 'accessKey' ? accountIn(document) : undefined;
  if (account === undefined) return undefined;
  const { parent, sessionToken } = account;
  const isOutsider =
    isExternalGroup(parent) || isExternal(tokenClaims(sessionToken)) || has(pathOf.attachedToOutsider(parent));
  return isOutsider ? undefined : pathOf.user(parent);
}

/**
 * True if the user or group that an access key or attachment belongs to is missing, so that it would apply to the next
 * one with that name. The access keys of another site's root user are an example.
 */
export function isOrphan(subject: Subject, document: Document, has: (path: string) => boolean): boolean {
  const holder = holderOf(subject, document, has);
  return holder !== undefined && !has(holder);
}

const NOUNS: Readonly<Record<SharedKind, string>> = {
  policy: 'policy',
  user: 'user',
  group: 'group',
  attachedToUser: 'policies of user',
  attachedToOutsider: 'policies of user',
  attachedToGroup: 'policies of group',
  accessKey: 'access key',
};

export const labelOf = ({ kind, name }: Subject): string => `${NOUNS[kind]} ${name}`;

/** The identities of one site. */
export interface IdentityListing {
  readonly documents: ReadonlyMap<string, Document>;
  /** The paths that the listing covers; undefined for all. */
  readonly paths?: readonly string[] | undefined;
  /** By path: why an identity could not be read. It must not pass for a removed one. */
  readonly unknown: ReadonlyMap<string, string>;
  /** False for an export, which does not show when each user was created. */
  readonly hasOrigins: boolean;
}
