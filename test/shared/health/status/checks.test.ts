/** The cluster status's thresholds and the safety of its advice, in states that are hard to cause on real servers. */
import { expect, it } from 'vitest';
import { clusterText } from '../../../../src/cli/views/admin/cluster-status.js';
import { NO_COLOURS } from '../../../../src/cli/views/output/terminal.js';
import type { ServerInfo, WireDrive, WireServer } from '../../../../src/shared/client/admin/types.js';
import { clusterState } from '../../../../src/shared/health/status/cluster-state.js';
import { evaluateChecks } from '../../../../src/shared/health/status/problems.js';
import type { RecentHistory } from '../../../../src/shared/history/index.js';
import { NOW_MS } from '../../../support/doubles/admin-responses.js';
import { nodeName, serverInfoOf } from '../../../support/doubles/deployments.js';
import { dailySamples, MINUTE_MS, problemEvent } from '../../../support/doubles/history.js';

const TIB = 1024 ** 4;
const inDays = (days: number): string => new Date(NOW_MS + days * 86_400_000).toISOString();
const style = { alias: 'prod', width: 80, paint: NO_COLOURS, hasUnicode: true, isComplete: false, nowMs: NOW_MS };

/** Four nodes with two drives each. The changes apply to the nodes and drives of the same index. */
function infoOf(nodes: readonly Partial<WireServer>[], drives: readonly Partial<WireDrive>[] = []): ServerInfo {
  const info = serverInfoOf({ pools: [{ nodes: 4, sets: 1, setSize: 8 }], parity: 3 });
  const servers = info.servers!.map((server, index) => ({
    ...server,
    ...nodes[index],
    mts: { ...server.mts, ...nodes[index]?.mts },
    drives: server.drives!.map((drive, disk) => ({ ...drive, ...drives[2 * index + disk] })),
  }));
  return { ...info, servers };
}

const screenOf = (info: ServerInfo, isComplete = false): string =>
  clusterText(clusterState({ info, nowMs: NOW_MS }), { ...style, isComplete });
const textOf = (...changes: Parameters<typeof infoOf>): string => screenOf(infoOf(...changes)).replace(/\s+/g, ' ');

const hardware = { device: '/dev/sdb1', model: 'ST16000NM001G', serial: 'ZL2K0ABC' };
const withErrors = (counts: object, days = -1): Partial<WireDrive> => ({
  mts: {
    hardware,
    record: { since: inDays(-90), corruptShards: 0, ioErrors: 0, timeouts: 0, lastError: inDays(days), ...counts },
  },
});
const dying = withErrors({ corruptShards: 12, ioErrors: 1 });
const nearlyFull = { usedspace: 14.9 * TIB, availspace: 1.1 * TIB };
const expiring = (days: number): Partial<WireServer> => ({ mts: { certificateExpires: inDays(days) } });

it('the status names the disk that has repeated errors, and advises a deep heal before its replacement', () => {
  expect(textOf([], [dying])).toMatch(
    /^WARNING .*disk1 had 12 corrupt shards, 1 I\/O error\..* \/dev\/sdb1 ST16000NM001G S\/N ZL2K0ABC\. Run `mts admin heal -r --scan deep prod`\. Then replace the disk .* keep the old one/,
  );
});

it.each([
  ['a few errors', withErrors({ corruptShards: 2, ioErrors: 2, timeouts: 9 })],
  ['errors that ended a month ago', withErrors({ corruptShards: 12 }, -31)],
])('a drive with %s counts as healthy, and its errors are shown only with --all', (_, drive) => {
  expect(textOf([], [drive])).toMatch(/^HEALTHY/);
  expect(screenOf(infoOf([], [drive]), true)).toMatch(/ZL2K0ABC; \d+ corrupt shards/);
});

it.each([
  ['also has errors', dying],
  ['is offline', { state: 'offline' }],
])(
  'the status advises replacing one disk at a time, and keeping the old disk, if a disk has errors and another drive of its set %s',
  (_, other) => {
    expect(textOf([], [dying, other])).toMatch(/^(?!.*replace the disk).* replace one disk at a time and keep it/);
  },
);

