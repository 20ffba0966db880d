/** MinIO sends the imported policies of a disabled user to its peer sites only in its periodic healing. */
import { errorMessage, pause } from '../../base/index.js';
import type { Identities } from '../../client/index.js';

/** Healing runs about every 30 seconds. */
const WAIT_MS = 180_000;
const POLL_MS = 1000;

/** Throws unless all sites come to show the same policies for the user. @param hasNone the user has no policies here */
export async function awaitPeerPolicies(
  users: Pick<Identities['users'], 'siteStatus'>,
  name: string,
  hasNone: boolean,
  waitMs = WAIT_MS,
): Promise<void> {
  const obstacle = async (): Promise<string | undefined> => {
    const { Enabled, Sites, UserStats } = await users.siteStatus(name);
    if (!Enabled) return undefined;
    const rows = Object.entries(Sites ?? {}).map(([id, site]) => ({ site: site.name, flags: UserStats?.[name]?.[id] }));
    const silent = rows.find(({ flags }) => flags === undefined);
    if (rows.length === 0 || silent !== undefined) return `site ${silent?.site ?? 'status'} does not respond`;
    const count = (flag: string): number => rows.filter(({ flags }) => flags?.[flag] === true).length;
    // This site keeps a record without policies, which an mts peer does not store.
    return count('PolicyMismatch') === 0 || (hasNone && count('HasPolicyMapping') <= 1)
      ? undefined
      : 'the sites differ';
  };
  for (const deadlineMs = performance.now() + waitMs; ; await pause(POLL_MS, undefined)) {
    const reason = await obstacle().catch(errorMessage);
    if (reason === undefined) return;
    if (performance.now() >= deadlineMs)
      throw new Error(
        `a peer site may still have the former policies (${reason}). ` +
          `Keep ${name} disabled until "mts admin replicate status" shows no difference for that user`,
      );
  }
}
