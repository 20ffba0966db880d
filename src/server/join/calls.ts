/**
 * The server's part in a join: checking the sites for `admin replicate add`, and aligning this site with the members.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. Aligning a joining site
 * removes or replaces whatever it holds that would delete or overwrite the members' data once replication starts.
 */
import { errorMessage } from '../../shared/base/index.js';
import { loadJoin, type AlignmentResult, type JoinOptions, type S3 } from '../../shared/client/index.js';
import { parseJson } from '../../shared/encoding/index.js';
import type { Requester } from '../iam/index.js';
import { loadJoinParts, SiteError, type PreparedJoin, type SiteContext } from '../sites/index.js';
import type { Alignment } from './alignment.js';
import { alignBuckets } from './buckets.js';
import { alignIdentities, removeIdentities, siteHistory } from './identities.js';
import { unshared, type Held, type Guard } from '../../engine/cluster/index.js';

export { siteHistory };

export interface AddOptions extends JoinOptions {
  /** Lets sites join that already have buckets. */
  readonly isForced: boolean;
  readonly allowsRemovals: boolean;
  /**
   * How many items of each kind the operator agreed to remove, as a query string from the dry run. The join is refused
   * if it would remove more. Undefined sets no limit.
   */
  readonly limits: string | undefined;
}

/** Checks all sites before any is changed, then aligns the joining ones. Throws SiteError. */
export function prepareJoin(context: SiteContext, body: string, options: AddOptions): Promise<PreparedJoin> {
  return withClients(context, body, async (clients) => {
    const { Join, siteAccess } = await loadJoin();
    const join = await Join.of(clients, options);
    const self = join.sites.find(({ deploymentID }) => deploymentID === context.deploymentId);
    if (self === undefined) throw new SiteError('The site that receives this request must be one of the sites');
    if (self.group.length === 0 && join.sides.members[0].group.length > 0)
      throw new SiteError('The site that receives this request must be one of the members');
    const candidates = join.sites.map(({ s3, deploymentID, buckets }) => {
      const access = siteAccess(s3);
      return { ...access, endpoint: access.endpoints, deploymentID, hasBuckets: buckets.length > 0 };
    });
    await Promise.all(candidates.map((site) => requireSameProviders(context, site)));
    if (!options.isForced) join.requireForce();
    const [removal] = (await join.plan({ isComplete: false, limits: options.limits })).removals;
    if (removal !== undefined && !options.allowsRemovals)
      throw new SiteError(
        `The join would remove, replace or lock something (${removal.examples.join(', ')}). Review it with ` +
          '"mts admin replicate add --dry-run", then confirm it with --yes',
      );
    await join.align(options.limits);
    return { candidates, replicatesExpiry: join.replicatesExpiry, first: join.sides.members[0].deploymentID };
  });
}

async function requireSameProviders(context: SiteContext, site: PreparedJoin['candidates'][number]): Promise<void> {
  const { idpDifference, idpSettings } = await loadJoinParts();
  await context.clients.using(site, async (client) => {
    const settings = parseJson(await client.call('GET', 'site-replication/peer/idp-settings'));
    const difference = idpDifference(idpSettings(context), settings);
    if (difference !== undefined)
      throw new SiteError(
        `Its identity provider settings differ from this site's in ${difference}`,
        'XMinioSiteReplicationIAMConfigMismatch',
      );
  });
}

type AlignOptions = Pick<Alignment, 'replicatesExpiry' | 'isDryRun' | 'signal'> &
  Pick<AddOptions, 'limits'> &
  Readonly<Record<'isReturning' | 'isDoubtful', boolean>>;

/**
 * Aligns this site, and yields one result. A failure is part of that result, because the HTTP response has begun.
 * @param body the endpoints and credentials of this site, then those of the members
 */
export async function* alignSite(
  context: SiteContext,
  body: string,
  options: AlignOptions,
): AsyncGenerator<AlignmentResult, void> {
  const align = async (clients: readonly S3[], lock: Guard): Promise<AlignmentResult> => {
    const { inspectSite, JoinPlan } = await loadJoin();
    const [self, member, ...others] = await Promise.all(clients.map(inspectSite));
    const { deploymentId } = context;
    if (self?.deploymentID !== deploymentId || member === undefined || member.deploymentID === deploymentId)
      throw new SiteError('The site cannot reach itself and the members at the URLs of their aliases');
    if (self.group.length > 0) throw new SiteError('It already replicates with other sites');
    const plan = new JoinPlan(options.isDoubtful ? [self.name] : [], options.limits);
    const joiner = { ...self, isReturning: options.isReturning };
    const alignment: Alignment = { ...options, context, joiner, members: [member, ...others], plan, lock };
    const buckets = await alignBuckets(alignment);
    // Identities are aligned last, so that a revocation on the members during the long bucket comparison is not missed.
    const identities = await alignIdentities(alignment);
    if (options.isDryRun) return { changes: plan.changes };
    await forgetDeletions(context, lock);
    await context.standings.reset({ brings: [...identities, ...buckets.map((await loadJoinParts()).bucketSubject)] });
    return { changes: plan.changes };
  };
  const run = (lock: Guard): Promise<AlignmentResult> => withClients(context, body, (clients) => align(clients, lock));
  const result = options.isDryRun
    ? run(unshared('a dry run changes nothing'))
    : context.outbox.exclusively('alignment', run);
  yield await result.catch((error: unknown) => ({ error: errorMessage(error) }));
}

/**
 * Admits this site when the `add` call comes from MinIO or an earlier release of mts, which do not align a joining
 * site. A former member is admitted only if it has no buckets, and its identities are removed.
 */
export async function admitUnaligned(
  context: SiteContext,
  who: Requester,
  sites: readonly { readonly deploymentID: string }[],
  lock: Held,
): Promise<void> {
  const { peers } = await siteHistory(context);
  if (['*', ...sites.map(({ deploymentID }) => deploymentID)].some((id) => Object.hasOwn(peers, id))) {
    if ((await context.store.listBuckets()).length > 0)
      throw new SiteError(
        'This site is returning and has buckets; add it with "mts admin replicate add" and a current release of mts',
      );
    if (!who.isRoot)
      throw new SiteError("This site is returning, so its users are replaced; add it with the root user's credentials");
    await removeIdentities(context, new Set());
  }
  await forgetDeletions(context, lock);
}

/** Clears this site's records of deletions, which would otherwise be replicated to the members after the join. */
async function forgetDeletions({ outbox, deletions }: SiteContext, lock: Guard): Promise<void> {
  await deletions.clear();
  await outbox.clearTombstones(lock);
}

async function withClients<T>(
  context: SiteContext,
  body: string,
  work: (clients: readonly S3[]) => Promise<T>,
): Promise<T> {
  const [{ addSchema, readMessage }, { JoinRefusal }] = await Promise.all([loadJoinParts(), loadJoin()]);
  const clients = readMessage(addSchema, body).map(
    (site) => context.clients.open({ ...site, endpoint: site.endpoints }).s3,
  );
  try {
    return await work(clients);
  } catch (error) {
    if (!(error instanceof JoinRefusal)) throw error;
    throw new SiteError(error.message, error.cause === undefined ? undefined : 'XMinioSiteReplicationPeerResp');
  } finally {
    for (const { transport } of clients) transport.close();
  }
}
