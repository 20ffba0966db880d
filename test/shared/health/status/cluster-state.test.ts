import { describe, expect, it } from 'vitest';
import { clusterState } from '../../../../src/shared/health/status/cluster-state.js';
import { cluster, NOW_MS } from '../../../support/doubles/admin-responses.js';

const stateOf = (...args: Parameters<typeof cluster>) => clusterState({ ...cluster(...args), nowMs: NOW_MS });

describe('the state of a cluster', () => {
  it('is healthy with all drives and nodes online', () => {
    const state = stateOf();
    expect(state).toMatchObject({
      deploymentId: 'dep-1',
      drivesOnline: 6,
      drivesOffline: 0,
      health: 'healthy',
      parity: 3,
      buckets: 3,
      rawTotalBytes: 6000,
      rawUsedBytes: 1500,
    });
    expect(state.sets[0]).toMatchObject({ readQuorum: 3, writeQuorum: 4, readFailuresLeft: 3, writeFailuresLeft: 2 });
    expect(state.nodes.map(({ endpoint }) => endpoint)).toEqual(['m1:9000', 'm2:9000', 'm3:9000']);
    expect(state.nodes[1]).toMatchObject({ drivesOnline: 2, drivesTotal: 2, uptimeMs: 3_600_000 });
    expect(state.sets[0]?.drives[5]).toMatchObject({
      node: 'm3:9000',
      path: '/export2',
      state: 'online',
      latencyMs: 2,
    });
  });

  it.each([
    [[0], 'degraded', 2, 1],
    [[0, 1], 'degraded', 1, 0],
    [[0, 1, 2], 'no-writes', 0, -1],
    [[0, 1, 2, 3], 'no-reads', -1, -2],
  ])(
    'worsens from degraded to no writes and no reads as more drives go offline: %j gives %s',
    (offline, health, readFailuresLeft, writeFailuresLeft) => {
      const state = stateOf(Object.fromEntries(offline.map((index) => [index, { state: 'offline' }])));
      expect(state).toMatchObject({ health, drivesOnline: 6 - offline.length, drivesOffline: offline.length });
      expect(state.sets[0]).toMatchObject({ readFailuresLeft, writeFailuresLeft });
    },
  );

  it('attributes the drives of a lost node to it', () => {
    const state = stateOf({}, [2]);
    expect(state.nodes[1]).toMatchObject({ state: 'offline', drivesOnline: 0, drivesTotal: 2 });
    expect(state.sets[0]?.drives.filter((drive) => drive.state === 'offline').map(({ node }) => node)).toEqual([
      'm2:9000',
      'm2:9000',
    ]);
  });

  it('counts a drive that is being healed as online, but not towards the failures that reads can tolerate', () => {
    const heal_info = {
      started: '2026-05-04T11:59:00Z',
      objects_total_count: 100,
      objects_total_size: 6000,
      items_healed: 40,
      bytes_done: 1500,
      items_failed: 1,
      current_bucket: 'photos',
      current_object: 'cat.jpg',
    };
    const state = stateOf({ 2: { healing: true, heal_info } });
    expect(state).toMatchObject({ health: 'degraded', drivesOnline: 6, drivesOffline: 0 });
    expect(state.sets[0]).toMatchObject({ healing: 1, readFailuresLeft: 2, writeFailuresLeft: 2 });
    expect(state.sets[0]?.drives[2]?.healing).toMatchObject({
      percent: 25,
      itemsHealed: 40,
      itemsFailed: 1,
      bytesPerSecond: 25,
      remainingMs: 180_000,
      current: 'photos/cat.jpg',
    });
  });

  it('is degraded while a drive has missed writes, which have less redundancy', () => {
    const info = cluster();
    const drives = [{ endpoint: 'http://m2:9000/export1', missed: 3 }];
    const servers = info.info.servers!.map((server) => ({
      ...server,
      mts: { journal: [{ poolIndex: 0, setIndex: 0, drives }] },
    }));
    const state = clusterState({ ...info, info: { ...info.info, servers }, nowMs: NOW_MS });
    expect(state).toMatchObject({ health: 'degraded', drivesOnline: 6, drivesOffline: 0 });
    expect(state.sets[0]).toMatchObject({ readFailuresLeft: 2, writeFailuresLeft: 2 });
    expect(state.sets[0]?.drives[2]).toMatchObject({
      state: 'online',
      missedChanges: 3,
      remark: 'missed 3 writes; healing is pending',
    });
  });

  it('distinguishes read-only, full, foreign, slow and misplaced drives, and whether each can be read and written', () => {
    const state = stateOf({
      0: { mts: { readOnly: true } },
      1: { usedspace: 995, availspace: 5 },
      2: { state: 'unknown', mts: { condition: 'foreign', remark: 'the drive belongs to another deployment' } },
      3: { metrics: { lastMinute: { ReadXL: { count: 10, acc_time_ns: 9_000_000_000 } } } },
      4: { state: 'unknown (cause: inconsistent drive found)' },
      5: { mts: { misplaced: true } },
    });
    const drives = state.sets[0]?.drives ?? [];
    expect(drives.map((drive) => drive.state)).toEqual([
      'read-only',
      'full',
      'foreign',
      'slow',
      'misplaced',
      'misplaced',
    ]);
    expect(drives[5]?.remark).toBe(
      'served from its current position; MinIO requires the drive to be in its original position',
    );
    expect(drives.map((drive) => [drive.isReadable, drive.isWritable])).toEqual([
      [true, false],
      [true, false],
      [false, false],
      [true, true],
      [false, false],
      [true, true],
    ]);
    expect(drives[2]?.remark).toBe('the drive belongs to another deployment');
  });

  it('reports a drive with free space but no inodes as full', () => {
    const state = stateOf({
      0: { used_inodes: 20_000, free_inodes: 3 },
      1: { used_inodes: 0, free_inodes: 0 },
    });
    const [none, uncounted] = state.sets[0]!.drives;
    expect(none).toMatchObject({ state: 'full', isWritable: false });
    expect(none?.remark).toContain('no free inodes');
    expect(uncounted?.state).toBe('online');
  });

  it('shows a drive whose heal stopped for lack of space as full instead of healing, and is degraded while a drive reports denied access or repeated heal failures', () => {
    const heal_info = { objects_total_count: 10, items_healed: 2, items_failed: 8 };
    const state = stateOf({
      0: { healing: true, heal_info, mts: { trouble: 'full', remark: 'the drive is too small' } },
      1: { healing: true, heal_info, mts: { trouble: 'small', remark: 'the drive will be too small' } },
    });
    const [full, small] = state.sets[0]!.drives;
    expect(full).toMatchObject({ state: 'full', healing: undefined, isReadable: false, isWritable: false });
    expect(small).toMatchObject({ state: 'healing', isHindered: true, healing: { percent: 20 } });
    expect(state).toMatchObject({ drivesOnline: 6, health: 'degraded' });

    const denied = stateOf({ 2: { mts: { trouble: 'denied', remark: 'chown -R mts: /export1' } } });
    expect(denied.health).toBe('degraded');
    expect(denied.sets[0]?.drives[2]).toMatchObject({ state: 'denied', isReadable: true, isWritable: true });
    expect(stateOf({ 2: { mts: { trouble: 'failing', remark: 'why' } } }).health).toBe('degraded');
  });

  it('shows a slot of an erasure set that no drive reports as offline, and lists drives without a slot separately', () => {
    const state = stateOf({ 4: { pool_index: -1, set_index: -1, disk_index: -1, state: 'unformatted' } });
    expect(state.sets[0]?.drives[4]).toMatchObject({
      state: 'offline',
      remark: 'no drive was specified for this slot',
    });
    expect(state.strays.map((drive) => [drive.path, drive.state])).toEqual([['/export1', 'unformatted']]);
  });
});
