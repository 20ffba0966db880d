/**
 * Revocation records of Silo, a fork of MinIO. Silo replaces a deleted document with a tombstone (`deleted`), and keeps
 * the time of a user's or group's last deletion (`revokedBefore`) when the name is created again. Access keys,
 * memberships and policy attachments from before that time are revoked, even if their documents still exist.
 */
import { rfc3339ToNs, ZERO_TIME_NS } from '../../../shared/format/index.js';
import { tokenClaims } from './session-token.js';

type Fields = Readonly<Record<string, unknown>>;

const RECORD_FIELDS = new Set(['deleted', 'revokedbefore', 'membergrants']);
/** Revokes everything: for an identity that is deleted, or whose revocation time cannot be parsed. */
const END_OF_TIME_NS = 2n ** 80n;

/**
 * Finds a field regardless of case, as Go's JSON decoder does. Silo's document types capitalize the same field
 * differently.
 */
function fieldOf(document: Fields, lowerCaseName: string): unknown {
  for (const name in document) if (name.toLowerCase() === lowerCaseName) return document[name];
  return undefined;
}

const timeOf = (value: unknown): bigint | undefined => (typeof value === 'string' ? rfc3339ToNs(value) : undefined);

export const isTombstone = (document: Fields): boolean => fieldOf(document, 'deleted') === true;

/** The time up to which everything derived from a user or group is revoked; undefined if it was never deleted. */
export function revokedUntil(document: Fields): bigint | undefined {
  if (isTombstone(document)) return END_OF_TIME_NS;
  const field = fieldOf(document, 'revokedbefore') ?? undefined;
  const timeNs = field === undefined ? ZERO_TIME_NS : (timeOf(field) ?? END_OF_TIME_NS);
  return timeNs === ZERO_TIME_NS ? undefined : timeNs;
}

/** The time at which each member was added to a group. */
export function memberGrantsOf(group: Fields): ReadonlyMap<string, unknown> | undefined {
  const grants = fieldOf(group, 'membergrants');
  return typeof grants === 'object' && grants !== null ? new Map(Object.entries(grants)) : undefined;
}

/** True if a membership or attachment with this time was made after the revocation. False if its time is unknown. */
export const isGrantedAfter = (time: unknown, revokedNs: bigint | undefined): boolean =>
  revokedNs === undefined || (timeOf(time) ?? ZERO_TIME_NS) > revokedNs;

/**
 * True if credentials were issued after their user's revocation. Their session token names the user's latest revocation
 * at the time they were issued (`siloParentRevocation`), which must not be older than `revokedNs`. The time of their
 * document is of no use, because it changes with every edit.
 */
export const isIssuedAfter = (sessionToken: string, revokedNs: bigint | undefined): boolean =>
  revokedNs === undefined || (timeOf(tokenClaims(sessionToken)['siloParentRevocation']) ?? ZERO_TIME_NS) >= revokedNs;

/** The document without Silo's revocation fields, as MinIO would write it. */
export const withoutRecords = (document: Fields): Fields =>
  Object.fromEntries(Object.entries(document).filter(([name]) => !RECORD_FIELDS.has(name.toLowerCase())));
