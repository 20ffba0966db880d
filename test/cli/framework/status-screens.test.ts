/** The status and the dashboard at every size and in every state, and against a model of random failures. */
import { stripVTControlCharacters } from 'node:util';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lineWidth, paintLine, plainText } from '../../../src/cli/dashboard/line.js';
import { clusterText } from '../../../src/cli/views/admin/cluster-status.js';
import { backgroundHealText } from '../../../src/cli/views/admin/heal-status.js';
import { hasUnicode } from '../../../src/cli/views/admin/marks.js';
import { NO_COLOURS } from '../../../src/cli/views/output/terminal.js';
import { CHINESE_STATUS } from '../../../src/shared/health/status/phrases-chinese.js';
import { clusterState } from '../../../src/shared/health/status/cluster-state.js';
import type { ClusterState } from '../../../src/shared/health/status/cluster-views.js';
import { phrase, phraseText, type PhraseId } from '../../../src/shared/health/status/phrases.js';
import { problemText } from '../../../src/shared/health/status/problem.js';
import { problemsOf } from '../../../src/shared/health/status/problems.js';
import { dashboard, linesOf, NOW_MS } from '../../support/doubles/dashboard-states.js';
import {
  nodeName,
  serverInfoOf,
  slotsOf,
  type Deployment,
  type DriveFault,
} from '../../support/doubles/deployments.js';
import { scaled } from '../../support/soak.js';

const style = { alias: 'prod', width: 80, paint: NO_COLOURS, hasUnicode: true, isComplete: false, nowMs: NOW_MS };
const stateOf = (deployment: Deployment): ClusterState =>
  clusterState({ info: serverInfoOf(deployment), nowMs: NOW_MS });
const screenOf = (cluster: ClusterState, columns = 80, rows = 24) =>
  linesOf(
    dashboard({ columns, rows, value: { cluster: { ...cluster, forecast: STEADY }, jobs: [], capacity: CAPACITY } }),
  );
const flat = (text: string): string => text.replace(/\s+/g, ' ');

const CAPACITY = { atMs: NOW_MS, usedBytes: 10 * 1024 ** 4, freeBytes: 6 * 1024 ** 4, history: [] };
const STEADY = { samples: 30, pools: [{ pool: 0, bytesPerDay: 0 }], buckets: [] };
const SIZES: Readonly<Record<string, Deployment>> = {
  1: { pools: [{ nodes: 1, sets: 1, setSize: 1 }], parity: 0 },
  6: { pools: [{ nodes: 3, sets: 1, setSize: 6 }], parity: 3 },
  64: { pools: [{ nodes: 8, sets: 4, setSize: 16 }], parity: 4 },
  1024: { pools: [{ nodes: 64, sets: 64, setSize: 16 }], parity: 4 },
};

/** A single drive has no other node and nothing to be rebuilt from, but a server's report is shown all the same. */
function incidentsOf(healthy: Deployment): Record<string, Deployment> {
  const { nodes, sets, setSize } = healthy.pools[0]!;
  const chosen = Math.floor(0.6 * sets * setSize);
  const only = (fault: DriveFault) => (drive: number) => (drive === chosen ? fault : undefined);
  return {
    healthy,
    'a failed drive': { ...healthy, fault: only('failed') },
    'a node offline': { ...healthy, offlineNodes: [Math.min(6, nodes - 1)] },
    'a rebuild': { ...healthy, fault: only('rebuilding') },
    'full drives': { ...healthy, fault: () => 'full' },
    'a lost version': { ...healthy, lost: 1 },
    'no quorum': { ...healthy, offlineNodes: Array.from({ length: Math.min(5, Math.ceil(nodes / 2)) }, (_, n) => n) },
    'three problems': { ...healthy, offlineNodes: nodes > 1 ? [1] : [], fault: only('failed'), lost: 120 },
  };
}

describe.each(Object.entries(SIZES))('a deployment of %s drives', (size, healthy) => {
  const states = Object.entries(incidentsOf(healthy)).map(([name, one]) => [name, stateOf(one)] as const);
  const screens = (textOf: (state: ClusterState) => string): string =>
    states.map(([name, state]) => `=== ${name} ===\n${textOf(state)}\n`).join('\n');

  it('has a status output that matches its snapshot in each state', async () => {
    await expect(screens((state) => clusterText(state, style))).toMatchFileSnapshot(`screens/status-${size}.txt`);
  });

  it('has a dashboard that matches its snapshot in each state', async () => {
    const textOf = (state: ClusterState): string =>
      screenOf(state)
        .map((line) => plainText(line).trimEnd())
        .join('\n')
        // The time depends on the zone.
        .replace(/\d\d:\d\d:\d\d/, 'HH:MM:SS');
    await expect(screens(textOf)).toMatchFileSnapshot(`screens/dashboard-${size}.txt`);
  });

  it.each(states)('fits 24 lines of 80 columns, also in ASCII: %s', (_, state) => {
    const lines = clusterText(state, { ...style, hasUnicode: false }).split('\n');
    expect(lines.length).toBeLessThan(24);
    for (const line of lines) expect(line).toMatch(/^[ -~]{0,80}$/);
    for (const [columns, rows] of [
      [60, 18],
      [80, 24],
      [140, 40],
      [250, 70],
    ] as const) {
      const painted = screenOf(state, columns, rows).map((line) =>
        stripVTControlCharacters(paintLine(line, { hasColour: false, hasUnicode: false })),
      );
      expect(painted).toHaveLength(rows);
      for (const line of painted) expect(line).toMatch(new RegExp(`^[ -~]{${columns}}$`));
      expect(painted.slice(0, -1).join('')).not.toContain('?');
    }
  });

  it('lists every drive with --all', () => {
    const state = states[2]![1];
    const text = clusterText(state, { ...style, isComplete: true });
    const endpoints = state.sets.flatMap(({ drives }) => drives.map(({ endpoint }) => `${endpoint} `));
    expect(endpoints.filter((endpoint) => !text.includes(endpoint))).toEqual([]);
  });
});

