/**
 * When each grant of an identity was last given and last revoked. A change carries the whole identity, so only these
 * times show which grants it named. They are stored in the identity's document, or in its tombstone once it is removed.
 */
import { createHash } from 'node:crypto';
import { isRecord } from '../../../shared/base/index.js';
import { grantsMore } from '../../../shared/policy/index.js';
import {
  accountOf,
  attachmentOf,
  groupOf,
  policyDocumentOf,
  sessionPolicyOf,
  type Document,
  type IdentityKind,
} from '../../iam/index.js';
import { DELETIONS_KEPT_MS } from '../state.js';
import { isCredential } from './precedence.js';

/** By `+GRANT` and `-GRANT`. A grant is a member, an attached policy, an SSH key, or one of the three below. */
export type GrantTimes = Readonly<Record<string, number>>;

/** The name of a user or policy cannot contain a comma. */
export const [STATUS, EXPIRATION, POLICY] = [',status', ',expiration', ',policy'];

/** A member of the documents, which MinIO ignores. */
const FIELD = 'siteGrantTimes';
/** A quarter of the largest message. It holds about 30,000 times. */
const LENGTH_MAX = 1024 * 1024;

export const loadPolicyEdits = () => import('../../../shared/provision/index.js');

export function readGrantTimes(value: unknown): GrantTimes {
  const entries = isRecord(value) ? Object.entries(value) : [];
  return Object.fromEntries(entries.filter((entry): entry is [string, number] => Number.isSafeInteger(entry[1])));
}

export const grantTimesOf = (
  document: Document | undefined,
  tombstone?: { readonly grantTimes?: unknown },
): GrantTimes => readGrantTimes(document === undefined ? tombstone?.grantTimes : document[FIELD]);

export const withGrantTimes = (document: Document, times: GrantTimes): Document => ({
  ...document,
  [FIELD]: Object.keys(times).length === 0 ? undefined : times,
});

export const isAttachment = (kind: IdentityKind): boolean => kind.startsWith('attachedTo');

/** The members, attached policies or SSH keys of an identity, by the name of their grant. */
export function itemsOf(kind: IdentityKind, document: Document = {}): Map<string, string> {
  if (kind === 'user') {
    const digest = (line: string): string => createHash('sha256').update(line).digest('base64url').slice(0, 22);
    return new Map(accountOf(document, '')?.sshKeys?.map((line) => [digest(line), line]));
  }
  const names = kind === 'group' ? groupOf(document).members : attachmentOf(document).policies;
  return new Map(names.map((name) => [name, name]));
}

export const isDisabled = (kind: IdentityKind, document: Document = {}): boolean =>
  (kind === 'group' ? groupOf(document) : accountOf(document, ''))?.isEnabled === false;

export const expiryOf = (document: Document = {}): number => accountOf(document, '')?.expiresMs ?? Infinity;

/** Undefined for an access key without a policy, which has all permissions of its user. */
export function policyIn(kind: IdentityKind, document: Document | undefined): Document | undefined {
  if (document === undefined) return {};
  const policy =
    kind === 'policy' ? policyDocumentOf(document) : sessionPolicyOf(accountOf(document, '')?.sessionToken ?? '');
  return policy === undefined || isRecord(policy) ? policy : {};
}

/** True if the first policy allows nothing that the second does not. */
export async function isNarrower(policy: Document | undefined, limit: Document | undefined): Promise<boolean> {
  if (policy === undefined || limit === undefined) return limit === undefined;
  return !grantsMore(policy, limit) || (await loadPolicyEdits()).isCoveredBy(policy, limit);
}

/** The keys of `GrantTimes` that a change names. */
async function namedBy(kind: IdentityKind, before?: Document, after?: Document): Promise<string[]> {
  // The removal of a user or access key has its own rule.
  if (kind === 'temporary' || (after === undefined && isCredential(kind))) return [];
  const [had, has] = [itemsOf(kind, before), itemsOf(kind, after)];
  const keys = [
    ...[...has.keys()].filter((grant) => !had.has(grant)).map((grant) => `+${grant}`),
    ...[...had.keys()].filter((grant) => !has.has(grant)).map((grant) => `-${grant}`),
  ];
  const isNew = before === undefined && after !== undefined;
  if ((kind === 'group' || isCredential(kind)) && (isNew || isDisabled(kind, before) !== isDisabled(kind, after)))
    keys.push((isDisabled(kind, after) ? '-' : '+') + STATUS);
  if (kind === 'accessKey' && (isNew || expiryOf(before) !== expiryOf(after)))
    keys.push((isNew || expiryOf(after) > expiryOf(before) ? '+' : '-') + EXPIRATION);
  if (kind === 'accessKey' || kind === 'policy') {
    const [old, now] = [policyIn(kind, before), policyIn(kind, after)];
    if (isNew || (after !== undefined && !(await isNarrower(now, old)))) keys.push(`+${POLICY}`);
    if (before !== undefined && !(await isNarrower(old, now))) keys.push(`-${POLICY}`);
  }
  return keys;
}

interface Edit {
  readonly kind: IdentityKind;
  readonly before: Document | undefined;
  readonly after: Document | undefined;
}

/** The times after a change on this site. It is dated after all earlier ones, which faster clocks may have dated. */
export async function timesAfterEdit(
  times: GrantTimes,
  { kind, before, after }: Edit,
  atMs: number,
): Promise<GrantTimes> {
  const editMs = Object.values(times).reduce((latest, ms) => Math.max(latest, ms + 1), atMs);
  const named = (await namedBy(kind, before, after)).map((key) => [key, editMs] as const);
  const all = Object.entries({ ...times, ...Object.fromEntries(named) });
  // A message must stay deliverable. The times of grants are dropped first, which can only keep a revocation in force.
  const isRevocation = (key: string): number => Number(key.startsWith('-'));
  all.sort(([a, aMs], [b, bMs]) => isRevocation(b) - isRevocation(a) || bMs - aMs);
  let length = 0;
  return Object.fromEntries(
    all.filter(([key, ms]) => atMs - ms < DELETIONS_KEPT_MS && (length += Buffer.byteLength(key) + 17) < LENGTH_MAX),
  );
}

/** The times after a change from MinIO or release 0.5, which send none. It supersedes only the edits known here. */
export async function timesAfterUntimed(times: GrantTimes, { kind, before, after }: Edit): Promise<GrantTimes> {
  const ended = (await namedBy(kind, before, after)).flatMap((key) => {
    const oppositeMs = times[(key.startsWith('+') ? '-' : '+') + key.slice(1)];
    return oppositeMs === undefined ? [] : [[key, Math.max(oppositeMs, times[key] ?? 0)] as const];
  });
  return { ...times, ...Object.fromEntries(ended) };
}
