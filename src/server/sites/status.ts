/**
 * The admin call `site-replication/status`: where the sites differ, in the form that mc reads. It compares the sites'
 * responses to `metainfo`, the call in which each lists its buckets and identities. Only mts reads the JSON field
 * `mts`.
 */
import { errorMessage, isOverload, sum } from '../../shared/base/index.js';
import { isS3Error } from '../../shared/client/index.js';
import { canonicalJson, canonicalPolicy } from '../../shared/policy/index.js';
import { namesIn } from '../iam/index.js';
import type { Level, Load, ReplicationStatus, TargetStatus } from '../replication/index.js';
import { remoteDocument } from './buckets/documents.js';
import { isLive } from './buckets/identity.js';
import { hasSiteRules } from './buckets/rules.js';
import { canonicalSetting, settingOf, type SettingType } from './buckets/settings.js';
import type { SiteContext } from './context.js';
import type { Delivery } from './delivery.js';
import type { BucketInfo, SiteInfo } from './messages.js';
import { ownInfo, type InfoQuery } from './metainfo.js';
import { findSite, replicatesExpiry, wireSites, wireTime, type Site, type SiteState } from './state.js';
import { backlogWait, exchangeWait, skippedItems, unknownSiteWaits } from './waits.js';

const EVERYTHING: InfoQuery = {
  buckets: 'true',
  users: 'true',
  groups: 'true',
  policies: 'true',
  'ilm-expiry-rules': 'true',
};

/** For each setting: its names in the counters, and in a bucket's flags. */
const SETTING_NAMES: readonly (readonly [SettingType, counter: string, mismatch: string, has?: string])[] = [
  ['tags', 'Tags', 'TagMismatch', 'HasTagsSet'],
  ['policy-config', 'BucketPolicies', 'PolicyMismatch', 'HasPolicySet'],
  ['object-lock-config', 'LockConfig', 'OLockConfigMismatch', 'HasOLockConfigSet'],
  ['sse-config', 'SSEConfig', 'SSEConfigMismatch', 'HasSSECfgSet'],
  ['version-config', 'VersioningConfig', 'VersioningConfigMismatch'],
  ['quota-config', 'QuotaConfig', 'QuotaCfgMismatch', 'HasQuotaCfgSet'],
];

/**
 * One compared property of an entity, such as the tags of a bucket. `counter`, `mismatch` and `has` are its names in
 * the response. `content` gives its value on one site, or the empty text if that site lacks it.
 */
interface Aspect {
  readonly counter?: string;
  readonly mismatch?: string;
  readonly has?: string | undefined;
  readonly content: (info: SiteInfo, name: string) => string;
}

/** One kind of entity. `stats` and `max` are its names in the response, and `entity` is its name in a query. */
interface Section {
  readonly stats: string;
  readonly max: string;
  readonly entity: string;
  readonly names: (info: SiteInfo) => Iterable<string>;
  readonly aspects: readonly Aspect[];
}

const ofBucket =
  (content: (bucket: BucketInfo, info: SiteInfo) => string): Aspect['content'] =>
  (info, name) => {
    const bucket = info.Buckets.get(name);
    return isLive(bucket) ? content(bucket, info) : '';
  };

const mappingAspect = (member: 'UserPolicies' | 'GroupPolicies', counter: string): Aspect => ({
  counter,
  mismatch: 'PolicyMismatch',
  has: 'HasPolicyMapping',
  content: (info, name) => canonicalJson(namesIn(info[member].get(name)?.policy)),
});

