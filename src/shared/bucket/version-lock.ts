/**
 * The object lock of a version: how its retention and legal hold are stored in metadata, and what they forbid. Code
 * that modifies versions applies these rules and supplies the current time.
 */
import { StorageError } from '../base/index.js';
import { findName } from '../format/index.js';
import { isLegalHold, type LegalHold } from './legal-hold.js';
import { isRetentionMode, retentionTime, type Retention } from './retention.js';

export interface VersionLock {
  readonly retention?: Retention | undefined;
  readonly legalHold?: LegalHold | undefined;
}

type Metadata = ReadonlyMap<string, string>;

const MODE = 'x-amz-object-lock-mode';
const UNTIL = 'x-amz-object-lock-retain-until-date';
const HOLD = 'x-amz-object-lock-legal-hold';
const KEYS = new Set([MODE, UNTIL, HOLD]);

export function lockOf(metaUser: Metadata): VersionLock {
  const mode = findName(metaUser, MODE)?.toUpperCase();
  const untilMs = retentionTime(findName(metaUser, UNTIL) ?? '');
  const legalHold = findName(metaUser, HOLD)?.toUpperCase();
  return {
    ...(isRetentionMode(mode) && untilMs !== undefined && { retention: { mode, untilMs } }),
    ...(isLegalHold(legalHold) && { legalHold }),
  };
}

/** Returns a copy of the metadata in which the given retention and legal hold replace the stored ones. */
export function withLock(metaUser: Metadata, { retention, legalHold }: VersionLock): Map<string, string> {
  const locked = new Map([...metaUser].filter(([name]) => !KEYS.has(name.toLowerCase())));
  if (retention !== undefined) {
    locked.set(MODE, retention.mode);
    locked.set(UNTIL, new Date(retention.untilMs).toISOString());
  }
  if (legalHold !== undefined) locked.set(HOLD, legalHold);
  return locked;
}

export interface ExpiryContext {
  readonly nowMs: number;
  /** True if the request asks to bypass governance mode and is permitted to. */
  readonly mayBypass?: boolean | undefined;
}

/** True if a legal hold or a retention protects the version. */
export function isLocked({ retention, legalHold }: VersionLock, { nowMs, mayBypass = false }: ExpiryContext): boolean {
  return (
    legalHold === 'ON' || (retention !== undefined && holds(retention, nowMs) && !isBypassed(retention, mayBypass))
  );
}

/**
 * Applies `change`. Throws retention-past if the new retention has already ended. Throws object-locked if the change
 * would shorten or remove an active retention, or change its mode, unless governance mode is bypassed.
 */
export function changedLock(current: VersionLock, change: VersionLock, asking: ExpiryContext): VersionLock {
  if (change.retention !== undefined && !holds(change.retention, asking.nowMs))
    throw new StorageError('retention-past', 'The retain until date must be in the future.');
  return replicatedLock(current, change, asking);
}

/**
 * Like `changedLock`, for a change that arrives by replication. It accepts a retention that has already ended, because
 * the date may have passed since the change was made on the source.
 */
export function replicatedLock(
  current: VersionLock,
  change: VersionLock,
  { nowMs, mayBypass = false }: ExpiryContext,
): VersionLock {
  const before = current.retention;
  if ('retention' in change && before !== undefined && holds(before, nowMs) && !isBypassed(before, mayBypass)) {
    const after = change.retention;
    if (after?.mode !== before.mode || after.untilMs < before.untilMs)
      throw new StorageError(
        'object-locked',
        `The version is ${lockText(current)}: the retention can be extended, but not shortened or changed to ` +
          'another mode',
      );
  }
  return { ...current, ...change };
}

/** Describes the lock in words that complete the sentence "The version is ...". */
export function lockText({ retention, legalHold }: VersionLock): string {
  if (legalHold === 'ON') return 'under legal hold';
  if (retention === undefined) return 'not locked';
  return `locked in ${retention.mode.toLowerCase()} mode until ${new Date(retention.untilMs).toISOString()}`;
}

const holds = ({ untilMs }: Retention, nowMs: number): boolean => untilMs >= nowMs;
const isBypassed = ({ mode }: Retention, mayBypass: boolean): boolean => mode === 'GOVERNANCE' && mayBypass;
