/** Temporary credentials: a user's permissions, or a subset, for a limited time. */
import { StorageError } from '../../../shared/base/index.js';
import { requireVersion, validatePolicy } from '../../../shared/policy/index.js';
import type { Directory } from './directory.js';
import type { Account, Document } from './documents.js';
import { newAccessKey, newSecretKey } from './key-text.js';
import { signToken, tokenClaims, type Claims } from './session-token.js';

const SECONDS = { min: 15 * 60, default: 60 * 60, max: 365 * 24 * 60 * 60 };
/** Amazon's limit. */
const POLICY_LENGTH_MAX = 2048;

/** The `tokenRevokeType` of the console's sessions. */
export const CONSOLE_SESSION = 'console';

/** The request's parameters; empty if not specified. */
export interface TemporaryCredentialOptions {
  readonly seconds: string;
  /** The session policy. */
  readonly policy: string;
  /** A label for revoking a subset of a user's credentials. */
  readonly revokeType: string;
}

/** The user whose permissions the credentials carry. */
export interface CredentialOwner {
  readonly user: string;
  /** Kept in the session token. */
  readonly claims?: Claims;
  readonly groups?: readonly string[];
  /** The expiration if the request specifies no duration. */
  readonly endsMs?: number;
  readonly endsLatestMs?: number;
}

export interface TemporaryCredentials extends Pick<Account, 'accessKey' | 'secretKey' | 'sessionToken'> {
  readonly expiresMs: number;
}

/**
 * `signer` is the secret key that signs the session token: the root user's, or the one that replicated sites share.
 * Throws duration-invalid, policy-invalid.
 */
export function newTemporary(
  { user, claims: sourceClaims, endsMs, endsLatestMs = Infinity }: CredentialOwner,
  { seconds, policy, revokeType }: TemporaryCredentialOptions,
  signer: string,
  nowMs: number,
): TemporaryCredentials {
  const lasts = seconds === '' ? SECONDS.default : /^\d{1,9}$/.test(seconds) ? Number(seconds) : Number.NaN;
  if (!(lasts >= SECONDS.min && lasts <= SECONDS.max))
    throw new StorageError('duration-invalid', `DurationSeconds must be between ${SECONDS.min} and ${SECONDS.max}`);
  const wantedMs = seconds === '' && endsMs !== undefined ? endsMs : nowMs + lasts * 1000;
  const exp = Math.floor(Math.min(wantedMs, endsLatestMs) / 1000);
  const accessKey = newAccessKey();
  const claims = {
    ...sourceClaims,
    exp,
    parent: user,
    accessKey,
    ...(revokeType !== '' && { tokenRevokeType: revokeType }),
    ...(policy !== '' && { sessionPolicy: checkedPolicy(policy) }),
  };
  return {
    accessKey,
    secretKey: newSecretKey(),
    sessionToken: signToken(claims, signer),
    expiresMs: exp * 1000,
  };
}

/** Validates a session policy, and returns it in base64, as a session token carries it. */
function checkedPolicy(text: string): string {
  if (text.length > POLICY_LENGTH_MAX)
    throw new StorageError('policy-invalid', `A session policy must not exceed ${POLICY_LENGTH_MAX} characters`);
  const document = validatePolicy(Buffer.from(text));
  requireVersion(document);
  return Buffer.from(JSON.stringify(document)).toString('base64');
}

/** `identity.json` of temporary credentials. */
export function temporaryDocument(
  { accessKey, secretKey, sessionToken, expiresMs }: TemporaryCredentials,
  { user, groups = [] }: CredentialOwner,
  nowMs: number,
): Document {
  return {
    version: 1,
    credentials: {
      accessKey,
      secretKey,
      sessionToken,
      expiration: new Date(expiresMs).toISOString(),
      status: 'on',
      parentUser: user,
      ...(groups.length > 0 && { groups }),
    },
    updatedAt: new Date(nowMs).toISOString(),
  };
}

/** The access keys of a user's temporary credentials; a non-empty `kind` selects those with that `tokenRevokeType`. */
export function temporaryKeysOf(directory: Directory, user: string, kind: string): readonly string[] {
  return directory.derivedFrom(user).filter((accessKey) => {
    const account = directory.temporary.get(accessKey);
    return account !== undefined && (kind === '' || tokenClaims(account.sessionToken)['tokenRevokeType'] === kind);
  });
}
