/** Site replication as text. */
import { plural, sanitize } from '../../../shared/base/index.js';
import type {
  Site,
  SiteDifferences,
  SiteResyncProgress,
  SiteResyncResult,
  SitesStatus,
} from '../../../shared/client/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';
import { renderTable } from '../output/table.js';
import { amountText } from './bucket.js';
import { primaryLines } from './primary.js';

export const NOT_ENABLED = 'SiteReplication is not enabled';

export function sitesTable(sites: readonly Site[]): Promise<string> {
  return renderTable(
    ['Deployment ID', 'Site Name', 'Endpoint', 'Mode', 'Bandwidth Per Bucket', 'ILM Expiry'],
    sites.map(({ deploymentID, name, endpoint, sync, defaultbandwidth: limit, ...site }) =>
      [
        deploymentID,
        name,
        endpoint,
        sync === 'enable' ? 'sync' : 'async',
        limit?.bandwidthLimitPerBucket ? `${formatSize(limit.bandwidthLimitPerBucket)}/s` : 'unlimited',
        String(site['replicate-ilm-expiry'] === true),
      ].map((cell) => sanitize(cell)),
    ),
  );
}

/**
 * The sections of the site status. The query `<flag>=true` or `entity=<entity>` requests a section. The other values
 * name fields of the response: `max` the number of items, `stats` each item's state by site, and `has` the boolean in
 * that state that says whether the site has the item.
 */
export const SITE_SECTIONS = [
  { flag: 'buckets', entity: 'bucket', title: 'Buckets', max: 'MaxBuckets', stats: 'BucketStats', has: 'HasBucket' },
  { flag: 'policies', entity: 'policy', title: 'Policies', max: 'MaxPolicies', stats: 'PolicyStats', has: 'HasPolicy' },
  { flag: 'users', entity: 'user', title: 'Users', max: 'MaxUsers', stats: 'UserStats', has: 'HasUser' },
  { flag: 'groups', entity: 'group', title: 'Groups', max: 'MaxGroups', stats: 'GroupStats', has: 'HasGroup' },
  {
    flag: 'ilm-expiry-rules',
    entity: 'ilm-expiry-rule',
    title: 'Expiration rules',
    max: 'MaxILMExpiryRules',
    stats: 'ILMExpiryStats',
    has: 'HasILMExpiryRules',
  },
] as const;

const MISMATCHES: Readonly<Record<string, string>> = {
  TagMismatch: 'tags',
  VersioningConfigMismatch: 'versioning',
  OLockConfigMismatch: 'object lock',
  PolicyMismatch: 'policy',
  SSEConfigMismatch: 'encryption',
  ReplicationCfgMismatch: 'replication rules',
  QuotaCfgMismatch: 'quota',
  UserInfoMismatch: 'status',
  GroupDescMismatch: 'members or status',
  ILMExpiryRuleMismatch: 'rule',
};

function differences(status: SitesStatus, stats: SiteDifferences | undefined, has: string): string[] {
  const { Sites: sites, mts } = status;
  // If the server is MinIO (no `mts` field), hide the mismatches while a site is offline. MinIO treats an offline site
  // as empty, so everything would seem to differ.
  const hasMismatches = mts !== undefined || uncomparedSites(status).length === 0;
  return Object.entries(stats ?? {}).flatMap(([name, bySite]) => {
    const flags = Object.entries(bySite);
    const missing = flags.flatMap(([id, one]) => (one[has] === true ? [] : [sites?.[id]?.name ?? 'an offline site']));
    if (missing.length > 0 && missing.length < flags.length) return [`  ${name}: missing on ${missing.join(', ')}`];
    const differing = Object.keys(MISMATCHES).filter((key) => flags.some(([, one]) => one[key] === true));
    return differing.length === 0 || !hasMismatches
      ? []
      : [`  ${name}: differs in ${differing.map((key) => MISMATCHES[key]).join(', ')}`];
  });
}

