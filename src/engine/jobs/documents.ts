/**
 * The stored form of jobs: the index (the list of all jobs), and each job's parameters and checkpoints.
 *
 * A job has one task per erasure set, and a checkpoint is the saved progress of one task. A run is one start of a job;
 * a job that is resumed keeps its run.
 */
import {
  storedDocument,
  type SchemaBuilders,
  type StoredDocument,
  type StoredSchema,
} from '../../shared/encoding/index.js';
import type { TaskRecord } from './task.js';
import type { Amount, FailedItem, JobHeader, JobStatus } from './types.js';

export interface JobEntry extends JobHeader {
  /** A unique ID of this run of the job, which names the job's documents. */
  readonly run: string;
  /** How often the job was resumed. */
  readonly attempt: number;
  readonly exclusive?: string | undefined;
  readonly restartsOnResume?: boolean | undefined;
  /** The drive arguments of all pools when the job started. */
  readonly pools: readonly string[];
  readonly sets: readonly (readonly [poolIndex: number, setIndex: number])[];
}

const wholeNumber: StoredSchema<number> = (v) => v.pipe(v.number(), v.integer(), v.minValue(0));

const amount: StoredSchema<Amount> = (v) => v.openFields({ objects: v.number(), bytes: v.number() });

const failedItem: StoredSchema<FailedItem> = (v) =>
  v.openFields({ bucket: v.string(), key: v.string(), versionId: v.optional(v.string()), reason: v.string() });

const headerFields = (v: SchemaBuilders) => ({
  id: v.string(),
  kind: v.string(),
  description: v.string(),
  state: v.oneOf(['running', 'canceling', 'completed', 'failed', 'canceled']),
  startedBy: v.string(),
  startedMs: v.number(),
  endedMs: v.optional(v.number(), () => undefined),
  total: amount(v),
  error: v.string(),
});

const progressFields = (v: SchemaBuilders) => ({
  updatedMs: v.number(),
  progressedMs: v.optional(v.number()),
  done: amount(v),
  failed: amount(v),
  rate: amount(v),
  counters: v.recordOf(v.number()),
  failures: v.array(failedItem(v)),
});

export const indexDocument = storedDocument<{ readonly jobs: readonly JobEntry[] }>({
  name: 'job index',
  version: 1,
  schema: (v) =>
    v.openFields({
      jobs: v.array(
        v.openFields({
          ...headerFields(v),
          // The run ID is validated because it is part of the paths that are deleted with the job. A value such as `..`
          // would address other files.
          run: v.pipe(v.string(), v.regex(/^[\w-]+$/, 'expected a UUID')),
          attempt: wholeNumber(v),
          exclusive: v.optional(v.string()),
          restartsOnResume: v.optional(v.boolean()),
          pools: v.array(v.string()),
          sets: v.array(v.strictTuple([wholeNumber(v), wholeNumber(v)])),
        }),
      ),
    }),
});

export function paramsDocument(params?: StoredSchema<unknown>): StoredDocument<{ readonly params?: unknown }> {
  return storedDocument({
    name: 'job definition',
    version: 1,
    schema: (v) => v.openFields({ params: params?.(v) ?? v.optional(v.unknown()) }),
  });
}

export function checkpointDocument<State>(state?: StoredSchema<State>): StoredDocument<TaskRecord<State>> {
  return storedDocument<TaskRecord<State>>({
    name: 'job checkpoint',
    version: 1,
    schema: (v) =>
      v.openFields({
        ...progressFields(v),
        run: v.string(),
        attempt: wholeNumber(v),
        phase: v.oneOf(['running', 'interrupted', 'ended']),
        node: v.string(),
        total: v.optional(amount(v)),
        position: v.optional(
          v.openFields({ pass: wholeNumber(v), bucket: v.string(), prefix: v.string(), key: v.string() }),
        ),
        state: v.optional(state?.(v) ?? v.custom<State>(() => true)),
        error: v.string(),
      }),
  });
}

/** The schema of a job status, for other stored documents that embed one. */
export const jobStatusSchema: StoredSchema<JobStatus> = (v) =>
  v.openFields({
    ...headerFields(v),
    ...progressFields(v),
    etaMs: v.optional(v.number(), () => undefined),
    tasks: v.array(
      v.openFields({
        poolIndex: wholeNumber(v),
        setIndex: wholeNumber(v),
        state: v.oneOf(['waiting', 'running', 'completed', 'failed']),
        node: v.string(),
        done: amount(v),
        failed: amount(v),
        bucket: v.string(),
        key: v.string(),
        error: v.string(),
      }),
    ),
  });
