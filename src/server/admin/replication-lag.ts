/**
 * The replication backlog for the admin API's `info` response. It is summed by remote server, so that the response does
 * not grow with the number of buckets.
 */
import { groupBy } from '../../shared/base/index.js';
import type { TargetStatus } from '../replication/index.js';

export function replicationLags(targets: readonly TargetStatus[]): object[] {
  return [...groupBy(targets, ({ endpoint }) => endpoint)].map(([endpoint, some]) => {
    const behind = some.filter(({ backlog }) => backlog.count > 0);
    behind.sort((a, b) => b.backlog.oldestAgeSeconds - a.backlog.oldestAgeSeconds);
    return {
      endpoint,
      buckets: new Set(some.map(({ bucket }) => bucket)).size,
      online: some.every(({ online }) => online),
      count: behind.reduce((sum, { backlog }) => sum + backlog.count, 0),
      bytes: behind.reduce((sum, { backlog }) => sum + backlog.bytes, 0),
      failing: some.reduce((sum, { failing }) => sum + failing.count, 0),
      oldestAgeSeconds: behind[0]?.backlog.oldestAgeSeconds ?? 0,
      lastError: behind.find(({ lastError }) => lastError !== undefined)?.lastError?.message,
    };
  });
}