const FAULTS: readonly DriveFault[] = ['failed', 'faulty', 'rebuilding', 'full', 'read-only'];
const deployments = fc
  .record({
    pools: fc.array(
      fc.record({
        nodes: fc.constantFrom(1, 2, 4, 8),
        sets: fc.integer({ min: 1, max: 12 }),
        setSize: fc.constantFrom(8, 12, 16),
      }),
      { minLength: 1, maxLength: 3 },
    ),
    parity: fc.integer({ min: 1, max: 4 }),
    nodes: fc.array(fc.nat(), { maxLength: 2 }),
    runs: fc.array(fc.tuple(fc.nat(), fc.constantFrom(1, 1, 2, 5, 200), fc.constantFrom(...FAULTS)), { maxLength: 3 }),
    lost: fc.constantFrom(0, 0, 0, 1, 40),
  })
  .map(({ pools, parity, nodes, runs, lost }) => {
    const slots = slotsOf(pools);
    const faults = slots.map(
      (_, drive) =>
        runs.find(([at, length]) => drive >= at % slots.length && drive < (at % slots.length) + length)?.[2],
    );
    const nodeCount = new Set(slots.map(({ node }) => node)).size;
    // The first node responds.
    const offlineNodes = [...new Set(nodes.map((node) => node % nodeCount))].filter((node) => node > 0);
    return { pools, parity, offlineNodes, faults, lost };
  });

/** Counts shards, and shares no code with the health module. */
function modelOf({ pools, parity, offlineNodes = [], fault, lost = 0 }: Deployment) {
  const drives = slotsOf(pools).map((slot, index) => ({
    ...slot,
    fault: offlineNodes.includes(slot.node) ? 'node' : (fault?.(index) ?? 'none'),
  }));
  const sets = pools.flatMap(({ sets: count, setSize }, pool) =>
    Array.from({ length: count }, (_, set) => {
      const own = drives.filter((drive) => drive.pool === pool && drive.set === set);
      const having = (...faults: string[]): number => own.filter((drive) => faults.includes(drive.fault)).length;
      const writeQuorum = Math.max(setSize - parity, setSize / 2 + 1);
      return {
        pool,
        reads: having('none', 'full', 'read-only') - (setSize - parity),
        writes: having('none', 'rebuilding') - writeQuorum,
        deletions: having('none', 'rebuilding', 'full') - writeQuorum,
      };
    }),
  );
  const open = sets.filter(({ pool }) => sets.every((set) => set.pool !== pool || set.writes >= 0));
  const canRead = sets.every(({ reads }) => reads >= 0);
  const canWrite = open.length > 0 && sets.every(({ deletions }) => deletions >= 0);
  // Other files fill a drive if at least half of the other readable drives of its set are not full.
  const isOverfull = (drive: (typeof drives)[number]): boolean => {
    if (drive.fault !== 'full') return false;
    const others = drives.filter((other) => other !== drive && other.pool === drive.pool && other.set === drive.set);
    const roomy = others.filter((other) => other.fault === 'none' || other.fault === 'read-only').length;
    return roomy > 0 && roomy >= others.filter((other) => other.fault === 'full').length;
  };
  const isWell = lost === 0 && drives.every((drive) => drive.fault === 'none');
  return {
    drives: drives.map((drive) => (isOverfull(drive) ? { ...drive, fault: 'overfull' } : drive)),
    level: !canRead || !canWrite ? 'CRITICAL' : isWell ? 'HEALTHY' : 'DEGRADED',
    offline: drives.filter((drive) => ['node', 'failed', 'faulty'].includes(drive.fault)).length,
    tolerance: !canRead
      ? new RegExp(`read quorum until ${sets.reduce((sum, { reads }) => sum + Math.max(0, -reads), 0)} more`)
      : canWrite
        ? new RegExp(
            `Writes tolerate ${Math.min(...open.map(({ writes }) => writes))} more drive failures?, ` +
              `reads ${Math.min(...sets.map(({ reads }) => reads))}\\.`,
          )
        : sets.every(({ deletions }) => deletions >= 0)
          ? /Drives are full/
          : new RegExp(`write quorum until ${sets.reduce((sum, set) => sum + Math.max(0, -set.deletions), 0)} more`),
  };
}