it('the status does not advise replacing a hanging disk whose data is needed', () => {
  const hanging = {
    state: 'faulty',
    mts: { hardware, remark: 'the drive did not respond to readFile within 30000 ms' },
  };
  expect(textOf([], [hanging])).toMatch(
    /not responding\..* ZL2K0ABC.*fsfreeze -u \/mnt\/disk1.*umount -l \/mnt\/disk1/,
  );
  expect(textOf([], [hanging, hanging, hanging, hanging])).toMatch(/^(?!.*replace).*Do not wipe.*fsfreeze/);
});

it('the status advises adding space if all drives of a set are nearly full, and points to unrelated files if only one is', () => {
  const all = Array.from({ length: 8 }, () => nearlyFull);
  expect(textOf([], all)).toMatch(/8 drives are 93% full.* Delete objects or add a pool/);
  expect(textOf([], [nearlyFull])).toMatch(/^(?!.*add a pool).*disk1 is 93% full.* It holds 4.9 TiB more/);
});

it('the status does not count the data of another drive on the same file system as unrelated files', () => {
  const shared = { ...nearlyFull, major: 8, minor: 1 };
  expect(textOf([], [shared, shared])).toContain('Delete objects or add a pool');
});

it('the status quotes a path with shell characters in the command that it suggests', () => {
  expect(textOf([], [{ state: 'root-mount', path: '/mnt/a b;c' }])).toContain("`mount '/mnt/a b;c'`");
});

it.each([
  [22, /^HEALTHY/],
  [20, /^WARNING .* ▲ The TLS certificate of store-02\S+ expires on 2026-05-24/],
  [6, /^WARNING .* ✖ The TLS certificate/],
  [-1, /^DEGRADED .* expired on 2026-05-03/],
])(
  'the status warns of a TLS certificate that expires within three weeks, and is degraded once it has expired: %i days left',
  (days, expected) => {
    expect(textOf([expiring(300), expiring(days)])).toMatch(expected);
  },
);

it('the status names the queried node if its own clock is the wrong one', () => {
  const nodes = [0, -30e9, -30e9, -30e9].map((clockOffset) => ({ mts: { clockOffset } }));
  expect(textOf(nodes)).toContain(`The clock of ${nodeName(0)} is 30 s ahead`);
});

it('the status reports a starting node and its drives as one problem, without calling the drives offline', () => {
  const text = textOf([{}, { state: 'initializing' }], [{}, {}, { state: 'offline' }, { state: 'offline' }]);
  expect(text).toContain(`${nodeName(1)} is starting, with 2 drives.`);
  expect(text).not.toMatch(/is offline|are offline|Start the node|replace/i);
});

it.each([
  ['0.9.0', '0.10.0'],
  ['1.0.0-rc1', '1.0.0'],
])('with nodes of the versions %s and %s, the status advises upgrading the older node', (older, newer) => {
  const nodes = [newer, older, newer, newer].map((version) => ({ version }));
  expect(textOf(nodes)).toContain(`Upgrade ${nodeName(1)} next: install ${newer} there`);
});

it('the status does not advise restarting a node for its upgrade while the cluster needs it', () => {
  const text = textOf([{ version: '0.6.0' }], [{ state: 'offline' }, { state: 'offline' }]);
  expect(text).toMatch(/^(?!.*systemctl).* cannot be stopped safely now/);
});

const withHistory = (info: ServerInfo, history: Partial<RecentHistory>): ServerInfo => ({
  ...info,
  mts: { ...info.mts, history: { problems: [], samples: [], nowMs: NOW_MS, ...history } },
});
const flatScreenOf = (info: ServerInfo): string => screenOf(info).replace(/\s+/g, ' ');
const minutesAgo = (minutes: number): number => NOW_MS - minutes * MINUTE_MS;
const ended = problemEvent({ startMs: minutesAgo(600), endMs: minutesAgo(500) });

/** The drives have 6 of 16 TiB free, which is 375 TiB of the samples' pool. */
const growing = (tibPerDay: number, days = 7): RecentHistory['samples'] =>
  dailySamples(
    days,
    (day) => [day * tibPerDay],
    (day) => ({ logs: day * 2, photos: day }),
  );

