import type { HealStatus } from './types.js';

/**
 * The number of a heal's results that this client never received. A server sends each result only once, so a lost
 * response or a second client takes results away, and a report without them could call damaged objects healthy.
 * MinIO states no total, so its missed results show only in a status that has later ones.
 *
 * @param received the number of results that this client has received, including those in `status`
 */
export function missedHealResults(status: HealStatus, received: number): number {
  const sent = status.mts?.resultsSent ?? status.Items?.at(-1)?.resultId ?? 0;
  return Math.max(0, sent - received);
}
