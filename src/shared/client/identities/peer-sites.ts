/**
 * A MinIO site sends a change of an identity to its peers once, and reports success even if that fails. A MinIO peer
 * that has missed a revocation keeps the grant, and can restore it on all sites when it periodically compares them.
 * This file checks that all peers are reachable before and after such a change.
 */
import { errorMessage, isRejectionStatus, UsageError } from '../../base/index.js';
import { isS3Error } from '../errors.js';
import type { SitesInfo, SitesStatus } from '../replication/types.js';
import type { IdentityCalls } from './calls.js';
import { mayBeMinio, type PeerWait } from './peer-policies.js';

/** The time limit of a check. MinIO spends minutes retrying an unresponsive peer, which must not delay a revocation. */
const LIMIT_MS = 15_000;
/**
 * The replication status of this policy shows which sites respond, because every site has the policy. Unlike a request
 * for the full status, a request for one policy does not get slower with the number of identities.
 */
const PROBED_POLICY = 'consoleAdmin';

export interface PeerReach {
  /** The names of the other sites. Empty for mts, which repeats each change until its peers have it. */
  readonly peers: readonly string[];
  /** The peers that MinIO cannot reach, if that is known. */
  readonly offline?: readonly string[];
  /** Why a change may not reach all peers now. */
  readonly obstacle?: string | undefined;
}

export interface Revocation extends PeerWait {
  /**
   * Resolves to false if the change takes no access away, so that the peers need no check. It is called only if the
   * server may be MinIO. If it rejects, the change counts as a revocation.
   */
  readonly isRevoking?: () => Promise<boolean>;
  /**
   * True if the change disables an account. That is the only revocation that is made even while a peer is offline,
   * because it can be repeated once the peer is back.
   */
  readonly isDisabling?: boolean;
}

export class PeerSites {
  constructor(private readonly calls: IdentityCalls) {}

  /**
   * Makes a change that takes access away, and throws UsageError if a peer may miss it. If possible it refuses before
   * the change, because running the command again would find nothing to do on this site, and report success.
   */
  async revoking(change: () => Promise<void>, revocation: Revocation): Promise<void> {
    const { signal, notify, isRevoking, isDisabling } = revocation;
    if (!(await mayBeMinio(this.calls, signal)) || (await isRevoking?.().catch(() => true)) === false) return change();
    const before = await this.reach(revocation);
    if (before.obstacle !== undefined) {
      if (!isDisabling)
        throw new UsageError(
          `Nothing was changed, because the revocation could be lost: ${before.obstacle}.`,
          'Start the missing site, or remove it with "mts admin replicate remove". ' +
            'To block an account on the other sites now, use "mts admin user disable" or "mts admin accesskey disable".',
        );
      // Warn before the change. The error below comes only after MinIO's response, which can take minutes.
      notify?.(`The account may stay enabled on another site, because ${before.obstacle}.`);
    }
    await change();
    const isOpen = before.obstacle === undefined && before.peers.length > 0;
    const { obstacle } = isOpen ? await this.reach(signal ? { signal } : {}) : before;
    if (obstacle !== undefined)
      throw new UsageError(
        `The change may not be in force on all sites, because ${obstacle}.`,
        'MinIO does not send it again, and can undo it. When all sites are online, repeat the command on each of them.',
      );
  }

  /**
   * Disables again those of the accounts whose status differs between the sites, so that a peer gets a change that it
   * has missed. Throws if a peer is unreachable before or afterwards. The statuses are not compared again, because
   * MinIO also reports a difference for a site that lacks the account.
   */
  async keepDisabled(
    names: readonly string[],
    disable: (name: string) => Promise<void>,
    wait: PeerWait,
  ): Promise<void> {
    const hasPeers = async (): Promise<boolean> => {
      const { peers, obstacle } = await this.reach(wait);
      if (obstacle === undefined) return peers.length > 0;
      throw new Error(
        `Another site may not have the disabled status, because ${obstacle}. ` +
          'Start the missing site, or remove it with "mts admin replicate remove"',
      );
    };
    if (!(await hasPeers())) return;
    const query = { users: 'true' };
    const { UserStats } = await this.calls.json<SitesStatus>('GET', 'site-replication/status', { query });
    const stats = new Map(Object.entries(UserStats ?? {}));
    const differing = names.filter((name) =>
      Object.values(stats.get(name) ?? {}).some((site) => site['UserInfoMismatch']),
    );
    for (const name of differing) await disable(name);
    if (differing.length > 0) await hasPeers();
  }

  /** Throws only if the signal aborts. */
  async reach({ signal: outer, notify }: PeerWait): Promise<PeerReach> {
    const limit = AbortSignal.timeout(LIMIT_MS);
    const signal = outer ? AbortSignal.any([outer, limit]) : limit;
    let peers: string[] = [];
    try {
      if (!(await mayBeMinio(this.calls, signal))) return { peers };
      const own = await this.calls.json<SitesInfo>('GET', 'site-replication/info', { signal });
      const sites = (own.sites ?? []).filter(({ name }) => name !== own.name);
      peers = sites.map(({ name }) => name).sort();
      if (peers.length === 0) return { peers };
      const query = { entity: 'policy', entityvalue: PROBED_POLICY };
      const status = await this.calls.json<SitesStatus>('GET', 'site-replication/status', { query, signal });
      if (status.mts !== undefined) return { peers: [] };
      const silent = sites.filter(({ deploymentID }) => !status.PolicyStats?.[PROBED_POLICY]?.[deploymentID]);
      const names = silent.map(({ name }) => name).sort();
      return {
        peers,
        offline: names,
        obstacle: names.length > 0 ? `MinIO cannot reach ${siteNames(names)}` : undefined,
      };
    } catch (error) {
      outer?.throwIfAborted();
      // The server refused to say whether it has peers, for example because the caller lacks the permission. Report no
      // obstacle, or that caller's changes would fail even on a server without peers.
      if (peers.length === 0 && isS3Error(error) && isRejectionStatus(error.status)) {
        if (error.code === 'AccessDenied')
          notify?.(
            'If this server has peer sites, they may miss this change. Checking that needs admin:SiteReplicationInfo.',
          );
        return { peers };
      }
      const reason = limit.aborted ? `no response within ${LIMIT_MS / 1000} seconds` : errorMessage(error);
      return {
        peers,
        obstacle: `the state of ${peers.length > 0 ? siteNames(peers) : 'peer sites'} is unknown (${reason})`,
      };
    }
  }
}

const siteNames = (names: readonly string[]): string => `site${names.length > 1 ? 's' : ''} ${names.join(', ')}`;
