/**
 * Which of the listed sites are the members, whose state prevails, and which join them.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. A returning site has
 * replicated with the members before, and is being added again.
 */
import { Admin } from '../admin/admin.js';
import { IdentityCalls } from '../identities/calls.js';
import { ReplicationAdmin } from '../replication/index.js';
import type { Site } from '../replication/types.js';
import type { BucketEntry } from '../s3-types.js';
import type { S3 } from '../s3.js';
import { JoinRefusal } from './plan.js';

/** What an mts site remembers of site replication. */
export interface SiteHistory {
  /**
   * For each former peer, by deployment ID: whether this site stayed in the replication or left it when the two were
   * separated. The key `*` stands for former peers whose IDs an earlier release of mts did not record.
   */
  readonly peers: Readonly<Record<string, 'stayed' | 'left' | ''>>;
  /**
   * The keys name the identities that the site has stored, as `KIND NAME`, such as `user alice`. Only mts 0.6 uses the
   * times in `changedMs` and `removedMs`.
   */
  readonly changedMs: Readonly<Record<string, number>>;
  readonly removedMs: Readonly<Record<string, number>>;
  /** By bucket: the time since which it exists. A replicated deletion of that name from before then is ignored. */
  readonly liveMs: Readonly<Record<string, number>>;
}

export interface InspectedSite {
  readonly name: string;
  readonly s3: S3;
  readonly deploymentID: string;
  /** The sites with which it replicates, itself included. */
  readonly group: readonly Site[];
  readonly buckets: readonly BucketEntry[];
  /** Undefined for MinIO and earlier releases of mts, which cannot adapt their data to the members before a join. */
  readonly history: SiteHistory | undefined;
}

export interface Joiner extends InspectedSite {
  readonly isReturning: boolean;
}

export interface Sides {
  /** The joining sites are compared with the first member. */
  readonly members: readonly [InspectedSite, ...InspectedSite[]];
  readonly joiners: readonly Joiner[];
}

export async function inspectSite(s3: S3): Promise<InspectedSite> {
  const { deploymentID = '' } = await new Admin(s3).info();
  if (!/^[\w-]{1,64}$/.test(deploymentID)) throw new JoinRefusal('It reports no deployment ID');
  const { enabled, sites } = await new ReplicationAdmin(s3).sites();
  const query = { 'mts-history': 'true', 'api-version': '1' };
  const info = await new IdentityCalls(s3).json<{ mtsHistory?: SiteHistory }>('GET', 'site-replication/metainfo', {
    query,
  });
  const history = info.mtsHistory;
  const group = enabled ? (sites ?? []) : [];
  return { name: s3.alias.name, s3, deploymentID, group, buckets: await s3.listBuckets(), history };
}

const namesOf = (sites: readonly { name: string }[]): string => sites.map(({ name }) => name).join(', ');

/** Throws JoinRefusal. @param returning the names of the sites that the operator has declared as returning */
export function chooseSides(sites: readonly InspectedSite[], returning: readonly string[]): Sides {
  for (const site of sites) {
    const twin = sites.find(
      (other) => other !== site && (other.deploymentID === site.deploymentID || other.name === site.name),
    );
    if (twin !== undefined)
      throw new JoinRefusal(`The sites ${site.name} and ${twin.name} have the same name or the same deployment ID`);
  }
  const unknown = returning.find((name) => !sites.some((site) => site.name === name));
  if (unknown !== undefined) throw new JoinRefusal(`--returning names ${unknown}, which is not among the sites`);
  const eligible = sites.filter(({ name }) => !returning.includes(name));
  const [first] = eligible;
  if (first === undefined) throw new JoinRefusal('Not all sites can be returning; omit the one that stayed in use');
  const isUnused = first.group.length + first.buckets.length === 0 && !sites.some((site) => werePeers(first, site));
  const leader = (isUnused && eligible.find(({ buckets }) => buckets.length > 0)) || first;
  const members = first.group.length > 0 ? membersOf(first, eligible) : [leader];
  const joiners = sites
    .filter((site) => !members.includes(site))
    .map((site) => ({
      ...site,
      isReturning: returning.includes(site.name) || members.some((one) => werePeers(one, site)),
    }));
  if (joiners.length === 0) throw new JoinRefusal('These sites already replicate with each other');
  const joined =
    first.group.length > 0
      ? joiners.find(({ group }) => group.length > 0)
      : sites.find(({ group }) => group.length > 0);
  if (joined !== undefined)
    throw new JoinRefusal(
      `The site ${joined.name} already replicates with other sites. If it is a member, list it first; if it was removed, run ` +
        `"mts admin replicate remove ${joined.name} --all --force"`,
    );
  for (const joiner of joiners) {
    if (joiner.isReturning && !returning.includes(joiner.name)) requireClear(leader, joiner);
    for (const other of joiners) if (other !== joiner) refuseSharedBucket(joiner, other, 'Add one site at a time');
  }
  const [reference = leader, ...others] = members.toSorted((a, b) => Number(!a.history) - Number(!b.history));
  return { members: [reference, ...others], joiners };
}

