import { expect, it } from 'vitest';

import { cancelMinioJob, minioJobs, type AdminCaller } from '../../../../src/shared/client/admin/minio-jobs.js';

const START = '2026-05-04T12:00:00Z';
const LATER = '2026-05-04T12:01:40Z';
const heal_info = { started: START, last_update: LATER, items_healed: 50, bytes_done: 250, objects_total_size: 1000 };
const decommissionInfo = {
  ...{ startTime: START, totalSize: 1000, startSize: 600, currentSize: 800 },
  ...{ complete: false, failed: false, canceled: false, objectsDecommissioned: 200 },
};
const RESPONSES: Record<string, unknown> = {
  info: { servers: [{ drives: [{ endpoint: '/d2', pool_index: 0, set_index: 0, disk_index: 1, heal_info }] }] },
  'pools/list': [
    { id: 0, cmdline: '/d{1...4}', lastUpdate: LATER, decommissionInfo },
    { id: 1, cmdline: '/e{1...4}', decommissionInfo: { ...decommissionInfo, startTime: '0001-01-01T00:00:00Z' } },
  ],
  'rebalance/status': { stoppedAt: LATER, pools: [{ status: 'Stopped' }] },
  'list-jobs': { jobs: [{ id: 'expire-x:-1', type: 'expire', user: 'root', started: START }] },
  'status-job': { LastMetric: { lastUpdate: LATER, complete: true, expired: { objects: 7, objectsFailed: 1 } } },
};

it("the client shows MinIO's background work as jobs, and cancels each with its own call", async () => {
  const changes: unknown[] = [];
  const call: AdminCaller = <T>(...request: Parameters<AdminCaller>) => {
    if (request[0] !== 'GET') changes.push(request);
    return Promise.resolve(RESPONSES[request[1]] as T);
  };
  const jobs = await minioJobs(call);
  expect(jobs).toMatchObject([
    { id: 'heal-1-1-2', state: 'running', percent: 25, etaSeconds: 300, canCancel: false },
    { id: 'decommission-1', state: 'running', percent: 50, etaSeconds: 100, rate: { objects: 2 } },
    { id: 'rebalance', state: 'canceled' },
    // MinIO calls this job complete.
    { id: 'expire-x:-1', kind: 'batch-expire', state: 'failed', done: { objects: 7 }, failed: { objects: 1 } },
  ]);
  await cancelMinioJob(call, jobs[1]!);
  await expect(cancelMinioJob(call, jobs[0]!)).rejects.toThrow('cannot be canceled');
  expect(changes).toEqual([['POST', 'pools/cancel', { pool: '/d{1...4}' }]]);
});
