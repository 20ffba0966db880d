import { expect, it } from 'vitest';

import { jobStatus, newRecord, type Amount, type JobStatus } from '../../../src/engine/jobs/index.js';

const NOTHING = { objects: 0, bytes: 0 };
const TOTAL = { objects: 1000, bytes: 1e9 };

function statusAfter(
  seconds: number,
  total: Amount,
  ...tasks: { done?: Amount; rate?: Amount; total?: Amount }[]
): JobStatus {
  const nowMs = seconds * 1000;
  const records = tasks.map((task, setIndex) => ({
    poolIndex: 0,
    setIndex,
    record: { ...newRecord('run'), phase: 'running' as const, updatedMs: nowMs, ...task },
  }));
  return jobStatus(
    { id: 'job', kind: 'heal', description: '', startedMs: 0, endedMs: undefined, total },
    records,
    nowMs,
  );
}

it.each([
  { when: 'only tiny objects are done', seconds: 20, done: [100, 1e4], rate: [5, 500], etaMs: undefined },
  { when: 'the job has just begun', seconds: 2, done: [100, 1e8], rate: [50, 5e7], etaMs: undefined },
  { when: 'the job stands still', seconds: 100, done: [500, 5e8], rate: [0, 0], etaMs: undefined },
  { when: 'the pace is steady', seconds: 10, done: [100, 1e8], rate: [10, 1e7], etaMs: 90_000 },
  { when: 'a long job has run for ten minutes', seconds: 1000, done: [1, 1e6], rate: [0.001, 1000], etaMs: 999e6 },
  { when: 'the recent objects were tiny', seconds: 100, done: [500, 5e8], rate: [50, 100], etaMs: 100_000 },
  { when: 'the job was interrupted for a day', seconds: 86_400, done: [500, 5e8], rate: [10, 1e7], etaMs: 50_000 },
])(
  'a job estimates its time left from its progress, and gives no estimate without meaningful progress: $when',
  ({ seconds, done, rate, etaMs }) => {
    const amount = ([objects = 0, bytes = 0]: number[]): Amount => ({ objects, bytes });
    expect(statusAfter(seconds, TOTAL, { done: amount(done), rate: amount(rate) }).etaMs).toBe(etaMs);
  },
);

it('a job that began without a total has one when all of its tasks have counted their work', () => {
  expect(statusAfter(60, NOTHING, { total: TOTAL }, {}).total).toEqual(NOTHING);
  expect(statusAfter(60, NOTHING, { total: TOTAL }, { total: TOTAL }).total).toEqual({ objects: 2000, bytes: 2e9 });
});
