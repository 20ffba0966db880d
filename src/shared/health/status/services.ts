/** The KMS servers and the targets of events and logs, from the admin info. */
import type { EventTargetStatus, ServerInfo } from '../../client/admin/types.js';
import type { ClusterState } from './cluster-views.js';

const isOffline = (status = ''): boolean => status.toLowerCase() === 'offline';

export function serviceViews({ services = {} }: ServerInfo): Pick<ClusterState, 'kms' | 'failingTargets'> {
  const { notifications, logger, audit, kmsStatus } = services;
  const eventTargets = (notifications ?? [])
    .flatMap((byKind) => Object.entries(byKind))
    .flatMap(([kind, targets]) =>
      targets.flatMap(Object.entries<EventTargetStatus>).map(([id, one]) => [`${id}:${kind}`, one] as const),
    );
  const logTargets = [...(logger ?? []), ...(audit ?? [])].flatMap(Object.entries<EventTargetStatus>);
  const failingTargets = [...eventTargets, ...logTargets]
    .map(([name, { status, mts }]) => ({
      name,
      isOffline: isOffline(status),
      reason: mts?.reason ?? '',
      waiting: mts?.waiting ?? 0,
      deadLetters: mts?.deadLetters ?? 0,
    }))
    .filter((target) => target.isOffline || target.deadLetters > 0);
  const kms = (kmsStatus ?? []).map(({ endpoint = '', status, mts }) => ({
    endpoint,
    isOffline: isOffline(status),
    reason: mts?.reason ?? '',
  }));
  return { ...(kms.length > 0 && { kms }), ...(failingTargets.length > 0 && { failingTargets }) };
}
