/**
 * When the undelivered changes of an identity gave or revoked each grant. A message carries the whole identity, so only
 * these times show which grants the changes named. They are part of the outbox entry, and end with its delivery.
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
  type Directory,
  type Document,
  type IdentityKind,
} from '../../iam/index.js';
import { isCredential } from './precedence.js';

/** By `+GRANT` and `-GRANT`. A grant is a member, an attached policy, an SSH key, or one of the four below. */
export type GrantTimes = Readonly<Record<string, number>>;

/** The name of a user or policy cannot contain a comma. */
export const [STATUS, EXPIRATION, POLICY, SECRET] = [',status', ',expiration', ',policy', ',secret'];

/** Marks an entry that also stands for changes without times, as after a join. The peer may then lack any grant. */
const UNNAMED = '+,unnamed';

/** Marks changes of an identity from a backup. The grants that they do not name may have been revoked since. */
const RESTORED = '+,restored';

export const asRestored = (times: GrantTimes | undefined): GrantTimes | undefined =>
  times && { ...times, [RESTORED]: 1 };
export const isRestored = (times: GrantTimes | undefined): boolean => times !== undefined && RESTORED in times;
export const withoutRestored = (times: GrantTimes): GrantTimes =>
  Object.fromEntries(Object.entries(times).filter(([key]) => key !== RESTORED));

/** Marks a secret key that a comparison has found on MinIO. It may be that of another user with the same name. */
export const FOUND_SECRET = '-,found';

/** The times of a change that a comparison or a join has found. */
export const UNKNOWN_TIMES: GrantTimes = { [UNNAMED]: 1 };

/**
 * Starts a key that says how late a peer without grant times can have got that grant or revocation. An older state of
 * the peer that lacks it is therefore no evidence of an opposite change.
 */
const IN_TRANSIT = '~';

/** A quarter of the largest message. It holds about 30,000 times. */
const LENGTH_MAX = 1024 * 1024;

export const loadPolicyEdits = () => import('../../../shared/provision/index.js');

export function readGrantTimes(value: unknown): GrantTimes {
  const entries = isRecord(value) ? Object.entries(value) : [];
  return Object.fromEntries(entries.filter((entry): entry is [string, number] => Number.isSafeInteger(entry[1])));
}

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

export const hasDeny = ({ storedPolicies }: Directory, policy: string): boolean =>
  grantsMore({}, storedPolicies.get(policy)?.document);

/** True if this policy of an attachment allows something, or if the group of this member has such a policy. */
export function givesAccess(directory: Directory, kind: IdentityKind, name: string, item: string): boolean {
  const policies = kind === 'group' ? (directory.groupAttachments.get(name)?.policies ?? []) : [item];
  return policies.some(
    (one) => !hasDeny(directory, one) || grantsMore(directory.storedPolicies.get(one)?.document, {}),
  );
}

/** Joining a group takes permissions away if it has a policy with a Deny, or is disabled. */
export const isRestricting = (
  directory: Directory,
  group: string,
  isGroupDisabled = directory.groups.get(group)?.isEnabled === false,
): boolean =>
  isGroupDisabled ||
  (directory.groupAttachments.get(group)?.policies ?? []).some((policy) => hasDeny(directory, policy));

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
  if (isCredential(kind) && accountOf(before ?? {}, '')?.secretKey !== accountOf(after ?? {}, '')?.secretKey)
    keys.push((isNew ? '+' : '-') + SECRET);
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

export async function timesOfEdit({ kind, before, after }: Edit, atMs: number): Promise<GrantTimes> {
  return Object.fromEntries((await namedBy(kind, before, after)).map((key) => [key, atMs]));
}

/** The latest time of each grant and revocation. Undefined if there is none. */
export function joinTimes(...all: readonly (GrantTimes | undefined)[]): GrantTimes | undefined {
  const latest = new Map<string, number>();
  for (const [key, ms] of all.flatMap((times) => Object.entries(times ?? {})))
    latest.set(key, Math.max(ms, latest.get(key) ?? 0));
  if (latest.size === 0) return undefined;
  // A message must stay deliverable. The times of grants are dropped first, which can only keep a revocation in force.
  const sorted = [...latest].sort(
    ([a, aMs], [b, bMs]) => Number(isRevocation(b)) - Number(isRevocation(a)) || bMs - aMs,
  );
  let length = 0;
  const kept = sorted.filter(([key]) => (length += Buffer.byteLength(key) + 17) < LENGTH_MAX - 64);
  return { ...Object.fromEntries(kept), ...(kept.length < sorted.length && { [UNNAMED]: 1 }) };
}

/** The times of an outbox entry that stands for two changes. */
export function combinedTimes(first: GrantTimes | undefined, second: GrantTimes | undefined): GrantTimes | undefined {
  if (first === undefined && second === undefined) return undefined;
  const mark = first === undefined || second === undefined ? { [UNNAMED]: 1 } : undefined;
  return joinTimes(first, second, mark) ?? {};
}

/** True if the times name every grant that the undelivered changes gave. */
export const namesAllGrants = (times: GrantTimes | undefined): times is GrantTimes =>
  times !== undefined && !(UNNAMED in times);

const isInTransit = (key: string): boolean => key.startsWith(IN_TRANSIT);

/** @param atMs replaces the times */
export function inTransit(times: GrantTimes, atMs?: number): GrantTimes {
  const named = Object.entries(withoutUnknown(times));
  return Object.fromEntries(named.map(([key, ms]) => [isInTransit(key) ? key : IN_TRANSIT + key, atMs ?? ms]));
}

/** The inverse of `inTransit`. */
export const namedInTransit = (times: GrantTimes): GrantTimes =>
  Object.fromEntries(Object.entries(times).flatMap(([key, ms]) => (isInTransit(key) ? [[key.slice(1), ms]] : [])));

/** True if this site enforces a change that is in transit (`offline-author.ts`). */
export const isEnforced = (times: GrantTimes = {}): boolean =>
  Object.keys(namedInTransit(times)).some((key) => key in times);

/** True if the opposite of this grant or revocation cannot have reached a peer whose state has that time. */
export const isOppositeInTransit = (times: GrantTimes, key: string, peerMs: number): boolean =>
  (times[IN_TRANSIT + (isRevocation(key) ? '+' : '-') + key.slice(1)] ?? 0) >= peerMs;

export const isRevokedInTransit = (times: GrantTimes, grant: string): boolean => `${IN_TRANSIT}-${grant}` in times;

/** When a change of this site, or one in transit, has given the grant. */
export const grantedMs = (times: GrantTimes, grant: string): number | undefined =>
  times[`+${grant}`] ?? times[`${IN_TRANSIT}+${grant}`];

/** True if the times only say what another site is sending. */
export const isOnlyInTransit = (times: GrantTimes | undefined): boolean =>
  times !== undefined && Object.keys(times).every(isInTransit);

export const withoutUnknown = (times: GrantTimes): GrantTimes =>
  Object.fromEntries(Object.entries(times).filter(([key]) => key !== UNNAMED));

export const isRevocation = (key: string): boolean => key.startsWith('-');

/** The times of an outbox entry that revokes these grants. */
export const revoking = (grants: readonly string[], atMs: number): { atMs: number; grantTimes: GrantTimes } => ({
  atMs,
  grantTimes: Object.fromEntries(grants.map((grant) => [`-${grant}`, atMs])),
});
