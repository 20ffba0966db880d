/** What all sources of outside identities have in common: an OpenID provider, an LDAP directory, certificates of clients. */
import { StorageError, switchOf, UsageError } from '../../base/index.js';
import type { Claims } from '../accounts/session-token.js';

/** Somebody whom a source vouches for. */
export interface ExternalIdentity {
  /** Under which his access keys and policies are kept. */
  readonly user: string;
  /** What the source says of him: kept in his session token, for the conditions of policies. */
  readonly claims: Claims;
  readonly groups: readonly string[];
  /** Names of his policies; undefined: those of his role, or attached to him and his groups. */
  readonly policies?: readonly string[] | undefined;
  /** The action by which a policy can refuse him credentials. */
  readonly action?: string;
  /** When his credentials end where he asks for no time; the usual hour where it is left out. */
  readonly endsMs?: number;
  /** When they end at the latest. */
  readonly endsLatestMs?: number;
}

export interface IdentitySource<Proof> {
  /** Answers within SOURCE_MS. Throws outsider-refused, with the reason for the log as its cause. */
  identify(proof: Proof): Promise<ExternalIdentity>;
}

/** How long a source may take for one sign-in, all questions to its server together. */
export const SOURCE_MS = 10_000;

/** A value of a setting such as `client_id`; empty where it is not set. */
export type Values = (name: string) => string;

/** Throws a UsageError for what is neither on nor off; what is not set is off. */
export function isOn(values: Values, name: string): boolean {
  const value = values(name);
  const isTrue = value === '' ? false : switchOf(value);
  if (isTrue === undefined) throw new UsageError(`${name} must be on or off`);
  return isTrue;
}

/** @param reason what only the operator should read */
export function refuseExternalUser(message: string, reason: unknown = message): never {
  throw new StorageError('outsider-refused', message, { cause: reason });
}

/** Rejects with the error that `late` gives where the work takes longer than SOURCE_MS. */
export async function inTime<T>(work: Promise<T>, late: () => Error): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(late()), SOURCE_MS);
  });
  try {
    return await Promise.race([work, limit]);
  } finally {
    clearTimeout(timer);
  }
}
