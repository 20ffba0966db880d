/**
 * Plans a join of sites, and has each joining site align itself with the members before replication starts. The command
 * shows the plan. The server that adds the sites computes it again, so that the rules also hold for other clients.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. Aligning a joining site
 * removes or replaces whatever it holds that would delete or overwrite the members' data once replication starts. A
 * returning site has replicated with the members before, and is being added again.
 */
import { errorMessage, UsageError } from '../../base/index.js';
import { isBelowAny } from '../../bucket/index.js';
import { requireJoinable } from '../abilities.js';
import { IdentityCalls } from '../identities/calls.js';
import type { Marker } from '../s3-types.js';
import type { S3 } from '../s3.js';
import { BUCKET_SETTINGS } from '../verify/site-settings.js';
import { planIdentities } from './identities.js';
import { JoinPlan, JoinRefusal, MEMBERS, type JoinChange } from './plan.js';
import {
  chooseSides,
  inspectSite,
  refuseSharedBucket,
  wasRemoved,
  type InspectedSite,
  type Joiner,
  type Sides,
} from './sides.js';

export * from './identities.js';
export * from './plan.js';
export * from './sides.js';

/** The most versions to count in buckets that only one side has, so that planning a large deployment takes seconds. */
const COUNTED_VERSIONS_MAX = 50_000;

export interface JoinOptions {
  /** The names of the sites that the operator has declared as returning. */
  readonly returning: readonly string[];
  readonly replicatesExpiry: boolean;
}

/** The last line of the response to `site-replication/peer/align`. */
export type AlignmentResult = { readonly changes: readonly JoinChange[] } | { readonly error: string };

export class Join {
  private constructor(
    readonly sites: readonly InspectedSite[],
    readonly sides: Sides,
    readonly replicatesExpiry: boolean,
  ) {}

  /** Inspects the sites. This and all other methods of the class report failures as JoinRefusal. */
  static async of(clients: readonly S3[], options: JoinOptions): Promise<Join> {
    const sites = await Promise.all(clients.map((s3) => naming(s3, inspectSite(s3))));
    const sides = chooseSides(sites, options.returning);
    const replicatesExpiry =
      options.replicatesExpiry || sides.members[0].group.some((site) => site['replicate-ilm-expiry']);
    // Only a current mts reports a `history`. If one takes part, check that each other site can replicate with it.
    // Otherwise, leave it to the servers to accept or refuse the sites.
    if (sites.some(({ history }) => history !== undefined))
      for (const { s3, history } of sites)
        if (history === undefined) await naming(s3, requireJoinable(s3, { replicatesExpiry }));
    return new Join(sites, sides, replicatesExpiry);
  }

  /**
   * The site to which the request that adds the sites is sent. If a joining site has buckets, the request must go to a
   * current release of mts, because MinIO adds only sites without buckets. Throws JoinRefusal if no suitable site runs
   * such a release.
   */
  get adder(): InspectedSite {
    const { members, joiners } = this.sides;
    const able = members[0].group.length > 0 ? members : [...members, ...joiners];
    const first = this.sites.find((site) => members.includes(site)) ?? members[0];
    const filled = joiners.find(({ buckets }) => buckets.length > 0);
    if (filled === undefined) return first;
    const adder = able.find(({ history }) => history !== undefined);
    if (adder !== undefined) return adder;
    throw new JoinRefusal(
      `The site ${filled.name} has buckets, and only a current release of mts can merge sites. ${REPLACE}`,
    );
  }

