/**
 * iam: authentication and authorization. Users, groups and policies are loaded into memory and evaluated by AWS's
 * and MinIO's rules. It knows neither S3 nor the admin API: a handler submits an access request and gets a decision.
 * Only `sources/` does I/O, to OpenID providers and LDAP servers.
 */
export { Authority, plainRequester, type Requester, type RootSettings, type RootUser } from './authority.js';
export { isRestricting } from './losses.js';
export { Identities, type IamDocuments } from './identities.js';
export { Directory } from './accounts/directory.js';
export {
  accountOf,
  attachmentOf,
  groupOf,
  identityAt,
  namesIn,
  parseDocument,
  pathOf,
  policyDocumentOf,
  SITE_ACCESS_KEY,
  isOff,
  type Account,
  type Attachment,
  type Document,
  type IdentityKind,
} from './accounts/documents.js';
export { newSecretKey } from './accounts/key-text.js';
export { curveBits, parseKeyLine, readSshKey } from './accounts/ssh-keys.js';
export { CONSOLE_SESSION, temporaryDocument } from './accounts/temporary.js';
export {
  openToken,
  sessionPolicyIn,
  sessionPolicyOf,
  signToken,
  tokenClaims,
  type Claims,
} from './accounts/session-token.js';
export { Changes, type Draft } from './changes/draft.js';
export * from './changes/access-keys.js';
export * from './changes/archive.js';
export { ARCHIVE_KINDS, readArchiveFile, type ArchiveKind, type IdentityArchive } from './changes/archive-schema.js';
export { Grantor } from './changes/grantor.js';
export * from './changes/groups.js';
export { syncLdapNames, syncLdapUsers } from './changes/external-users.js';
export { accessKeyNotFound, accessKeyOf, knownGroup, policyOf, userOf } from './changes/known.js';
export * from './changes/policies.js';
export { adoptRoot } from './changes/root.js';
export { addSshKey, removeSshKey } from './changes/ssh-keys.js';
export * from './changes/users.js';
export { openSources, type Sources, type SourceSettings } from './sources/sources.js';
export type { Values, ExternalIdentity } from './sources/source.js';
export { LoginAttempts } from './sources/login-attempts.js';
export type { LdapSource } from './sources/ldap.js';
export type { OpenIdSource, AuthorizationFlow } from './sources/openid.js';
export * from './sources/settings.js';
export * from './retired-secrets.js';
