/** Events and daily samples, as a server reports them. */
import type {
  AdminEvent,
  DailySample,
  DeletionEvent,
  JobEvent,
  NodeEvent,
  ProblemEvent,
} from '../../../src/shared/history/index.js';
import { NOW_MS } from './admin-responses.js';

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;
export const TIB = 1024 ** 4;

const once = { id: 'id', startMs: NOW_MS, count: 1 };

export const problemEvent = (more: Partial<ProblemEvent> = {}): ProblemEvent => ({
  ...once,
  kind: 'problem',
  check: 'drives',
  subject: 'http://store3:9000/mnt/disk2',
  severity: 'critical',
  condition: 'offline',
  cause: 'the drive is offline',
  detail: '',
  ...more,
});

export const nodeEvent = (more: Partial<NodeEvent> = {}): NodeEvent => ({
  ...once,
  kind: 'node',
  action: 'start',
  node: 'store3:9000',
  version: '0.7.0',
  ...more,
});

export const jobEvent = (more: Partial<JobEvent> = {}): JobEvent => ({
  ...once,
  kind: 'job',
  jobKind: 'heal',
  description: 'drive http://store3:9000/mnt/disk2',
  state: 'running',
  ...more,
});

export const adminEvent = (more: Partial<AdminEvent> = {}): AdminEvent => ({
  ...once,
  kind: 'admin',
  user: 'ada',
  address: '10.0.0.7',
  action: 'AttachPolicy',
  details: { policy: 'readwrite', user: 'cleaner' },
  ...more,
});

export const deletionEvent = (more: Partial<DeletionEvent> = {}): DeletionEvent => ({
  ...once,
  kind: 'objects',
  user: 'cleaner',
  address: '10.0.0.31',
  bucket: 'invoices',
  prefix: '2024/',
  count: 12_408,
  markers: 0,
  ...more,
});

/**
 * One sample for each day up to today, of pools of 1,000 TiB.
 *
 * @param usedTib the use of each pool on a day, which counts from 0
 */
export function dailySamples(
  days: number,
  usedTib: (day: number) => readonly number[],
  bucketsTib: (day: number) => Record<string, number> = () => ({}),
): DailySample[] {
  return Array.from({ length: days }, (_, day) => ({
    timeMs: NOW_MS - (days - 1 - day) * DAY_MS,
    pools: usedTib(day).map((used, pool) => ({ pool, usedBytes: used * TIB, totalBytes: 1000 * TIB })),
    buckets: Object.entries(bucketsTib(day)).map(([bucket, size]) => ({ bucket, bytes: size * TIB })),
  }));
}