it.each([
  [
    13,
    7,
    /^WARNING .* ▲ The storage will be full in about 28 days, at 13 TiB a day.* logs \(\+2.0 TiB a day\), photos .*add a pool/,
  ],
  [12, 7, /^HEALTHY [^▲]* The storage will be full in about 31 days.* Growing most: logs/],
  [1, 7, /^HEALTHY .* will last for over a year/],
  [13, 6, /^HEALTHY (?!.*The storage)/],
])(
  'the status warns if the storage will be full within 30 days, and needs seven daily samples for a forecast: %i TiB a day, %i samples',
  (tibPerDay, days, expected) => {
    expect(flatScreenOf(withHistory(infoOf([]), { samples: growing(tibPerDay, days) }))).toMatch(expected);
  },
);

it('a pool that will soon be full is a warning of the forecast check, which doctor and the metrics use', () => {
  const state = clusterState({ info: withHistory(infoOf([]), { samples: growing(13) }), nowMs: NOW_MS });
  expect(evaluateChecks({ state, alias: 'prod', namesShown: 0, isPerSubject: true })).toMatchObject([
    { check: 'forecast', severity: 'warning', subjects: ['pool 1'], command: 'mts cluster space prod' },
  ]);
});

it("the status takes a problem's start time from its open entry in the history, and counts the problems that ended in the last day", () => {
  const info = infoOf([], [{ state: 'offline' }]);
  const subject = info.servers![0]!.drives![0]!.endpoint;
  const others = [
    { ...ended, subject },
    problemEvent({ startMs: minutesAgo(900) }),
    problemEvent({ startMs: minutesAgo(900), subject, severity: 'warning' }),
  ];
  expect(flatScreenOf(withHistory(info, { problems: others }))).not.toContain('Began');
  const problems = [...others, problemEvent({ startMs: minutesAgo(180), subject })];
  expect(flatScreenOf(withHistory(info, { problems }))).toMatch(
    /disk1 is offline\. Began 3 hours ago\..* 1 problem ended in the last 24 hours: see `mts cluster events prod`\./,
  );
});

it("the status takes the start of a node's outage from the history rather than from the queried node's own timer", () => {
  const info = infoOf([{}, { state: 'offline', mts: { offlineFor: 300e9 } }]);
  const problems = [problemEvent({ check: 'nodes', subject: nodeName(1), startMs: minutesAgo(180) })];
  expect(flatScreenOf(withHistory(info, { problems }))).toMatch(/^(?!.*5 minutes).* is offline.* Began 3 hours ago/);
});

it('the output of cluster status fits into 24 lines with any three problems', () => {
  const faults: readonly Parameters<typeof infoOf>[] = [
    [[{}, {}, {}, expiring(-1)], []],
    [[{}, {}, { version: '0.6.0' }], []],
    [[{ mts: { clockOffset: 0 } }, { mts: { clockOffset: 9e9 } }], []],
    [[], [dying]],
    [[], [{}, nearlyFull]],
    [[], [{}, {}, { state: 'faulty', mts: { hardware, remark: 'it is not responding' } }]],
    [[], [{}, {}, {}, { state: 'root-mount' }]],
    [[], [{}, {}, {}, {}, { mts: { hardware, misplaced: true } }, { mts: { hardware, misplaced: true } }]],
  ];
  const merged = <T extends object>(lists: readonly (readonly T[])[]): T[] =>
    Array.from({ length: 8 }, (_, index) => Object.assign({}, ...lists.map((list) => list[index])) as T);
  const triples = faults.flatMap((a, i) =>
    faults.slice(0, i).flatMap((b, j) => faults.slice(0, j).map((c) => [a, b, c])),
  );
  for (const three of triples) {
    const info = infoOf(merged(three.map(([nodes]) => nodes)), merged(three.map(([, drives = []]) => drives)));
    const lasting = evaluateChecks({ state: clusterState({ info, nowMs: NOW_MS }), alias: '', namesShown: 0 }).map(
      ({ check, severity, subjects: [subject = ''] }) =>
        problemEvent({ check, severity, subject, startMs: minutesAgo(100) }),
    );
    const screen = screenOf(withHistory(info, { problems: [ended, ...lasting], samples: growing(5) }));
    expect(screen.match(/Began/g), screen).toHaveLength(3);
    expect(screen.split('\n').length, screen).toBeLessThan(24);
  }
});
