import { describe, expect, it } from 'vitest';
import { lineWidth, paintLine, plainText } from '../../../src/cli/dashboard/line.js';
import { reduce } from '../../../src/cli/dashboard/reducer.js';
import { spaceReport } from '../../../src/shared/space/index.js';
import { dashboard, linesOf, NOW_MS, request, type Given } from '../../support/doubles/dashboard-states.js';

const textOf = (given: Given = {}): string => linesOf(dashboard(given)).map(plainText).join('\n');
const healing = {
  healing: true,
  heal_info: { started: '2026-05-04T11:59:00Z', objects_total_size: 6000, items_healed: 40, bytes_done: 1500 },
};

describe('the screen of a cluster', () => {
  it.each([
    [80, 24],
    [200, 60],
    [60, 18],
    [133, 41],
  ])('fills %i columns and %i rows exactly, with all panels', (columns, rows) => {
    const lines = linesOf(dashboard({ columns, rows }));
    expect(lines).toHaveLength(rows);
    for (const line of lines) expect(lineWidth(line)).toBe(columns);
    const text = lines.map(plainText).join('\n');
    for (const title of [
      'Drives (6)',
      'Nodes (3)',
      'Buckets (2)',
      'Capacity',
      'Busiest clients',
      'Traffic',
      'Healing',
      'Errors and slow requests',
    ])
      expect(text).toContain(title);
  });

  it('begins with the summary line and the remaining failure tolerance', () => {
    expect(textOf()).toMatch(
      /^ mts prod {2}HEALTHY {2}6 drives online, 0 drives offline, EC:3 .*\nReads and writes work\. Writes tolerate 2 more drive failures, reads 3\./,
    );
    expect(textOf({ offlineNodes: [2] })).toMatch(/^ mts prod {2}DEGRADED {2}4 drives online, 2 drives offline, EC:3/);
  });

  it('shows the state of each drive with a symbol, a label and a colour', () => {
    const state = dashboard({ rows: 40, offlineNodes: [2], drives: { 1: healing } });
    const lines = linesOf(state);
    const text = lines.map(plainText);
    for (const row of [
      '1 ● m1:9000/export1 25%',
      '2 ◐ m1:9000/export2 healing 25%',
      '3 ✖ m2:9000/export1 offline',
      '✖ m2:9000 0/2 offline',
    ])
      expect(text.join('\n')).toContain(row);
    expect(lines.map((line) => paintLine(line, { hasColour: true, hasUnicode: true })).join('')).toContain(
      '\u001b[31m✖ \u001b[39m',
    );
    expect(lines.map((line) => paintLine(line, { hasColour: false, hasUnicode: true })).join('')).not.toMatch(
      /\u001b\[3\dm/,
    );
  });

  it('shows what uses the most disk space in percent, with the age of the count and the number of drives counted', () => {
    const count = {
      fileSystems: [{ id: '', atMs: 0, bytes: 100, inodes: 9 }],
      uncounted: [{ drive: '/d2', reason: 'offline' }],
      buckets: [],
      rest: { leftovers: { bytes: 70, inodes: 1 } },
    };
    const capacity = { usedBytes: 100, freeBytes: 100, history: [], atMs: NOW_MS, bytesPerSecond: 0 };
    expect(textOf({ columns: 133, rows: 41, value: { capacity, space: spaceReport([count], 0, 5000) } })).toContain(
      '5s ago, 1/2 drives: leftovers 70%, remainder 30%',
    );
  });

  it('shows the heal progress of a drive and the remaining time', () => {
    expect(textOf({ columns: 140, drives: { 1: healing } })).toMatch(/◐ m1:9000\/export2 ██░░░░░░ 25% 3m 0s left/);
  });

  it('draws the drives as a compact map if there is no space for one line per drive', () => {
    const state = dashboard();
    const [set] = state.value.cluster?.sets ?? [];
    const drives = Array.from({ length: 16 }, (_, slot) => ({
      ...set!.drives[0]!,
      slot,
      endpoint: `http://m${slot}:9000/d`,
      ...(slot === 5 && { state: 'offline' as const, usedBytes: undefined }),
    }));
    const many = {
      ...state,
      value: {
        ...state.value,
        cluster: {
          ...state.value.cluster!,
          sets: [
            { ...set!, size: 16, drives },
            { ...set!, set: 1, size: 16, drives },
          ],
        },
      },
    };
    const text = linesOf(many).map(plainText).join('\n');
    expect(text).toContain('>1 ●●●●●✖●●●●●●●●●●');
    expect(text).toContain(' 2 ●●●●●✖●●●●●●●●●●');
    expect(
      linesOf({ ...many, columns: 200, rows: 60 })
        .map(plainText)
        .join('\n'),
    ).toContain('16 ●             ██░░░░░░░  25%');
  });

  it('shows traffic as curves, with gaps where there were no requests', () => {
    const text = textOf({ value: { jobs: [] } });
    expect(text).toMatch(/Traffic \(3 in flight\)/);
    expect(text).toMatch(/requests +40\/s +▃+▅+█/);
    expect(text).toMatch(/bytes in +40 KiB\/s +▃+▅+█/);
    expect(text).toMatch(/p99 +- /);
  });

  it('shows the capacity, the clients and the remaining time of a job at 80x24', () => {
    const sample = { atMs: NOW_MS, usedBytes: 1024 ** 3, freeBytes: 3 * 1024 ** 3 };
    const none = { objects: 0, bytes: 0 };
    const text = textOf({
      drives: { 1: healing },
      value: {
        capacity: { ...sample, history: [sample] },
        clients: [
          { user: 'ada', address: '10.0.0.7', requestsPerSecond: 12, bytesPerSecond: 2048, operation: 's3.GetObject' },
        ],
        jobs: [
          {
            id: 'a',
            kind: 'decommission',
            description: '',
            state: 'running',
            percent: 40,
            etaSeconds: 12_000,
            done: none,
            failed: none,
            total: none,
            rate: none,
            canCancel: true,
            canResume: false,
          },
        ],
      },
    });
    for (const part of [
      '25% of 4.0 GiB',
      'This server has no forecast.',
      /ada 10.0.0.7 +12\/s +2.0 KiB/,
      '3h 20m left',
      '3m 0s left',
    ])
      expect(text).toMatch(part);
  });

  it('never displays an unknown figure as 0', () => {
    const unknown = {
      cluster: undefined,
      traffic: undefined,
      trafficHistory: [undefined],
      healing: undefined,
      scanner: undefined,
      countedMs: undefined,
      traceFailure: 'Access Denied.',
    };
    for (const buckets of [[], [{ name: 'new', bytes: undefined, objects: undefined }]])
      expect(textOf({ value: { ...unknown, buckets } })).not.toMatch(/(?<![\d:])0(?![\d:])|None/);
  });

  it('lists buckets by size and when they were counted', () => {
    expect(textOf()).toMatch(/Buckets \(2\), scanned 1 minute ago/);
    expect(textOf()).toMatch(/ photos +2\.9 MiB +5 obj +████████/);
  });

  it('lists errors and slow requests, each request once', () => {
    const slow = request({ path: '/photos/big', status: 200, durationMs: 2500, atMs: NOW_MS - 1000 });
    const text = textOf({
      columns: 120,
      value: {
        errors: [request({ status: 503, durationMs: 900 }), request()],
        slow: [request({ status: 503, durationMs: 900 }), slow],
      },
    });
    expect(text).toContain('Errors and slow requests (3)');
    expect(text).toMatch(/503 +900ms GetObject \/photos\/cat\.jpg/);
    expect(text).toMatch(/200 +2\.50s GetObject \/photos\/big/);
  });

  it('lists background jobs with their progress', () => {
    const amount = (objects: number) => ({ objects, bytes: 0 });
    const counts = { done: amount(40), failed: amount(2), total: amount(100), rate: amount(5) };
    const job = { id: 'a', kind: 'rebalance', description: '', state: 'running', percent: 40, etaSeconds: 12 } as const;
    const jobs = [{ ...job, ...counts, canCancel: true, canResume: false }];
    expect(textOf({ columns: 140, value: { jobs } })).toContain(
      'rebalance running 40%, 12s left, 2 failed, 40 versions, 5/s',
    );
  });

  it("shows the scanner's activity and its heals", () => {
    expect(textOf({ columns: 120 })).toContain('Scanner: cycle 5, 300 scanned, 20 checked, in photos');
    expect(textOf({ value: { scanner: { isRunning: false, cycle: 4, finishedMs: NOW_MS - 5000 } } })).toContain(
      'Scanner: idle, 4 cycles done, 5 secon',
    );
    expect(textOf({ value: { scanner: undefined } })).toContain('Scanner: status not reported');
    expect(textOf()).toContain('Background: 12 versions, 3.0 MiB');
  });

  it('shows the largest replication lag in the header', () => {
    const state = dashboard({ columns: 120 });
    const lag = { endpoint: 'http://m2:9000', buckets: 1, online: false, count: 3, bytes: 90, oldestAgeSeconds: 12 };
    const cluster = { ...state.value.cluster!, replication: [{ ...lag, count: 0, oldestAgeSeconds: 0 }, lag] };
    const [, second] = linesOf({ ...state, value: { ...state.value, cluster } }).map(plainText);
    expect(second).toContain('replication lag 12 seconds');
  });

  it('reports a lost connection, its reason, and the age of the displayed data', () => {
    const lost = {
      ...dashboard({
        value: { failure: 'Get "http://m1:9000/minio/admin/v3/info?metrics=false": connection refused' },
      }),
      nowMs: NOW_MS + 12_000,
    };
    const [first, second] = linesOf(lost).map(plainText);
    expect(first).toContain('UNKNOWN SERVER LOST 12 seconds ago');
    expect(second).toMatch(/^http:\/\/m1:9000: connection refused\. Retrying; data is from \d\d:\d\d:\d\d\./);
  });

  it('shows the details of the selection below the panels', () => {
    const state = reduce(
      reduce(dashboard({ drives: { 0: { mts: { remark: 'the folder is read-only' } } } }), { kind: 'key', key: 'down' })
        .state,
      { kind: 'key', key: 'x' },
    ).state;
    expect(plainText(linesOf(state)[22] ?? [])).toMatch(
      /^http:\/\/m1:9000\/export1: online; the folder is read-only; 250 B of 1000 B; /,
    );
  });

  it('shows the required size in a terminal that is too small', () => {
    expect(plainText(linesOf(dashboard({ columns: 59, rows: 30 }))[0] ?? [])).toMatch(
      /^59x30 is too small: 60x18 is required/,
    );
  });
});
