/**
 * MinIO sends the imported policies of a disabled user to its peer sites only when it periodically compares the sites,
 * which it calls healing. Enabling the user before that would give them their former policies on the peers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../base/index.js';
import { isS3Error } from '../errors.js';
import type { SitesStatus } from '../replication/types.js';
import type { IdentityCalls } from './calls.js';

/** Long enough for several runs of MinIO's site healing, which runs about every 30 seconds. */
const WAIT_MS = 180_000;
const POLL_MS = 2000;

export interface PeerWait {
  readonly signal?: AbortSignal;
  /** Called with a message when the wait begins, or with a warning if the user lacks permission to compare sites. */
  readonly notify?: (message: string) => void;
  /** If true, a missing permission to compare the sites is no mere warning: the wait continues and ends in an error. */
  readonly isRequired?: boolean;
  readonly waitMs?: number;
}

interface Obstacle {
  readonly users: readonly string[];
  readonly reason: string;
}

interface OwnRecords {
  readonly UserPolicies?: Readonly<Record<string, { readonly policy?: string }>> | null;
}

const named = ([first, ...others]: readonly string[]): string =>
  `user ${first}${others.length > 0 ? ` and ${others.length} more` : ''}`;

/**
 * Why the users cannot be enabled yet. Undefined if the server is mts, has no peers, or if all peers have this site's
 * policies for these users.
 */
async function obstacleOf(calls: IdentityCalls, users: readonly string[]): Promise<Obstacle | undefined> {
  // Ask about a single user by name. For several, ask about all users at once: the response lists only those that
  // differ, but it makes each site read all of its users.
  const query = users.length === 1 ? { entity: 'user', entityvalue: users[0] } : { users: 'true' };
  const { Enabled, Sites, UserStats, mts } = await calls.json<SitesStatus>('GET', 'site-replication/status', { query });
  if (!Enabled || mts !== undefined) return undefined;
  const sites = Object.entries(Sites ?? {});
  if (sites.length === 0) return { users, reason: 'the status names no site' };
  const stats = new Map(Object.entries(UserStats ?? {}));
  const listed = users.filter((user) => stats.has(user));
  const silent = sites.find(([id]) => listed.some((user) => stats.get(user)?.[id] === undefined));
  if (silent !== undefined) return { users, reason: `site ${silent[1].name} does not respond` };

  const count = (user: string, flag: string): number =>
    sites.filter(([id]) => stats.get(user)?.[id]?.[flag] === true).length;
  const mismatched = listed.filter((user) => count(user, 'PolicyMismatch') > 0 && count(user, 'HasPolicyMapping') > 0);
  // Ignore one harmless mismatch: this site records "no policies" as a comma, whereas an mts peer stores no record.
  const isOnOneSite = (user: string): boolean => count(user, 'HasPolicyMapping') === 1;
  const own: OwnRecords = mismatched.some(isOnOneSite)
    ? await calls.json('GET', 'site-replication/metainfo', { query })
    : {};
  const differing = mismatched.filter((user) => !(isOnOneSite(user) && own.UserPolicies?.[user]?.policy === ','));
  return differing.length > 0 ? { users: differing, reason: 'the sites differ' } : undefined;
}

/** An mts server needs no wait, because it sends its changes to each peer in the order in which they were made. */
export async function mayBeMinio({ s3 }: IdentityCalls, signal?: AbortSignal): Promise<boolean> {
  return ['minio', 'unknown'].includes(await s3.identify(signal));
}

/** Waits until all sites show the same policies for these users. Throws if that takes longer than `waitMs`. */
export async function awaitPeerPolicies(
  calls: IdentityCalls,
  users: readonly string[],
  { signal, notify, isRequired = false, waitMs = WAIT_MS }: PeerWait,
): Promise<void> {
  if (users.length === 0 || !(await mayBeMinio(calls))) return;
  const deadlineMs = performance.now() + waitMs;
  let obstacle = await obstacleOf(calls, users).catch((error: unknown): Obstacle | undefined => {
    if (!isS3Error(error) || isRequired) return { users, reason: errorMessage(error) };
    // If the caller lacks permission to ask whether the server has peers, only warn. An error would also keep such a
    // caller from enabling users on a server without peers.
    if (error.code === 'AccessDenied')
      return void notify?.(
        `If this server has peer sites, they may have former policies of ${named(users)}. Checking that needs admin:SiteReplicationInfo.`,
      );
    return [404, 426, 501].includes(error.status) ? undefined : { users, reason: errorMessage(error) };
  });
  if (obstacle !== undefined)
    notify?.(
      `Waiting up to ${waitMs / 1000} seconds for the peer sites to get the policies of ${named(obstacle.users)} (${obstacle.reason}).`,
    );
  while (obstacle !== undefined) {
    if (performance.now() >= deadlineMs)
      throw new Error(
        `A peer site may still have former policies of ${named(obstacle.users)} (${obstacle.reason}), who must stay disabled until then. ` +
          'See "mts admin replicate status". Start a site that is offline, or remove it with "mts admin replicate remove". ' +
          'If a difference remains, remove the user and add them again',
      );
    await sleep(POLL_MS, undefined, { signal });
    const pending = obstacle.users;
    obstacle = await obstacleOf(calls, pending).catch((error: unknown) => ({
      users: pending,
      reason: errorMessage(error),
    }));
  }
}