function membersOf({ group }: InspectedSite, listed: readonly InspectedSite[]): InspectedSite[] {
  const missing = group.filter((site) => !listed.some(({ deploymentID }) => deploymentID === site.deploymentID));
  if (missing.length > 0) throw new JoinRefusal(`All existing sites must be listed too. Missing: ${namesOf(missing)}`);
  const members = listed.filter((site) => group.some(({ deploymentID }) => deploymentID === site.deploymentID));
  // Refuse members that disagree on who is a member. The join would bring a removed site back without first aligning
  // its state with the others.
  for (const site of members) {
    const other = members.find(
      (one) => one !== site && !site.group.some(({ deploymentID }) => deploymentID === one.deploymentID),
    );
    if (other !== undefined)
      throw new JoinRefusal(
        `The site ${site.name} no longer replicates with ${other.name}, but the first site lists both. Complete the removal ` +
          'with "mts admin replicate remove" on each site that has missed it, then add the removed site again',
      );
  }
  return members;
}

/** True if the sites have replicated with each other, or have shared their data through a common former peer. */
function werePeers(one: InspectedSite, other: InspectedSite): boolean {
  const knows = ({ history }: InspectedSite, site: InspectedSite): boolean => {
    const theirs = Object.keys(site.history?.peers ?? { '*': '' });
    return Object.keys(history?.peers ?? {}).some((id) =>
      id === '*' ? theirs.length > 0 : id === site.deploymentID || theirs.includes(id),
    );
  };
  return one !== other && (knows(one, other) || knows(other, one));
}

/**
 * For two sites that have replicated before, throws JoinRefusal unless it is clear that `first` stayed in use. That is
 * clear if neither site's `history` contradicts it, and one of these holds: a `history` confirms it, `first` still
 * replicates with other sites, or `joiner` has no buckets.
 */
function requireClear(first: InspectedSite, joiner: InspectedSite): void {
  const [own, theirs] = [first.history?.peers[joiner.deploymentID], joiner.history?.peers[first.deploymentID]];
  const isContradicted = own === 'left' || theirs === 'stayed';
  if (
    !isContradicted &&
    (first.group.length > 0 || own === 'stayed' || theirs === 'left' || joiner.buckets.length === 0)
  )
    return;
  throw new JoinRefusal(
    `The sites ${first.name} and ${joiner.name} have replicated before, and it is unclear which one stayed in use` +
      `${isContradicted ? `: ${first.name} is listed first, but was removed` : ''}. Name the other one, which takes over its ` +
      'deletions, settings and users, with "mts admin replicate add --returning ALIAS --dry-run"',
  );
}

/** True if some site's `history` shows that the joining site left the replication, and none shows the opposite. */
export function wasRemoved({ members }: Sides, { history, deploymentID }: InspectedSite): boolean {
  const ofMembers = members.map((member) => member.history?.peers[deploymentID]);
  const own = members.map((member) => history?.peers[member.deploymentID]);
  return (
    (ofMembers.includes('stayed') || own.includes('left')) && !ofMembers.includes('left') && !own.includes('stayed')
  );
}

export function refuseSharedBucket(one: InspectedSite, other: InspectedSite, remedy: string): void {
  const names = new Set(other.buckets.map(({ name }) => name));
  const shared = one.buckets.find(({ name }) => names.has(name));
  if (shared !== undefined)
    throw new JoinRefusal(`The sites ${one.name} and ${other.name} both have the bucket ${shared.name}. ${remedy}`);
}
