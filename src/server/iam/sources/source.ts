/** Shared by the sources of external identities: OpenID providers, LDAP directories and client certificates. */
import { StorageError, switchOf, UsageError, withTimeout } from '../../../shared/base/index.js';
import type { Claims } from '../accounts/session-token.js';

/** An identity that a source has verified. */
export interface ExternalIdentity {
  /** The name under which the user's access keys and policies are stored. */
  readonly user: string;
  /** The source's claims, kept in the session token for policy conditions. */
  readonly claims: Claims;
  readonly groups: readonly string[];
  /**
   * The names of the user's policies. If undefined, the policies of the user's OpenID role apply, or else those
   * attached to the user and their groups.
   */
  readonly policies?: readonly string[] | undefined;
  /** An STS action such as `sts:AssumeRoleWithWebIdentity`. If a policy denies it, the user gets no credentials. */
  readonly action?: string;
  /** The expiration if the request specifies no duration; defaults to one hour from now. */
  readonly endsMs?: number;
  /** The latest allowed expiration. */
  readonly endsLatestMs?: number;
}

export interface IdentitySource<Proof> {
  /**
   * Verifies the proof, with SOURCE_MS as the timeout for the source's server. If that fails, throws a StorageError,
   * usually outsider-refused, whose cause is the reason for the log.
   */
  identify(proof: Proof): Promise<ExternalIdentity>;
}

/** The timeout for one login, including all requests to the source's server. */
export const SOURCE_MS = 10_000;

/** A value of a setting such as `client_id`; empty where it is not set. */
export type Values = (name: string) => string;

/** Throws a UsageError if the value is neither on nor off. Unset means off. */
export function isOn(values: Values, name: string): boolean {
  const value = values(name);
  const isTrue = value === '' ? false : switchOf(value);
  if (isTrue === undefined) throw new UsageError(`${name} must be on or off`);
  return isTrue;
}

/** @param reason details for the operator only */
export function refuseExternalUser(message: string, reason: unknown = message): never {
  throw new StorageError('outsider-refused', message, { cause: reason });
}

/** Rejects with the error from `late` if the work takes longer than SOURCE_MS. */
export const inTime = <T>(work: Promise<T>, late: () => Error): Promise<T> => withTimeout(work, SOURCE_MS, late);
