/**
 * Presents a drive rebuild as the status of a job. The position and the counters come from the healing tracker, the
 * file on the drive that records the progress of its rebuild.
 */
import { jobStatus, newRecord, type JobStatus, type TaskRecord } from '../../jobs/index.js';
import type { DriveHealStatus } from './types.js';

interface LiveHeal {
  readonly node: string;
  /** Undefined if this process has not worked on the rebuild. */
  readonly task: TaskRecord | undefined;
  /** What keeps the drive from being healed. */
  readonly problem: string | undefined;
}

export function healJob(heal: DriveHealStatus, { node, task, problem }: LiveHeal, nowMs: number): JobStatus {
  const { poolIndex, setIndex, slot, isFinished } = heal;
  const record: TaskRecord = {
    ...(task ?? newRecord(heal.healId)),
    ...(isFinished && { phase: 'ended' }),
    node,
    updatedMs: task?.phase === 'running' ? nowMs : heal.lastUpdateMs,
    position: { pass: 0, bucket: heal.bucket, prefix: '', key: heal.object },
    // Skipped versions count as done: they were written or deleted after the rebuild began, and need no work.
    done: { objects: heal.itemsHealed + heal.itemsSkipped, bytes: heal.bytesHealed + heal.bytesSkipped },
    failed: { objects: heal.itemsFailed, bytes: heal.bytesFailed },
    counters: { healed: heal.itemsHealed },
    failures: heal.failures.map(({ object: key, ...failure }) => ({ ...failure, key })),
    error: isFinished ? '' : (problem ?? task?.error ?? ''),
  };
  const header = {
    id: `heal-${poolIndex + 1}-${setIndex + 1}-${slot + 1}`,
    kind: 'heal',
    description: `drive ${heal.endpoint}`,
    startedMs: heal.startedMs,
    endedMs: isFinished ? heal.lastUpdateMs : undefined,
    total: { objects: heal.objectsTotal, bytes: heal.bytesTotal },
    error:
      isFinished && heal.itemsFailed > 0
        ? 'The heal journal retries the objects that failed, unless "mts cluster losses" lists them'
        : '',
  };
  return jobStatus(header, [{ poolIndex, setIndex, record }], nowMs);
}