function sections(state: SiteState): readonly Section[] {
  const hasRules = (bucket: BucketInfo, site: SiteInfo): boolean =>
    hasSiteRules(state, { deploymentID: site.DeploymentID }, bucket);
  const settings = SETTING_NAMES.map(([type, counter, mismatch, has]) => {
    const content = ofBucket((bucket) => canonicalSetting(settingOf(type), remoteDocument(settingOf(type), bucket)));
    return { counter, mismatch, has, content };
  });
  return [
    {
      stats: 'BucketStats',
      max: 'MaxBuckets',
      entity: 'bucket',
      names: ({ Buckets }) => [...Buckets].flatMap(([name, bucket]) => (isLive(bucket) ? [name] : [])),
      aspects: [
        { counter: 'Buckets', has: 'HasBucket', content: ofBucket(() => 'exists') },
        {
          mismatch: 'ReplicationCfgMismatch',
          has: 'HasReplicationCfg',
          content: ofBucket((bucket, info) => (hasRules(bucket, info) ? 'complete' : '')),
        },
        ...settings,
      ],
    },
    {
      stats: 'PolicyStats',
      max: 'MaxPolicies',
      entity: 'policy',
      names: ({ Policies }) => Policies.keys(),
      aspects: [
        {
          counter: 'IAMPolicies',
          mismatch: 'PolicyMismatch',
          has: 'HasPolicy',
          content: ({ Policies }, name) => canonicalPolicy(Policies.get(name)?.policy),
        },
      ],
    },
    {
      stats: 'UserStats',
      max: 'MaxUsers',
      entity: 'user',
      names: ({ UserInfoMap, UserPolicies }) => [...UserInfoMap.keys(), ...UserPolicies.keys()],
      aspects: [
        {
          counter: 'Users',
          mismatch: 'UserInfoMismatch',
          has: 'HasUser',
          content: ({ UserInfoMap }, name) => canonicalJson(UserInfoMap.get(name)),
        },
        mappingAspect('UserPolicies', 'UserPolicyMapping'),
      ],
    },
    {
      stats: 'GroupStats',
      max: 'MaxGroups',
      entity: 'group',
      names: ({ GroupDescMap, GroupPolicies }) => [...GroupDescMap.keys(), ...GroupPolicies.keys()],
      aspects: [
        {
          counter: 'Groups',
          mismatch: 'GroupDescMismatch',
          has: 'HasGroup',
          content: ({ GroupDescMap }, name) => canonicalJson(GroupDescMap.get(name)),
        },
        mappingAspect('GroupPolicies', 'GroupPolicyMapping'),
      ],
    },
    {
      stats: 'ILMExpiryStats',
      max: 'MaxILMExpiryRules',
      entity: 'ilm-expiry-rule',
      names: ({ ILMExpiryRules }) => (replicatesExpiry(state) ? ILMExpiryRules.keys() : []),
      aspects: [
        {
          counter: 'ILMExpiryRules',
          mismatch: 'ILMExpiryRuleMismatch',
          has: 'HasILMExpiryRules',
          content: ({ ILMExpiryRules }, name) => canonicalRule(ILMExpiryRules.get(name)?.['ilm-rule']),
        },
      ],
    },
  ];
}

const canonicalRule = (rule: string | undefined): string =>
  rule === undefined
    ? ''
    : canonicalSetting(settingOf('lc-config'), Buffer.from(`<LifecycleConfiguration>${rule}</LifecycleConfiguration>`));

export async function siteStatus(context: SiteContext, state: SiteState, delivery: Delivery, asked: InfoQuery) {
  const isEmpty = !asked['entity'] && ![...Object.keys(EVERYTHING), 'metrics'].some((flag) => asked[flag] === 'true');
  const query: InfoQuery = {
    ...(isEmpty ? EVERYTHING : asked),
    'mts-quarantine': 'true',
    'minio-view': String(context.clients.hasMinio(state.peers)),
  };
  const own = await ownInfo(context, state, query);
  const peers = await Promise.all(state.peers.map((site) => peerStatus(context, state, delivery, site, query)));
  const exchanges = await Promise.all(state.peers.map((site) => exchangeWait(context, state, site)));
  const objects = await context.replication.status();
  const backlogs = state.peers.map((site) => backlogWait(state, site, targetsOf(objects, site)));
  const infos = [own, ...peers.flatMap(({ info }) => info ?? [])];
  const tallies = infos.map((info): Tally => ({ info, counts: {} }));
  const compared = sections(state).flatMap((section) => compare(section, tallies, query['entity'] === section.entity));
  return {
    Enabled: true,
    Sites: wireSites(state.sites),
    StatsSummary: Object.fromEntries(tallies.map(({ info, counts }) => [info.DeploymentID, counts])),
    ...Object.fromEntries(compared),
    Metrics: query['metrics'] === 'true' ? objectMetrics(context, objects, peers) : {},
    mts: {
      waits: [
        ...[...exchanges, ...backlogs].flatMap((wait) => wait ?? []),
        ...skippedItems(context),
        ...(await unknownSiteWaits(context, state)),
      ],
      quarantined: infos.flatMap(({ mtsQuarantine }) => mtsQuarantine ?? []),
      incomplete: infos.flatMap((info) => incompleteBuckets(state, info)),
      peers: peers.map(({ site: { name, deploymentID }, report }) => ({ name, deploymentID, ...report })),
    },
  };
}

/** The buckets of a site that still wait for the existing versions of other sites. */
function incompleteBuckets({ sites }: SiteState, { DeploymentID, Buckets }: SiteInfo): object[] {
  const nameOf = (id: string): string => findSite(sites, id)?.name ?? id;
  return [...Buckets].flatMap(([bucket, { mts }]) =>
    mts?.awaited.length
      ? [{ bucket, site: nameOf(DeploymentID), awaited: mts.awaited.map(nameOf), waits: mts.waits }]
      : [],
  );
}

/** One site's listing, with the numbers of the entities that it has and of those that are equal on all sites. */
interface Tally {
  readonly info: SiteInfo;
  readonly counts: Record<string, number>;
}

