/** Before a start applies an edit, it copies the primary and asks its peers for retired secret keys. It would otherwise undo revocations. */
import { errorMessage, pause, type Log } from '../../../shared/base/index.js';
import { isUnknownAdminCall } from '../../../shared/client/index.js';
import { defineSchema, parseJson, validate } from '../../../shared/encoding/index.js';
import { retiredAccountSchema, type RetiredAccounts } from '../../iam/index.js';
import type { Sites } from '../../sites/index.js';

/** Sites that restart together need this long to find each other. */
const WAIT_MS = 10_000;
const POLL_MS = 200;

const replySchema = defineSchema((v) =>
  v.openFields({
    accounts: v.array(retiredAccountSchema(v)),
    unknown: v.array(v.string()),
  }),
);

export interface PeerSecrets extends RetiredAccounts {
  /** False if a site may have revoked something that this one does not know of. */
  readonly isComplete: boolean;
}

/** @param names the accounts of the file */
export async function catchUpWithPeers(sites: Sites, names: readonly string[], log: Log): Promise<PeerSecrets> {
  const peers = await sites.peers();
  const body = Buffer.from(JSON.stringify(names));
  const deadlineMs = performance.now() + WAIT_MS;
  const replies = peers.map(async (site): Promise<PeerSecrets> => {
    const { clients } = (await sites.service()).context;
    for (let reason = ''; ; await pause(POLL_MS, undefined)) {
      try {
        const call = { body, timeoutMs: WAIT_MS };
        const bytes = await (await clients.of(site)).call('PUT', 'site-replication/peer/startup', call);
        const reply = validate(replySchema, parseJson(bytes));
        return { ...reply, isComplete: true };
      } catch (error) {
        // MinIO and release 0.5 keep no retired secret keys.
        if (isUnknownAdminCall(error)) return { accounts: [], unknown: [], isComplete: true };
        reason = errorMessage(error);
      }
      if (performance.now() < deadlineMs) continue;
      log.warn(
        `startup only takes away and creates buckets, because it lacks the latest changes of site ${site.name}`,
        { reason },
      );
      return { accounts: [], unknown: [], isComplete: false };
    }
  });
  const all = await Promise.all(replies);
  const isCurrent = await sites.catchUp();
  return {
    accounts: all.flatMap((reply) => reply.accounts),
    unknown: all.flatMap((reply) => reply.unknown),
    isComplete: isCurrent && all.every((reply) => reply.isComplete),
  };
}
