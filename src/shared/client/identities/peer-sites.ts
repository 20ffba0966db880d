/**
 * A MinIO site sends a change of an identity to its peers once, and reports success even if that fails. A MinIO peer that
 * has missed a revocation keeps the grant, and its healing can restore it on all sites.
 */
import { errorMessage, isRejectionStatus } from '../../base/index.js';
import { isS3Error } from '../errors.js';
import type { SitesInfo, SitesStatus } from '../replication/types.js';
import type { IdentityCalls } from './calls.js';
import { mayBeMinio, type PeerWait } from './peer-policies.js';

/** MinIO retries a peer that does not respond for minutes, which must not delay a revocation. */
const LIMIT_MS = 15_000;
/** Every site that responds has an entry for a built-in policy, at a cost that does not grow with its identities. */
const PROBED_POLICY = 'consoleAdmin';

export interface PeerReach {
  /** The names of the other sites. Empty for mts, which repeats each change until its peers have it. */
  readonly peers: readonly string[];
  /** Why a change may not reach all of them now. */
  readonly obstacle?: string | undefined;
}

export class PeerSites {
  constructor(private readonly calls: IdentityCalls) {}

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
      return { peers, obstacle: names.length > 0 ? `MinIO cannot reach ${siteNames(names)}` : undefined };
    } catch (error) {
      outer?.throwIfAborted();
      // Nothing else tells this caller whether the server has peers, so a failure would also affect every single server.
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
