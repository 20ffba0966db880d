/** Rules, status, backlog and resyncs of bucket replication as text. */
import { plural, sanitize } from '../../../shared/base/index.js';
import type { BacklogEntry, RemoteTarget, ReplicationMetrics, ResyncInfo } from '../../../shared/client/index.js';
import type { ReplicationRule } from '../../operations/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';

export const amountText = (count = 0, bytes = 0, noun = 'object'): string =>
  `${plural(count, noun)} (${formatSize(bytes)})`;

const targetName = (target: RemoteTarget | undefined, arn: string): string =>
  target === undefined ? (arn.split(':').at(-1) ?? arn) : `${target.endpoint}/${target.targetbucket}`;

const block = (head: string, rows: readonly (readonly [label: string, value: string | false | undefined])[]): string =>
  [head, ...rows.flatMap(([label, value]) => (value ? [`  ${label}: ${value}`] : []))]
    .map((line) => sanitize(line))
    .join('\n');

export function ruleText(rule: ReplicationRule, targets: readonly RemoteTarget[]): string {
  const target = targets.find(({ arn }) => arn === rule.arn);
  const kinds = [
    rule.deletes && 'delete',
    rule.deleteMarkers && 'delete-marker',
    rule.existingObjects && 'existing-objects',
    rule.replicaModifications && 'metadata-sync',
  ].filter(Boolean);
  return block(`Remote Bucket: ${targetName(target, rule.arn)}`, [
    ['Rule ID', rule.id],
    ['Priority', String(rule.priority)],
    ['ARN', rule.arn],
    ['State', rule.isEnabled ? 'enabled' : 'disabled'],
    ['Prefix', rule.prefix],
    ['Tags', rule.tags.map(([key, value]) => `${key}=${value}`).join('&')],
    ['StorageClass', rule.storageClass],
    ['Replicates', ['new objects', ...kinds].join(', ')],
    ['Mode', target?.replicationSync === true && 'synchronous'],
    ['Bandwidth', target?.bandwidthlimit ? `${formatSize(target.bandwidthlimit)}/s` : undefined],
  ]);
}

export function statusText(
  { currStats, mts }: ReplicationMetrics,
  targets: readonly RemoteTarget[],
  rules: readonly ReplicationRule[],
): string {
  const blocks = targets.map((target) => {
    const arn = target.arn ?? '';
    if (!rules.some((rule) => rule.isEnabled && rule.arn === arn))
      return block(targetName(target, arn), [['State', 'disabled; `mts replicate backlog --full` lists what waits']]);
    const stats = currStats?.Stats?.[arn];
    const own = mts?.find((one) => one.arn === arn);
    const { backlog, failing, lastError } = own ?? {};
    const age = backlog?.count ? `, oldest ${formatRoughDuration(backlog.oldestAgeSeconds * 1000)}` : '';
    return block(targetName(target, arn), [
      ['Link', (own?.online ?? target.isOnline) === true ? 'online' : 'offline'],
      ['Replicated', amountText(stats?.replicationCount, stats?.completedReplicationSize)],
      [
        'Backlog',
        backlog &&
          `${amountText(backlog.count, backlog.bytes, 'change')}${age}${own?.scanning ? ', still scanning' : ''}`,
      ],
      ['Failing', failing?.count ? amountText(failing.count, failing.bytes, 'change') : undefined],
      [
        'Errors',
        `${stats?.failed?.lastMinute?.count ?? 0} in the last minute, ${stats?.failed?.totals?.count ?? 0} in total`,
      ],
      [
        'Last error',
        lastError && `${lastError.time} ${lastError.key === undefined ? '' : `${lastError.key}: `}${lastError.message}`,
      ],
    ]);
  });
  const { count, bytes } = currStats?.queued?.curr ?? {};
  // Only MinIO (whose response has no `mts` field) gets a `Queued` line, because it reports no per-target backlog.
  // MinIO's count of queued changes omits those that have failed.
  return [...blocks, ...(mts === undefined ? [`Queued: ${amountText(count, bytes)}`] : [])].join('\n\n');
}

export function nodesText({ queueStats }: ReplicationMetrics): string {
  return (queueStats?.nodes ?? [])
    .map(({ nodeName, activeWorkers, queueStats: queue }) =>
      block(nodeName, [
        ['Active transfers', String(activeWorkers?.curr ?? 0)],
        ['Queued', amountText(queue?.curr?.count, queue?.curr?.bytes)],
      ]),
    )
    .join('\n');
}

export function resyncText({ target }: ResyncInfo): string {
  const blocks = (target ?? []).map((one) =>
    block(one.arn, [
      ['Resync ID', one.resetid],
      ['Status', one.resyncStatus],
      ['Replicated', amountText(one.replicationCount, one.completedReplicationSize)],
      ['Failed', amountText(one.failedReplicationCount, one.failedReplicationSize)],
    ]),
  );
  return blocks.join('\n\n') || 'No resync has been started.';
}

export function backlogLine({
  object = '',
  versionId,
  rStatus,
  dStatus,
  deletemarker,
  retryCount,
}: BacklogEntry): string {
  const change = dStatus ? 'DELETE' : deletemarker === true ? 'MARKER' : 'PUT';
  const state =
    retryCount === undefined
      ? `${(dStatus || rStatus || 'NEW').padEnd(9)} ${change.padEnd(6)}`
      : `${retryCount} retries`;
  return sanitize(`${state} ${(versionId || 'null').padEnd(36)} ${object}`);
}
