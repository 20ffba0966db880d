/**
 * What locks a version of an object: its retention and its legal hold, as its metadata keeps them, and what they forbid. The rules are
 * for whoever changes versions; time is told by who asks.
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

/** The metadata with this lock, whatever lock it had. */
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
  /** True where who asks may bypass governance, and wants to. */
  readonly mayBypass?: boolean | undefined;
}

/** Whether a version must stay as it is. */
export function isLocked({ retention, legalHold }: VersionLock, { nowMs, mayBypass = false }: ExpiryContext): boolean {
  return (
    legalHold === 'ON' || (retention !== undefined && holds(retention, nowMs) && !isBypassed(retention, mayBypass))
  );
}

/** The lock with what is said anew of it. Throws retention-past, and object-locked where that would shorten a retention that holds. */
export function changedLock(current: VersionLock, change: VersionLock, asking: ExpiryContext): VersionLock {
  if (change.retention !== undefined && !holds(change.retention, asking.nowMs))
    throw new StorageError('retention-past', 'The retain until date must be in the future.');
  return replicatedLock(current, change, asking);
}

/** As `changedLock`, for a change that was made on a replication source: its retention may have ended since. */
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

/** As in "the version is ...". */
export function lockText({ retention, legalHold }: VersionLock): string {
  if (legalHold === 'ON') return 'under legal hold';
  if (retention === undefined) return 'not locked';
  return `locked in ${retention.mode.toLowerCase()} mode until ${new Date(retention.untilMs).toISOString()}`;
}

const holds = ({ untilMs }: Retention, nowMs: number): boolean => untilMs >= nowMs;
const isBypassed = ({ mode }: Retention, mayBypass: boolean): boolean => mode === 'GOVERNANCE' && mayBypass;
