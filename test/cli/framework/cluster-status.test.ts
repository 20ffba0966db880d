import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { causeSentence } from '../../../src/cli/framework/admin/cluster-summary.js';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import { clusterText } from '../../../src/cli/framework/admin/cluster-status.js';
import { loadPalette } from '../../../src/cli/framework/output/terminal.js';
import { cluster, NOW_MS } from '../../support/doubles/admin-responses.js';

const plain = await loadPalette(false);
const textOf = (width: number, ...args: Parameters<typeof cluster>): string[] =>
  clusterText(clusterState({ ...cluster(...args), nowMs: NOW_MS }), width, plain).split('\n');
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
    expect(textOf(80).slice(0, 3)).toEqual([
      '6 drives online, 0 drives offline, EC:3',
      'Writes tolerate 2 more drive failures, reads 3.',
      '19 MiB in 7 objects, 3 buckets; drives 25% full',
    ]);
    expect(textOf(80, { 0: { state: 'offline' } })[0]).toBe('5 drives online, 1 drive offline, EC:3');
  });

  it.each([
    [0, 'drives 25% full'],
    [3, 'objects not scanned yet, 3 buckets; drives 25% full'],
  ])('does not report zero objects for %i buckets that are not counted yet', (count, sentence) => {
    const answers = cluster();
    const objects = { count: 0, error: 'object usage has not been calculated yet' };
    const state = clusterState({
      ...answers,
      info: { ...answers.info, buckets: { count }, objects, usage: { size: 0 } },
      nowMs: NOW_MS,
    });
    expect(clusterText(state, 80, plain).split('\n')[2]).toBe(sentence);
  });

  it('takes the tolerance and the maintenance decision from the stored parity, and names running moves', () => {
    const { info, ...answers } = cluster();
    const parities = [1, 3].map((parity) => ({ parity, isReduced: false, versions: 2, bytes: 10 }));
    const counted = {
      atMs: NOW_MS - 60_000,
      parities: [...parities, { parity: 0, isReduced: true, versions: 1, bytes: 5 }],
    };
    const mts = { storedParity: [[{ lowest: 1, counted }]], moves: [{ id: 'j', kind: 'rebalance', percent: 40 }] };
    const text = clusterText(clusterState({ ...answers, info: { ...info, mts }, nowMs: NOW_MS }), 400, plain, NOW_MS);
    expect(text).toMatch(/reads 1\.[^]*its versions with EC:1 need[^]*rebalance, 40% done/);
    expect(text).toMatch(
      /EC:1: 2 versions.*\n.*EC:3.*\n.*EC:0: .* reduced redundancy.*\n {2}1 of 1 set counted 1 minute ago/,
    );
    expect(textOf(200).join('\n')).toContain('Unknown: the tolerance assumes EC:3');
  });

  it.each([80, 120, 200, 400])('shows the whole advice for a drive in %i columns', (width) => {
    const remark = `${'word '.repeat(40)}end`;
    expect(
      textOf(width, { 0: { state: 'offline', mts: { remark } } })
        .join(' ')
        .replace(/ +/g, ' '),
    ).toContain(remark);
  });

  it('gives the dashboard a reason for a degraded cluster whose drives are all online', () => {
    const causeOf = (...args: Parameters<typeof cluster>): string =>
      causeSentence(clusterState({ ...cluster(...args), nowMs: NOW_MS }));
    expect([causeOf(), causeOf({ 1: healing })]).toEqual(['', '1 drive healing.']);
  });

  it('reports what must return to regain a quorum', () => {
    const off = { state: 'offline' };
    expect(textOf(80, { 0: off, 1: off, 2: off })[1]).toBe(
      'Below write quorum: writes fail until 1 more drive is back online. Reads tolerate 0 more drive failures.',
    );
    expect(textOf(80, { 0: off, 1: off, 2: off, 3: off, 4: off })[1]).toBe(
      'Below read quorum: some objects cannot be read until 2 more drives are back online.',
    );
  });

  it('advises to free space if full drives prevent writes', () => {
    const full = { mts: { full: true } };
    expect(textOf(120, { 0: full, 1: full, 2: full })[1]).toMatch(/^Drives are full: writes fail until you delete/);
    const readOnly = { mts: { readOnly: true } };
    expect(textOf(120, { 0: full, 1: readOnly, 2: readOnly, 3: readOnly })[1]).toMatch(/^Below write quorum/);
    expect(textOf(120, { 0: full })[1]).toMatch(/^Writes tolerate 1 more/);
  });

  it('shows nodes, sets and drives in 80 columns, remarks below their drive', () => {
    const remark =
      'the drive belongs to deployment 0b5e and not to this one; nothing is written to it: give the right drive or empty this one';
    expect(
      textOf(80, { 1: healing, 4: { state: 'unknown', mts: { condition: 'foreign', remark } } }, [2]).slice(4),
    ).toEqual([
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
      '        40 versions healed, 25 B/s, 3m 0s left, at photos/cat.jpg',
      '  ✖  3  http://m2:9000/export1  offline      25% of 1000 B',
      '  ✖  4  http://m2:9000/export2  offline      25% of 1000 B',
      '  !  5  http://m3:9000/export1  foreign      25% of 1000 B',
      '        the drive belongs to deployment 0b5e and not to this one; nothing is',
      '        written to it: give the right drive or empty this one',
      '  ●  6  http://m3:9000/export2  online       25% of 1000 B  2.0ms',
    ]);
  });

  it("puts remarks on the drive's line if there is space", () => {
    const line = textOf(140, { 1: healing }).find((text) => text.includes('healing 25%'));
    expect(line).toBe(
      '  ◐  2  http://m1:9000/export2  healing 25%  25% of 1000 B  2.0ms  40 versions healed, 25 B/s, 3m 0s left, at photos/cat.jpg',
    );
  });

  it('never exceeds the terminal width, except for the summary lines', () => {
    const remark = 'a remark that goes on and on, '.repeat(10);
    const long = { endpoint: `http://m1.example.org:9000/${'a-very-long-folder/'.repeat(8)}export1`, mts: { remark } };
    for (const width of [80, 120, 200])
      for (const line of textOf(width, { 0: long }).slice(3)) expect(stringWidth(line)).toBeLessThanOrEqual(width);
  });

  it('reports skewed clocks', () => {
    const { info, storage } = cluster();
    const servers = (info.servers ?? []).map((server, index) => ({
      ...server,
      mts: { clockOffset: [0, 2_500_000_000, -12_000_000][index] ?? 0 },
    }));
    const lines = clusterText(clusterState({ info: { ...info, servers }, storage, nowMs: NOW_MS }), 100, plain).split(
      '\n',
    );
    expect(lines.filter((line) => line.includes('clock')).map((line) => line.split('clock ')[1])).toEqual([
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