  get #doubtful(): string[] {
    return this.sides.joiners.filter((one) => !wasRemoved(this.sides, one)).map(({ name }) => name);
  }

  /**
   * Computes what the join would change, without changing any site.
   * @param isComplete also counts the buckets and versions that each side would receive. These counts are only for
   * display, and do not affect whether the join is allowed.
   */
  async plan({
    isComplete,
    limits,
  }: {
    readonly isComplete: boolean;
    readonly limits?: string | undefined;
  }): Promise<JoinPlan> {
    const [member] = this.sides.members;
    const plan = new JoinPlan(this.#doubtful, limits);
    for (const joiner of this.sides.joiners) {
      if (isComplete || !isBlank(joiner)) await naming(joiner.s3, planIdentities(this.sides.members, joiner, plan));
      if (joiner.history === undefined) requireAligned(member, joiner, plan);
      else if (!isBlank(joiner)) for (const change of await this.#align(joiner, true)) plan.add(change);
      if (!isComplete) continue;
      await naming(member.s3, countGains(member, joiner, joiner.name, plan));
      if (joiner.history === undefined) await naming(joiner.s3, countGains(joiner, member, MEMBERS, plan));
    }
    if (this.replicatesExpiry && member.group.some((site) => !site['replicate-ilm-expiry']))
      await naming(member.s3, compareExpiry(this.sides.members, plan));
    return plan;
  }

  requireForce(): void {
    const filled = this.sites.slice(1).find(({ buckets, group }) => buckets.length > 0 && group.length === 0);
    if (filled !== undefined)
      throw new JoinRefusal(
        `The site ${filled.name} has buckets, but only the first site may have any. List it first, or merge the sites ` +
          'with "mts admin replicate add --force"',
      );
  }

  /**
   * Has each joining mts site take over the members' identities and bucket settings. Can be repeated after a failure.
   * @param limits how many items of each kind the operator has agreed to remove, from `JoinPlan.limits`; a site stops
   * before it removes more. Undefined sets no limit: mc, for example, shows no plan and so sends none.
   */
  async align(limits: string | undefined): Promise<void> {
    for (const joiner of this.sides.joiners)
      if (joiner.history !== undefined && !isBlank(joiner)) await this.#align(joiner, false, limits);
  }

  #align(joiner: Joiner, isDryRun: boolean, limits?: string): Promise<readonly JoinChange[]> {
    const calls = new IdentityCalls(joiner.s3);
    const query = {
      dryRun: String(isDryRun),
      returning: String(joiner.isReturning),
      replicateILMExpiry: String(this.replicatesExpiry),
      doubtful: String(this.#doubtful.includes(joiner.name)),
      limits,
    };
    const ask = async (): Promise<readonly JoinChange[]> => {
      const body = await calls.seal([joiner, ...this.sides.members].map(({ s3 }) => siteAccess(s3)));
      for await (const line of calls.objects('PUT', 'site-replication/peer/align', { query, body, attempts: 1 })) {
        const result = line as AlignmentResult;
        if ('error' in result) throw new JoinRefusal(result.error);
        return result.changes;
      }
      throw new Error('It stopped before it was aligned with the members; run the command again');
    };
    return naming(joiner.s3, ask());
  }
}

const REPLACE = 'Add an empty deployment instead, and copy the objects that you need with "mts mirror"';

export function siteAccess({ alias }: S3): { name: string; endpoints: string; accessKey: string; secretKey: string } {
  const { name, url, accessKey, secretKey } = alias;
  return { name, endpoints: new URL(url).origin, accessKey, secretKey };
}

/** Turns a failure of `work` into a JoinRefusal that names the site. It has a `cause` only if a request has failed. */
function naming<T>({ alias }: S3, work: Promise<T>): Promise<T> {
  return work.catch((cause: unknown) => {
    if (cause instanceof UsageError) throw new JoinRefusal(`${cause.message} ${cause.hint}`);
    throw new JoinRefusal(
      `Site ${alias.name} (${alias.url}): ${errorMessage(cause)}`,
      cause instanceof JoinRefusal ? {} : { cause },
    );
  });
}

function isBlank({ buckets, history }: InspectedSite): boolean {
  return history !== undefined && buckets.length + Object.keys({ ...history.peers, ...history.changedMs }).length === 0;
}

/** A site that cannot be aligned (MinIO or an older mts) may join only if nothing on it conflicts with the members. */
function requireAligned(member: InspectedSite, joiner: Joiner, plan: JoinPlan): void {
  const remedy = `It does not run a current release of mts, so it cannot take over the members' state. ${REPLACE}`;
  if (joiner.isReturning && joiner.buckets.length > 0)
    throw new JoinRefusal(`The returning site ${joiner.name} has buckets. ${remedy}`);
  refuseSharedBucket(member, joiner, remedy.replace('It', joiner.name));
  const conflict = plan.changes.find(({ site, effect }) => site === joiner.name && effect !== 'identitiesAdded');
  if (conflict !== undefined)
    throw new JoinRefusal(
      `The site ${joiner.name} differs from the members in ${conflict.examples.join(', ')}. ${remedy}`,
    );
}

async function countGains(from: InspectedSite, to: InspectedSite, site: string, plan: JoinPlan): Promise<void> {
  const existing = new Set(to.buckets.map(({ name }) => name));
  const buckets = from.buckets.map(({ name }) => name).filter((name) => !existing.has(name));
  for (const bucket of buckets) plan.note(site, 'bucketsAdded', bucket);
  let listed = 0;
  for (const bucket of buckets) {
    const { excludedPrefixes } = await from.s3.versioningState(bucket);
    let marker: Marker | undefined;
    do {
      if (listed >= COUNTED_VERSIONS_MAX)
        return plan.add({ site, effect: 'versionsAdded', count: 0, examples: [], isMinimum: true });
      const page = await from.s3.listVersions(bucket, { marker });
      for (const { key, isDeleteMarker } of page.entries)
        if (!isDeleteMarker && !isBelowAny(excludedPrefixes, key)) plan.note(site, 'versionsAdded', `${bucket}/${key}`);
      listed += page.entries.length;
      marker = page.next;
    } while (marker !== undefined);
  }
}

/** Compares the members' lifecycle expiration rules, which were local to each site and will now be replicated. */
async function compareExpiry(members: Sides['members'], plan: JoinPlan): Promise<void> {
  const { signal } = new AbortController();
  const settings = BUCKET_SETTINGS.filter(({ name }) => name === 'lifecycle expiration');
  for (const { name: bucket } of members[0].buckets) {
    const rules = await Promise.all(
      members.map(({ s3 }) => Promise.all(settings.map(({ read }) => read({ s3, bucket, signal })))),
    );
    if (new Set(rules.map((one) => one.flat().sort().join())).size > 1) plan.noteForMembers('expiryMerged', bucket);
  }
}
