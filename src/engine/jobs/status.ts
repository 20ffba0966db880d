/** Sums the records (the saved progress) of a job's tasks into its status. A job has one task per erasure set. */
import { estimatedTimeLeftMs } from '../../shared/base/index.js';
import { FAILURES_MAX, NOTHING, plus, type TaskRecord } from './task.js';
import type { Amount, JobHeader, JobStatus, TaskStatus } from './types.js';

export interface SetRecord<State = unknown> {
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly record: TaskRecord<State>;
}

/** A running task saves every few seconds. After this long without a save, its node is presumed to be down. */
const STALE_MS = 60_000;

type Derived = 'state' | 'startedBy' | 'error';

/** If `header` has no `state`, the state is derived from `endedMs` and the tasks' failures. */
export function jobStatus(
  header: Omit<JobHeader, Derived> & Partial<Pick<JobHeader, Derived>>,
  sets: readonly SetRecord[],
  nowMs: number,
): JobStatus {
  const { id, kind, description, startedBy = '', startedMs, endedMs, error = '' } = header;
  const records = sets.map(({ record }) => record);
  const outcome = records.some(hasFailed) ? 'failed' : 'completed';
  const state = header.state ?? (endedMs === undefined ? 'running' : outcome);
  const isLive = ({ phase, updatedMs }: TaskRecord): boolean =>
    endedMs === undefined && phase === 'running' && nowMs - updatedMs < STALE_MS;
  const sum = (amounts: readonly Amount[]): Amount => amounts.reduce(plus, NOTHING);
  const done = sum(records.map((record) => record.done));
  const failed = sum(records.map((record) => record.failed));
  const totals = records.flatMap((record) => record.total ?? []);
  const total = totals.length > 0 && totals.length === records.length ? sum(totals) : header.total;
  const rate = sum(records.filter(isLive).map((record) => record.rate));
  const counters = new Map<string, number>();
  for (const [name, value] of records.flatMap((record) => Object.entries(record.counters)))
    counters.set(name, (counters.get(name) ?? 0) + value);
  return {
    id,
    kind,
    description,
    state,
    startedBy,
    startedMs,
    updatedMs: records.reduce((latest, { updatedMs }) => Math.max(latest, updatedMs), endedMs ?? startedMs),
    progressedMs: records.reduce((latest, one) => Math.max(latest, one.progressedMs ?? one.updatedMs), startedMs),
    endedMs,
    done,
    failed,
    total,
    rate,
    etaMs: etaMs(total, plus(done, failed), rate, nowMs - startedMs),
    counters: Object.fromEntries(counters),
    failures: records.flatMap((record) => record.failures).slice(0, FAILURES_MAX),
    error: error || (records.find((record) => record.error !== '')?.error ?? ''),
    tasks: sets.map(({ poolIndex, setIndex, record }): TaskStatus => {
      const { node, position } = record;
      const ended = hasFailed(record) ? 'failed' : 'completed';
      return {
        poolIndex,
        setIndex,
        state: record.phase === 'ended' ? ended : isLive(record) ? 'running' : 'waiting',
        node,
        done: record.done,
        failed: record.failed,
        bucket: position?.bucket ?? '',
        key: position?.key ?? '',
        error: record.error,
      };
    }),
  };
}

export function hasFailed({ failed, error }: TaskRecord): boolean {
  return failed.objects > 0 || error !== '';
}

/**
 * The time left: the longer of the estimates by objects and by bytes. A unit whose estimated total has been reached is
 * ignored. Undefined if no unit remains, if the job makes no progress, or if it is too early for an estimate.
 */
function etaMs(total: Amount, processed: Amount, rate: Amount, elapsedMs: number): number | undefined {
  const units = (['objects', 'bytes'] as const).filter((unit) => total[unit] > processed[unit]);
  if (!units.some((unit) => rate[unit] > 0)) return undefined;
  let longestMs = 0;
  for (const unit of units) {
    const byAverageMs = estimatedTimeLeftMs(processed[unit] / total[unit], elapsedMs);
    if (byAverageMs === undefined) return undefined;
    // Take the shorter of the estimates by average and by recent rate, because each can be far too long: the first
    // after the job was interrupted, the second (in bytes) while the job passes through many tiny objects.
    longestMs = Math.max(longestMs, Math.min(byAverageMs, ((total[unit] - processed[unit]) / rate[unit]) * 1000));
  }
  return Math.round(longestMs);
}

/**
 * The percentage done, by objects or by bytes, whichever is lower; undefined if no total is known. Totals are
 * estimates, so only a completed job reaches 100.
 */
export function percentOf({ state, done, total }: JobStatus): number | undefined {
  if (state === 'completed') return 100;
  const shares = (['objects', 'bytes'] as const)
    .filter((unit) => total[unit] > 0)
    .map((unit) => done[unit] / total[unit]);
  return shares.length === 0 ? undefined : Math.min(99, Math.floor(Math.min(...shares) * 100));
}
