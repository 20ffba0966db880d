/** Object lock request headers: the lock of a new object, and governance bypass. */
import {
  isLegalHold,
  isRetentionMode,
  retentionTime,
  type LegalHold,
  type Retention,
  type VersionLock,
} from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { isReplicationRequest } from './origin.js';

const MODE = 'x-amz-object-lock-mode';
const UNTIL = 'x-amz-object-lock-retain-until-date';
const HOLD = 'x-amz-object-lock-legal-hold';

/** Undefined if the request sets no lock. @throws S3Error InvalidArgument */
export function requestLock(request: RawRequest): VersionLock | undefined {
  const retention = requestRetention(request);
  const legalHold = requestHold(request);
  if (retention === undefined && legalHold === undefined) return undefined;
  return { ...(retention && { retention }), ...(legalHold && { legalHold }) };
}

export function namesRetention({ message: { headers } }: RawRequest): boolean {
  return headers[MODE] !== undefined || headers[UNTIL] !== undefined;
}

export function namesLegalHold({ message: { headers } }: RawRequest): boolean {
  return headers[HOLD] !== undefined;
}

/** Parts have no lock of their own. @throws S3Error InvalidRequest */
export function refuseLock(request: RawRequest): void {
  if (!namesRetention(request) && !namesLegalHold(request)) return;
  throw new S3Error(
    'InvalidRequest',
    'Object lock headers are allowed only when a multipart upload is created, not in its later requests.',
  );
}

export function bypassesGovernance(request: RawRequest): boolean {
  return header(request, 'x-amz-bypass-governance-retention')?.toLowerCase() === 'true';
}

function requestRetention(request: RawRequest): Retention | undefined {
  if (!namesRetention(request)) return undefined;
  const mode = header(request, MODE)?.toUpperCase();
  const until = header(request, UNTIL);
  // A replication source sends both headers empty for a retention that was removed.
  if (mode === undefined && until === undefined && isReplicationRequest(request)) return undefined;
  if (mode === undefined || until === undefined)
    throw new S3Error('InvalidArgument', `${UNTIL} and ${MODE} must both be supplied.`);
  if (!isRetentionMode(mode)) throw new S3Error('InvalidArgument', `${MODE} must be GOVERNANCE or COMPLIANCE.`);
  const untilMs = retentionTime(until);
  if (untilMs === undefined)
    throw new S3Error('InvalidArgument', `${UNTIL} must be a timestamp such as 2030-01-31T00:00:00Z.`);
  return { mode, untilMs };
}

function requestHold(request: RawRequest): LegalHold | undefined {
  if (!namesLegalHold(request)) return undefined;
  const hold = header(request, HOLD)?.toUpperCase();
  if (!isLegalHold(hold)) throw new S3Error('InvalidArgument', `${HOLD} must be ON or OFF.`);
  return hold;
}
