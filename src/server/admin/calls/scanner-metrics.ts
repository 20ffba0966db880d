/** The scanner's section of the realtime metrics, which `mc admin scanner status` shows. */
import type { ScanOperation } from '../../../engine/store/index.js';
import type { NodeReport } from '../node-report.js';
import { nanoseconds, wireTime } from '../drive-json.js';

/** Maps MinIO's names of scanner operations to those of mts. */
const OPERATIONS: Readonly<Record<string, ScanOperation>> = {
  ScanObject: 'keys',
  ApplyVersion: 'versions',
  HealCheck: 'checks',
};

export function scannerMetrics(reports: readonly NodeReport[], collected: string): object {
  const scanners = reports.flatMap(({ endpoint, scanner }) => (scanner === undefined ? [] : { ...scanner, endpoint }));
  const leader = scanners.find(({ isLeader }) => isLeader) ?? scanners[0];
  const cycles = leader?.cycle ?? 0;
  const finished = leader?.history ?? (leader?.finishedMs === undefined ? [] : [leader.finishedMs]);
  const active = scanners.filter(({ isRunning, bucket }) => isRunning && bucket !== '');
  const sum = (operation: ScanOperation, field: 'total' | 'recent' | 'recentMs'): number =>
    scanners.reduce((total, { operations }) => total + (operations?.[operation][field] ?? 0), 0);
  const byOperation = (value: (operation: ScanOperation) => unknown): object =>
    Object.fromEntries(Object.entries(OPERATIONS).map(([name, operation]) => [name, value(operation)]));
  return {
    collected,
    current_cycle: cycles + (leader?.isRunning === true ? 1 : 0),
    current_started: wireTime(leader?.startedMs),
    cycle_complete_times: finished.map(wireTime),
    ongoing_buckets: new Set(active.map(({ bucket }) => bucket)).size,
    life_time_ops: { ...byOperation((operation) => sum(operation, 'total')), ScanCycle: cycles },
    last_minute: {
      actions: byOperation((operation) => ({
        count: sum(operation, 'recent'),
        acc_time_ns: nanoseconds(sum(operation, 'recentMs')),
      })),
    },
    ...(active.length > 0 && { active: active.map(({ endpoint, bucket }) => `${endpoint}/${bucket}`) }),
  };
}