const CAUSES: Readonly<Record<string, RegExp>> = {
  node: /offline.*connection refused/,
  failed: /offline.*directory does not exist/,
  faulty: /faulty/,
  rebuilding: /being rebuilt.*41%, about 2 hours left/,
  full: /(is|are) full.*Delete objects/,
  overfull: /(is|are) full.*more than the other drives/,
  'read-only': /(is|are) read-only/,
};

it('for random failures in random layouts, cluster status and the dashboard show the health, causes and failure tolerance that a reference model computes', () => {
  const property = fc.property(deployments, ({ faults, ...given }) => {
    const deployment = { ...given, fault: (drive: number) => faults[drive] };
    const model = modelOf(deployment);
    const state = stateOf(deployment);
    const text = clusterText(state, style);
    expect(text.split(' ')[0]).toBe(model.level);
    expect(text).toMatch(
      new RegExp(`\\b${model.drives.length - model.offline} drives? online, ${model.offline} drives? offline`),
    );
    expect(flat(text)).toMatch(model.tolerance);

    // Each cause is one problem, which has exactly the drives and nodes with that cause.
    const problems = problemsOf(state, 'prod');
    const endpoints = state.sets.flatMap(({ drives }) => drives.map(({ endpoint }) => endpoint));
    const causes = [...new Set(model.drives.map(({ fault }) => fault))].filter((fault) => fault !== 'none');
    expect(problems).toHaveLength(causes.length + Math.min(1, given.lost));
    for (const cause of causes) {
      const subjects = problems
        .filter((one) => CAUSES[cause]!.test(`${problemText(one).cause} ${problemText(one).advice}`))
        .map((one) => [...one.subjects].sort());
      const drives = endpoints.filter((_, index) => model.drives[index]!.fault === cause);
      expect(subjects).toEqual([[...drives, ...(cause === 'node' ? given.offlineNodes.map(nodeName) : [])].sort()]);
    }
    expect(/versions? (is|are) lost/.test(text)).toBe(given.lost > 0);

    const words = flat(problems.map((one) => `${problemText(one).cause} ${problemText(one).advice}`).join(' '));
    const screen = screenOf(state, 160, 60);
    for (const view of [text, screen.map(plainText).join('\n')])
      expect(flat(view.replace(/^[✖◐▲]/gm, ''))).toContain(words);
    for (const line of screen) expect(lineWidth(line)).toBe(160);
    if (problems.length <= 3) expect(text.split('\n').length, text).toBeLessThanOrEqual(24);
    for (const line of text.split('\n')) expect(line.length, text).toBeLessThanOrEqual(80);
  });
  fc.assert(property, { numRuns: scaled(150, 3000) });
});

describe('admin heal without a bucket', () => {
  const incidents = incidentsOf(SIZES[64]!);
  const textOf = (name: string): string =>
    flat(backgroundHealText(stateOf(incidents[name]!), { itemsHealed: 0, bytesHealed: 0 }, style));

  it.each([
    ['healthy', /^No active healing.* run `mts admin heal -r --scan deep prod`\.$/],
    ['a rebuild', /^Healing now: .*store-07.example.net:9000\/mnt\/disk5 is being rebuilt: 41%, about 2 hours left/],
    ['a node offline', /^Healing waits until this is fixed: ✖ store-07.* with 8 drives.* Start the node/],
    ['a lost version', /^Not healed automatically: .*invoices\/2026\/1001.pdf.*`mts cluster losses prod`/],
  ])('says what is being healed, or what the operator should do next: %s', (name, expected) => {
    expect(textOf(name)).toMatch(expected);
  });
});

it('each translated phrase uses the same placeholders as its English text', () => {
  const valuesOf = (id: PhraseId, texts?: typeof CHINESE_STATUS): string[] => {
    const names = new Set<string>();
    phraseText(phrase(id, new Proxy({}, { get: (_, name) => void names.add(String(name)) })), texts);
    return [...names].sort();
  };
  for (const id of Object.keys(CHINESE_STATUS) as PhraseId[])
    expect(valuesOf(id, CHINESE_STATUS), id).toEqual(valuesOf(id));
});

it.each([
  [{ LANG: 'en_US.UTF-8' }, true],
  [{ LANG: 'en_US.UTF-8', LC_ALL: 'C' }, false],
  [{ LC_CTYPE: 'C.utf8', TERM: 'linux' }, false],
  [{}, false],
])(
  'the status uses Unicode symbols only with a UTF-8 locale and not on the Linux console: %j',
  (environment, expected) => {
    expect(hasUnicode(environment)).toBe(expected);
  },
);
