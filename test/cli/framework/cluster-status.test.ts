import { describe, expect, it } from 'vitest';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import type { ClusterState } from '../../../src/shared/health/status/cluster-views.js';
import { clusterText } from '../../../src/cli/views/admin/cluster-status.js';
import { loadPalette } from '../../../src/cli/views/output/terminal.js';
import { cluster, NOW_MS, wireDrive } from '../../support/doubles/admin-responses.js';

const plain = await loadPalette(false);
const render = (state: ClusterState, width = 80, isComplete = false): string =>
  clusterText(state, { alias: 'prod', width, paint: plain, hasUnicode: true, isComplete, nowMs: NOW_MS });
const textOf = (width: number, ...args: Parameters<typeof cluster>): string[] =>
  render(clusterState({ ...cluster(...args), nowMs: NOW_MS }), width).split('\n');
const healing = {
  healing: true,
  heal_info: {
    started: '2026-05-04T11:59:00Z',
    objects_total_size: 6000,
    items_healed: 40,
    bytes_done: 1500,
    current_bucket: 'photos',
    current_object: 'cat.jpg',
  },
};

describe('the state of a cluster on a terminal', () => {
  it('begins with the summary line and the remaining failure tolerance', () => {
    expect(textOf(80).slice(0, 2)).toEqual([
      'HEALTHY  Reads and writes work. 6 drives online, 0 drives offline, EC:3',
      'Writes tolerate 2 more drive failures, reads 3.',
    ]);
    expect(textOf(80, { 0: { state: 'offline' } })[0]).toMatch(/^DEGRADED .* 5 drives online, 1 drive offline, EC:3$/);
  });

  it('says that MinIO reports no lost versions, missed writes or stored parity, and advises a heal after an outage', () => {
    const text = textOf(400, {}, [2]).join('\n');
    expect(text).toContain('Lost versions, missed writes and stored parity are unknown: MinIO does not report them.');
    expect(text).toMatch(/m2:9000 is offline, with 2 drives\.\n.*After the fix, run `mts admin heal -r prod`/);
    expect(text).not.toContain('No lost versions');
    const { path: _, ...pathless } = wireDrive(0, { state: 'offline' });
    const state = clusterState({ info: cluster({}, [1]).info, storage: { Disks: [pathless] }, nowMs: NOW_MS });
    expect(render(state)).toMatch(/m1:9000 +✖ \/export1/);
  });

  it('does not call a server healthy that reports no erasure sets', () => {
    const state = clusterState({ info: { mode: 'online' }, nowMs: NOW_MS });
    expect([state.health, render(state)]).toEqual(['degraded', expect.stringMatching(/^UNKNOWN /)]);
  });

  it('names a set whose drives work but are not used by every node', () => {
    const { info } = cluster();
    const servers = info.servers!.map((server) => ({ ...server, mts: { unusedDrives: ['http://m1:9000/export1'] } }));
    expect(render(clusterState({ info: { ...info, servers }, nowMs: NOW_MS }))).toContain(
      'do not use all drives of set 1',
    );
  });

  it('advises not to wipe faulty drives, instead of replacing them, if the other drives are too few for a read quorum', () => {
    const faulty = { state: 'faulty' };
    expect(textOf(400, { 0: faulty }).join()).toContain('Replace a failed drive');
    const text = textOf(400, { 0: faulty, 1: faulty, 2: faulty, 3: faulty }).join();
    expect([text.includes('Replace'), text.includes('Do not wipe')]).toEqual([false, true]);
  });

  it('escapes the control characters of a lost key', () => {
    const unreadable = [{ bucket: 'data', key: 'a\u001b[2J\nb', reason: '' }];
    expect(render({ ...clusterState({ ...cluster(), nowMs: NOW_MS }), unreadable })).toContain('data/a\\u001b[2J\\nb');
  });

  it.each([
    [0, /^(?![^]*object)/],
    [3, /^3 buckets, objects not scanned yet\./m],
  ])('does not report zero objects for %i buckets that are not counted yet', (count, sentence) => {
    const answers = cluster();
    const objects = { count: 0, error: 'object usage has not been calculated yet' };
    const state = clusterState({
      ...answers,
      info: { ...answers.info, buckets: { count }, objects, usage: { size: 0 } },
      nowMs: NOW_MS,
    });
    expect(render(state)).toMatch(sentence);
  });

  it('bases the number of drives that may fail on the lowest parity of the stored versions, and shows a running rebalance', () => {
    const { info, ...answers } = cluster();
    const parities = [1, 3].map((parity) => ({ parity, isReduced: false, versions: 2, bytes: 10 }));
    const counted = {
      atMs: NOW_MS - 60_000,
      parities: [...parities, { parity: 0, isReduced: true, versions: 1, bytes: 5 }],
    };
    const mts = { storedParity: [[{ lowest: 1, counted }]], moves: [{ id: 'j', kind: 'rebalance', percent: 40 }] };
    const text = render(clusterState({ ...answers, info: { ...info, mts }, nowMs: NOW_MS }), 400, true);
    expect(text).toMatch(
      /reads 1\.[^]*only EC:1[^]*--upgrade-parity prod[^]*rebalance, 40% done[^]*its versions with EC:1 need/,
    );
    expect(text).toMatch(
      /EC:1: 2 versions.*\n.*EC:3.*\n.*EC:0: .* reduced redundancy.*\n {2}1 of 1 set counted 1 minute ago/,
    );
    expect(textOf(200).join('\n')).toContain('The tolerance assumes EC:3');
  });

  it.each([80, 120, 200, 400])('shows the whole advice for a drive in %i columns', (width) => {
    const remark = `${'word '.repeat(40)}end`;
    expect(
      textOf(width, { 0: { state: 'offline', mts: { remark } } })
        .join(' ')
        .replace(/ +/g, ' '),
    ).toContain(remark);
  });

  it('reports how many drives must come back online to regain the write or read quorum', () => {
    const off = { state: 'offline' };
    expect(textOf(80, { 0: off, 1: off, 2: off })[1]).toBe(
      'Below write quorum until 1 more drive is back online. Reads tolerate 0 failures.',
    );
    expect(textOf(80, { 0: off, 1: off, 2: off, 3: off, 4: off })[1]).toBe(
      'Below read quorum until 2 more drives are back online.',
    );
  });

  it('advises to free space if full drives prevent writes', () => {
    const full = { mts: { full: true } };
    expect(textOf(120, { 0: full, 1: full, 2: full }).join('\n')).toMatch(
      /Writes fail.*\nDrives are full[^]*Delete objects/,
    );
    const readOnly = { mts: { readOnly: true } };
    expect(textOf(120, { 0: full, 1: readOnly, 2: readOnly, 3: readOnly })[1]).toMatch(/^Below write quorum/);
    expect(textOf(120, { 0: full })[1]).toMatch(/^Writes tolerate 1 more/);
  });

  it('lists nodes, sets and drives with --all', () => {
    const foreign = { state: 'unknown', mts: { condition: 'foreign' } };
    const text = render(clusterState({ ...cluster({ 1: healing, 4: foreign }, [2]), nowMs: NOW_MS }), 80, true);
    expect(text.slice(text.indexOf('Nodes\n')).split('\n')).toEqual([
      'Nodes',
      '  ●  m1:9000  online   up 1 hour  2/2 drives  2025-10-15T17:29:55Z',
      '  ✖  m2:9000  offline             0/2 drives',
      '  ●  m3:9000  online   up 1 hour  1/2 drives  2025-10-15T17:29:55Z',
      '',
      'Maintenance',
      '  m1:9000 cannot be stopped until this is fixed: m2:9000 is not online; drive',
      '    http://m3:9000/export1 is offline.',
      '  m3:9000 cannot be stopped until this is fixed: drive http://m1:9000/export2',
      '    is being rebuilt; m2:9000 is not online.',
      '',
      'Pool 1, set 1: below read quorum',
      '  3+3 drives; 3 of 6 online (1 healing); read quorum 3, write quorum 4',
      '  tolerates 0 for reads, 0 for writes',
      '  ●  1  http://m1:9000/export1  online       25% of 1000 B  2.0ms',
      '  ◐  2  http://m1:9000/export2  healing 25%  25% of 1000 B  2.0ms',
      '  ✖  3  http://m2:9000/export1  offline      25% of 1000 B',
      '  ✖  4  http://m2:9000/export2  offline      25% of 1000 B',
      '  ✖  5  http://m3:9000/export1  foreign      25% of 1000 B',
      '  ●  6  http://m3:9000/export2  online       25% of 1000 B  2.0ms',
    ]);
  });

  it('wraps a long remark, and never cuts a long name', () => {
    const name = `m1.example.org:9000/${'a-very-long-folder/'.repeat(8)}export1`;
    const long = { endpoint: `http://${name}`, state: 'faulty', mts: { remark: 'a remark that goes on, '.repeat(10) } };
    for (const width of [80, 120])
      expect(textOf(width, { 0: long }).filter((line) => line.length > width)).toEqual([`✖ ${name}`]);
  });

  it('reports skewed clocks', () => {
    const { info, storage } = cluster();
    const servers = (info.servers ?? []).map((server, index) => ({
      ...server,
      mts: { clockOffset: [0, 2_500_000_000, -12_000_000][index] ?? 0 },
    }));
    const lines = render(clusterState({ info: { ...info, servers }, storage, nowMs: NOW_MS }), 100, true).split('\n');
    expect(lines.filter((line) => line.includes('clock')).map((line) => line.split('clock ')[1])).toEqual([
      'of m3:9000 is 3 s ahead of that of m2:9000.',
      '-0.012s',
      '+0.000s',
      '+2.5s',
    ]);
  });

  it('does not report a cluster with a slow node as healthy', () => {
    const { info, storage } = cluster();
    const servers = (info.servers ?? []).map((server, index) => ({
      ...server,
      mts: { roundTrip: [0, 700_000, 480_000_000][index] ?? 0 },
    }));
    const state = clusterState({ info: { ...info, servers }, storage, nowMs: NOW_MS });
    expect(state.health).toBe('degraded');
    expect(state.nodes.map(({ reason }) => reason.slice(0, 12)).sort()).toEqual(['', '', '480 ms round']);
  });
});
