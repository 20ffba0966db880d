import { describe, expect, it } from 'vitest';

import { driveReport } from '../../../src/server/admin/local-report.js';
import { NodeHealth, type NodeHealthOptions } from '../../../src/server/admin/node-health.js';
import type { DriveStatus } from '../../../src/engine/cluster/index.js';

const replaced = {
  path: '/d/1',
  drive: { endpoint: '/d/1', state: 'online', info: () => Promise.reject(new Error('not asked')) },
  condition: 'ok',
  isOnline: true,
  isHealing: true,
  remark: 'it must be healed',
} as unknown as DriveStatus;

describe('the report of a drive that was replaced', () => {
  it('marks it as needing a heal until the heal completes', async () => {
    expect((await driveReport(replaced)).remark).toBe('it must be healed');
    expect((await driveReport({ ...replaced, isHealing: false })).remark).toBe('');
  });
});

describe('the report of a node', () => {
  const reportWith = (journal: () => Promise<unknown>): ReturnType<NodeHealth['report']> =>
    new NodeHealth({
      self: 'node:9000',
      statuses: () => [],
      store: {
        runningUploads: { skippedDrives: () => [] },
        healing: { journal, problems: () => [], driveHeals: () => [] },
      },
    } as unknown as NodeHealthOptions).report();

  it('states a problem if the node cannot find out which writes its drives have missed', async () => {
    expect((await reportWith(() => Promise.resolve([]))).reason).toBe('');
    const unknown = "did not report the drives' missed writes in time; retry the request";
    expect((await reportWith(() => new Promise(() => undefined))).reason).toBe(unknown);
    expect((await reportWith(() => Promise.reject(new Error('a drive hangs')))).reason).toBe(unknown);
  });
});
