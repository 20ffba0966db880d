/** Checks that a change signed with the service account of site replication comes from a current member site. */
import type { IncomingMessage } from 'node:http';
import { SENDER_HEADER, type ReplicationRule } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';

export interface SenderRefusal {
  readonly reason: string;
  /** False if the refusal may be temporary: the sender could not be checked, or `isLeaving` is true. */
  readonly isCertain: boolean;
  /**
   * True if a third site reports that the sender or this site has been removed from site replication. The admin call
   * that announces such a removal must still get through, so its handler passes `mayBeLeaving`.
   */
  readonly isLeaving?: boolean;
}

export interface SiteChecks {
  /** @param sender empty for MinIO and earlier releases of mts, which do not name themselves */
  refusalOf(sender: string): Promise<SenderRefusal | undefined>;
  /** Throws policy-invalid if a peer site cannot store the policy of this bucket. */
  checkPolicy(document: unknown, bucket: string): Promise<void>;
  /**
   * Whether a bucket's new replication rules keep the rules that site replication manages. Absent in a worker process,
   * which passes requests about replication rules to its node's main process.
   */
  keepsSiteRules?(bucket: string, rules: readonly ReplicationRule[]): Promise<boolean>;
}

/**
 * Refuses a write from a site that is no longer a member, or from a second server that runs on a copy of a member's
 * drives. Both still know the shared key. Reads are not checked: the check itself sends a read to the other site, so
 * two sites would check each other without end.
 * @throws S3Error AccessDenied, ServiceUnavailable
 */
export async function requireMemberSite(
  sites: SiteChecks | undefined,
  { method, headers }: Pick<IncomingMessage, 'method' | 'headers'>,
  { mayBeUnreachable = false, mayBeLeaving = false } = {},
): Promise<void> {
  if (method === 'GET' || method === 'HEAD') return;
  const refusal = await sites?.refusalOf(String(headers[SENDER_HEADER] ?? ''));
  if (refusal === undefined || (!refusal.isCertain && (refusal.isLeaving ? mayBeLeaving : mayBeUnreachable))) return;
  throw new S3Error(refusal.isCertain ? 'AccessDenied' : 'ServiceUnavailable', refusal.reason);
}