/** The names of the sites that did not respond. */
export function uncomparedSites({ mts, Sites, StatsSummary, Metrics }: SitesStatus): string[] {
  if (mts !== undefined) {
    const isOverloaded = (name: string): boolean =>
      Object.entries(Sites ?? {}).some(([id, site]) => site.name === name && StatsSummary?.[id] === undefined);
    return mts.peers.flatMap(({ name, online, errors }) =>
      !online || (errors.length > 0 && isOverloaded(name)) ? [name] : [],
    );
  }
  // MinIO files a site that did not respond under an empty deployment ID, so its own ID is missing from the summary.
  const isMissing = (id: string): boolean =>
    StatsSummary?.[''] === undefined
      ? Metrics?.replMetrics?.[id]?.isOnline === false && StatsSummary?.[id] === undefined
      : StatsSummary[id] === undefined;
  return Object.entries(Sites ?? {}).flatMap(([id, { name }]) => (isMissing(id) ? [name] : []));
}

export function sitesStatusText(status: SitesStatus, query: Readonly<Record<string, string>>): string {
  if (!status.Enabled) return NOT_ENABLED;
  const uncompared = uncomparedSites(status);
  const stateOf = (name: string, online: boolean): string =>
    uncompared.includes(name) ? `${online ? 'overloaded' : 'offline'}, not compared` : 'online';
  const peers = (status.mts?.peers ?? []).flatMap(({ name, online, pendingChanges, oldestAgeSeconds, errors }) => [
    `Site ${name}: ${stateOf(name, online)}, ${plural(pendingChanges, 'pending change')}` +
      (pendingChanges === 0 ? '' : `, oldest ${formatRoughDuration(oldestAgeSeconds * 1000)}`),
    ...errors.map((error) => `  ${error}`),
  ]);
  if (status.mts === undefined) peers.push(...uncompared.map((name) => `Site ${name}: offline, not compared`));
  peers.push(...(status.mts?.waits ?? []).map((wait) => `Unfinished: ${wait}`));
  peers.push(...(status.mts?.quarantined ?? []).map((text) => `Quarantine: ${text}`));
  const incomplete = (status.mts?.incomplete ?? []).flatMap(({ bucket, site, awaited, waits = [] }) => [
    `Bucket ${bucket} on ${site}: catching up with ${awaited.join(', ')}`,
    ...waits.map((wait) => `  ${wait}`),
  ]);
  const sections = SITE_SECTIONS.filter(
    ({ flag, entity }) => query[flag] === 'true' || query['entity'] === entity,
  ).flatMap(({ title, max, stats, has }) => {
    const lines = differences(status, status[stats], has);
    const total = status[max] ?? 0;
    if (uncompared.length > 0) return [`${title}: ${total}, not compared with ${uncompared.join(', ')}`, ...lines];
    return [`${title}: ${total === 0 ? 'none' : `${total - lines.length}/${total} in sync`}`, ...lines];
  });
  const { queued, replMetrics } = status.Metrics ?? {};
  const objects = Object.entries(replMetrics ?? {}).map(
    ([id, { replicatedCount, replicatedSize }]) =>
      `  Replicated to ${status.Sites?.[id]?.name ?? id}: ${amountText(replicatedCount, replicatedSize)}`,
  );
  const backlog = `Objects: ${amountText(queued?.curr?.count, queued?.curr?.bytes, 'change')} queued`;
  const primary = status.mts?.primary === undefined ? [] : primaryLines(status.mts.primary);
  return [
    ...primary,
    ...peers,
    ...sections,
    ...incomplete,
    ...(query['metrics'] === 'true' ? [backlog, ...objects] : []),
  ]
    .map((line) => sanitize(line))
    .join('\n');
}

export function siteResyncText(verb: 'started' | 'canceled', { id, errorDetail, buckets }: SiteResyncResult): string {
  const failed = (buckets ?? []).flatMap(({ bucket, errorDetail: reason }) =>
    reason ? [`  ${bucket}: ${reason}`] : [],
  );
  return [`Site resync ${verb} with ID ${id}`, ...(errorDetail ? [errorDetail] : []), ...failed].join('\n');
}

export function siteResyncProgressText(progress: SiteResyncProgress | undefined): string {
  if (progress === undefined) return 'No resync has been started.';
  return [
    `Resync ID: ${progress.resyncID}`,
    `Status: ${progress.resyncStatus ?? 'Pending'}`,
    `Buckets: ${progress.numBuckets}`,
    `Replicated: ${amountText(progress.replicationCount, progress.completedReplicationSize)}`,
    `Failed: ${[plural(progress.failedReplicationCount, 'object'), ...(progress.failedBuckets ?? [])].join(', ')}`,
  ].join('\n');
}