/** Adds the section's entities to `tallies`. Returns the fields of the response that list the entities that differ. */
function compare(section: Section, tallies: readonly Tally[], listsAll: boolean): (readonly [string, unknown])[] {
  const names = new Set(tallies.flatMap(({ info }) => [...section.names(info)]));
  const stats = new Map<string, object>();
  for (const name of names) {
    const sites = tallies.map((tally) => ({ ...tally, flags: { DeploymentID: tally.info.DeploymentID } }));
    let differs = false;
    for (const { counter, mismatch, has, content } of section.aspects) {
      const contents = sites.map(({ info }) => content(info, name));
      const isMismatch = new Set(contents).size > 1;
      differs ||= isMismatch;
      for (const [index, { flags, counts }] of sites.entries()) {
        const isPresent = contents[index] !== '';
        Object.assign(flags, mismatch && { [mismatch]: isMismatch }, has && { [has]: isPresent });
        if (counter === undefined) continue;
        const [total, equal] = [
          `Total${counter}Count`,
          `Replicated${counter}${counter.endsWith('Mapping') ? 's' : ''}`,
        ];
        counts[total] = (counts[total] ?? 0) + Number(isPresent);
        counts[equal] = (counts[equal] ?? 0) + Number(isPresent && !isMismatch);
      }
    }
    if (differs || listsAll) stats.set(name, Object.fromEntries(sites.map(({ flags }) => [flags.DeploymentID, flags])));
  }
  return Object.entries({ [section.max]: names.size, [section.stats]: Object.fromEntries(stats) });
}

interface PeerStatus {
  readonly site: Site;
  readonly info: SiteInfo | undefined;
  /**
   * `online` is also true if overload on either side prevented the comparison, which is no outage. `pendingChanges`
   * counts the queued changes that the peer has not accepted yet.
   */
  readonly report: { online: boolean; pendingChanges: number; oldestAgeSeconds: number; errors: readonly string[] };
}

async function peerStatus(
  context: SiteContext,
  state: SiteState,
  delivery: Delivery,
  site: Site,
  query: InfoQuery,
): Promise<PeerStatus> {
  const backlog = await context.outbox.backlog(site);
  try {
    const { client } = await context.clients.connect(site);
    await context.clients.removals.requireMembers(state, site);
    const info = await client.info(site, query);
    return { site, info, report: { online: true, ...backlog, errors: delivery.errorsOf(site) } };
  } catch (error) {
    const hints = isS3Error(error, 'SignatureDoesNotMatch', 'InvalidAccessKeyId')
      ? ['If one of the two sites was removed, or restored from before a join, remove it on both and add it again']
      : [];
    const errors = [errorMessage(error), ...hints];
    return { site, info: undefined, report: { online: isOverload(error), ...backlog, errors } };
  }
}

const targetsOf = ({ targets }: ReplicationStatus, { endpoint }: Site): TargetStatus[] =>
  targets.filter((target) => target.endpoint === new URL(endpoint).origin);

function objectMetrics(
  { replication, clock }: SiteContext,
  objects: ReplicationStatus,
  peers: readonly PeerStatus[],
): object {
  const { buckets, loads } = objects;
  const amount = (some: readonly TargetStatus[], of: (target: TargetStatus) => { count: number; bytes: number }) => ({
    count: sum(some.map((target) => of(target).count)),
    bytes: sum(some.map((target) => of(target).bytes)),
  });
  const all = peers.flatMap(({ site }) => targetsOf(objects, site));
  const level = (name: keyof Load, of: keyof Level): number => sum(loads.map((load) => load[name][of]));
  const queued = (of: keyof Level) => ({ count: level('backlogCount', of), bytes: level('backlogBytes', of) });
  const metrics = peers.map(({ site, report }) => {
    const some = targetsOf(objects, site);
    const [first] = some;
    const { current = 0, average = 0, max = 0 } = first?.latencyMs ?? {};
    const metric = {
      deploymentID: site.deploymentID,
      endpoint: new URL(site.endpoint).host,
      isOnline: report.online,
      lastOnline: first?.lastOnline ?? wireTime(0),
      totalDowntime: Math.round((first?.downtimeSeconds ?? 0) * 1e9),
      latency: { curr: Math.round(current * 1e6), avg: Math.round(average * 1e6), max: Math.round(max * 1e6) },
      replicatedSize: sum(some.map(({ replicated }) => replicated.bytes)),
      replicatedCount: sum(some.map(({ replicated }) => replicated.count)),
      failed: {
        lastMinute: amount(some, ({ failed }) => failed.lastMinute),
        lastHour: amount(some, ({ failed }) => failed.lastHour),
        totals: amount(some, ({ failed }) => failed.totals),
      },
    };
    return [site.deploymentID, metric] as const;
  });
  return {
    activeWorkers: {
      curr: sum(all.map(({ activeTransfers }) => activeTransfers)),
      avg: level('transfers', 'average'),
      max: level('transfers', 'max'),
    },
    replicaSize: sum(buckets.map(({ received }) => received.bytes)),
    replicaCount: sum(buckets.map(({ received }) => received.count)),
    queued: { curr: amount(all, ({ backlog }) => backlog), avg: queued('average'), max: queued('max') },
    replMetrics: Object.fromEntries(metrics),
    uptime: Math.floor((clock.now() - replication.startedMs) / 1000),
  };
}
