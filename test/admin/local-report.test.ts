import { describe, expect, it } from 'vitest';

import { driveReport, localReport, type LocalNodeInfo } from '../../src/admin/local-report.js';
import { ResourceMeter } from '../../src/admin/resource-meter.js';
import { SystemClock } from '../../src/base/index.js';
import type { DriveStatus } from '../../src/cluster/index.js';
import { Traffic } from '../../src/s3/index.js';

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
  const reportWith = (journal: () => Promise<unknown>): ReturnType<typeof localReport> =>
    localReport({
      endpoint: 'node:9000',
      version: '1.0.0',
      startedMs: 0,
      clock: new SystemClock(),
      environment: {},
      statuses: () => [],
      traffic: new Traffic(),
      resources: new ResourceMeter(),
      waiting: () => 0,
      more: () => ({}),
      eventTargets: { states: () => new Map() },
      recordTargets: { states: () => new Map() },
      workers: () => Promise.resolve([]),
      healing: {
        journal,
        unreadable: { list: () => [], refresh: () => Promise.resolve() },
        problems: () => [],
        driveHeals: () => [],
        background: () => undefined,
        scanner: () => undefined,
      },
    } as unknown as LocalNodeInfo);

  it('is not healthy while the missed writes of its drives are unknown', async () => {
    expect((await reportWith(() => Promise.resolve([]))).reason).toBe('');
    const unknown = "did not report the drives' missed writes in time; retry the request";
    expect((await reportWith(() => new Promise(() => undefined))).reason).toBe(unknown);
    expect((await reportWith(() => Promise.reject(new Error('a drive hangs')))).reason).toBe(unknown);
  });
});
