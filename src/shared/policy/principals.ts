/** The principals of bucket policies: which signed requests a Deny applies to. */
import { matchesWildcard, shortened, type StepBudget } from '../base/index.js';
import type { JwtClaims } from '../encoding/index.js';
import { normalName } from './distinguished-name.js';
import type { Policy } from './policy.js';
import { refuse } from './refusal.js';

/** The ARN of an AWS account. The server has only one account, so any account ID matches every requester. */
const ACCOUNT_ARN = /^arn:[\w-]+:iam::[^:]*:root$/;
const USER_ARN = /^arn:[\w-]+:iam::[^:]*:user\/(.+)$/s;
/** The role of an OpenID provider. */
const ROLE_ARN = /^arn:minio:iam:[^:]*::role\/./;

interface Signer {
  readonly accessKey: string;
  readonly user: string;
  readonly groups: readonly string[];
  readonly claims: JwtClaims;
}

export interface PrincipalNames {
  readonly exact: readonly string[];
  /**
   * The names from LDAP, which are the login names and DNs of the user and the DNs of their groups. They are in lower
   * case, because an LDAP server accepts a login name in any case.
   */
  readonly ofDirectory: readonly string[];
}

const folded = (name: string): string => name.trim().toLowerCase();
const texts = (...values: readonly unknown[]): string[] => values.filter((value) => typeof value === 'string');

/** The login names of an LDAP user, the canonical one first. */
export const ldapNamesIn = ({ ldapUsername, ldapAliases }: JwtClaims): readonly string[] =>
  [ldapUsername, ldapAliases].flat().filter((name) => typeof name === 'string');

/** Every name by which a principal can refer to a requester. */
export function principalNames({ accessKey, user, groups, claims }: Signer): PrincipalNames {
  const exact = texts(
    user,
    accessKey,
    ...['username', 'preferred_username', 'email', 'sub', 'roleArn'].map((name) => claims[name]),
  );
  // For LDAP, take both the login names and the first value of the DN. They differ if users log in by email, say.
  const names = 'ldapUser' in claims ? texts(...ldapNamesIn(claims), /^[^=]*=([^,]*)/.exec(user)?.[1], user) : [];
  return { exact, ofDirectory: [...names, ...groups.filter((group) => group.includes('='))].map(folded) };
}

/**
 * The name patterns that a principal stands for. This server's users have no IAM paths, so `user/team/ada` in an ARN
 * matches the user `ada` as well as the user `team/ada`.
 */
function patternsOf(principal: string): readonly string[] {
  if (ACCOUNT_ARN.test(principal)) return ['*'];
  const [, name] = USER_ARN.exec(principal) ?? [];
  if (name === undefined) return [principal];
  const last = name.slice(name.lastIndexOf('/') + 1);
  return last === name || /^\**$/.test(last) ? [name] : [name, last];
}

export function isPrincipal(principal: string, { exact, ofDirectory }: PrincipalNames, budget: StepBudget): boolean {
  return patternsOf(principal).some((pattern) => {
    if (exact.some((name) => matchesWildcard(pattern, name, budget))) return true;
    if (ofDirectory.length === 0) return false;
    const wanted = folded((pattern.includes('=') && normalName(pattern)) || pattern);
    return ofDirectory.some((name) => matchesWildcard(wanted, name, budget));
  });
}

function canMatch(principal: string): boolean {
  if (principal === '' || principal.includes('${') || /^(?:\d{12}|[\da-f]{64})$/.test(principal)) return false;
  if (!/^arn:/i.test(principal) || ACCOUNT_ARN.test(principal) || ROLE_ARN.test(principal)) return true;
  return /^(?!.*\/\**$)./s.test(USER_ARN.exec(principal)?.[1] ?? '');
}

/** Refuses a Deny for a principal that no requester can have, such as a role of AWS. Throws policy-invalid. */
export function checkPrincipals({ sources }: Policy): void {
  for (const [{ isDeny, principals = [] }, { position }] of sources ?? []) {
    const stranger = isDeny ? principals.find((principal) => !canMatch(principal)) : undefined;
    if (stranger === undefined) continue;
    const forms =
      '"*", a user name, an access key, an LDAP DN, arn:aws:iam::ACCOUNT:user/NAME or arn:aws:iam::ACCOUNT:root';
    const problem = `${JSON.stringify(shortened(stranger))} matches no requester, so the Deny would have no effect; expected ${forms}`;
    refuse(problem, 'Statement', position, 'Principal');
  }
}
