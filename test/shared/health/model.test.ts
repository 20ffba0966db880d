import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import {
  clusterHealth,
  exhausted,
  decideStop,
  type ClusterFacts,
  type DriveFacts,
  type NodeFacts,
} from '../../../src/shared/health/index.js';

interface Faults {
  /** The faults of each drive, keyed by its endpoint, such as `n0/d1`. */
  readonly drives?: Readonly<Record<string, Partial<DriveFacts>>>;
  readonly nodes?: Readonly<Record<string, Partial<NodeFacts>>>;
}

/** One erasure set; `counts` are the drives of each node. */
function cluster(counts: readonly number[], parity: number, { drives = {}, nodes = {} }: Faults = {}): ClusterFacts {
  const all = counts.flatMap((count, n) =>
    Array.from({ length: count }, (_, d) => ({
      endpoint: `n${n}/d${d}`,
      node: `n${n}`,
      isOnline: nodes[`n${n}`]?.isOnline !== false,
      ...drives[`n${n}/d${d}`],
    })),
  );
  return {
    nodes: counts.map((_, n) => ({ name: `n${n}`, isOnline: true, ...nodes[`n${n}`] })),
    sets: [{ pool: 0, set: 0, parity, drives: all }],
  };
}

const reasons = (facts: ClusterFacts, node: string): string[] =>
  decideStop(facts, node).obstacles.map(({ reason }) => reason);

describe('stopping a node', () => {
  it("is refused while another node's drives are being healed, with their names and the longest remaining time", () => {
    const facts = cluster([2, 2, 2], 3, {
      drives: { 'n2/d0': { isRebuilding: true, remainingMs: 9000 }, 'n2/d1': { missedWrites: 2, remainingMs: 500 } },
    });
    expect(reasons(facts, 'n0')).toEqual(['drive n2/d0 is being rebuilt', 'drive n2/d1 has 2 missed writes to heal']);
    expect(decideStop(facts, 'n0').waitMs).toBe(9000);
    expect(decideStop(facts, 'n2').canStop).toBe(true);
  });

  it.each<[string, ClusterFacts]>([
    ['n1 cannot reach n2', cluster([2, 2, 2], 3, { nodes: { n1: { unreachableNodes: ['n2'] } } })],
    ['n1 cannot reach drive n2/d0', cluster([2, 2, 2], 3, { nodes: { n1: { unusedDrives: ['n2/d0'] } } })],
    [
      'drive n2/d0 is missing an upload that n1 is still receiving',
      cluster([2, 2, 2], 3, { nodes: { n1: { skippedDrives: ['n0/d0', 'n2/d0'] } } }),
    ],
    ['n1 did not report its running uploads', cluster([2, 2, 2], 3, { nodes: { n1: { hasUnknownUploads: true } } })],
    ['n1 did not report its journal', cluster([2, 2, 2], 3, { nodes: { n1: { unreported: 'its journal' } } })],
    ['drive n1/d0 is read-only', cluster([2, 2, 2], 3, { drives: { 'n1/d0': { refusesWrites: 'read-only' } } })],
    ['locks need 2 of the 2 nodes of pool 1, set 1', cluster([1, 3], 2)],
    ['pool 1, set 1 needs 3 of its 4 drives for writes, and only 0 are on other nodes', cluster([4], 2)],
  ])('is refused with the reason if the other nodes could then lose a quorum: %s', (reason, facts) =>
    expect(reasons(facts, 'n0')).toEqual([reason]),
  );

  it("is allowed if running uploads that skip some drives keep a quorum, skip only that node's drives, or run on that node", () => {
    const skipping = (counts: number[], node: string, ...skippedDrives: string[]): ClusterFacts =>
      cluster(counts, 4, { nodes: { [node]: { skippedDrives } } });
    expect(reasons(skipping([2, 2, 2, 2], 'n1', 'n2/d0'), 'n0')).toEqual([]);
    expect(reasons(skipping([4, 4, 4, 4], 'n1', 'n0/d0', 'n0/d1'), 'n0')).toEqual([]);
    expect(reasons(skipping([4, 4, 4, 4], 'n0', 'n2/d0'), 'n0')).toEqual([]);
    expect(decideStop(skipping([4, 4, 4, 4], 'n1', 'n2/d0'), 'n0', 'read').canStop).toBe(true);
  });

  it.each([
    [['n0', 'n2', 'n3', 'n4'], []],
    [['n0', 'n2', 'n4'], ['n1 is running but did not report which drives it can use']],
  ])(
    'is refused if a node that sent no report is still reachable from another node: unreachable from %j',
    (viewers, expected) => {
      const views = viewers.map((name): [string, Partial<NodeFacts>] => [name, { unreachableNodes: ['n1'] }]);
      const nodes = { ...Object.fromEntries(views), n1: { isOnline: false, unreported: 'missed writes' } };
      expect(reasons(cluster([1, 1, 1, 1, 1], 2, { nodes }), 'n0')).toEqual(expected);
    },
  );

  it('is allowed while another node is down, if the cluster keeps its quorums without both', () => {
    expect(reasons(cluster([1, 1, 1, 1, 1], 2, { nodes: { n1: { isOnline: false } } }), 'n0')).toEqual([]);
  });

  it('is allowed exactly if every remaining node still reaches a majority of the nodes and a write quorum of writable drives that have missed no writes', () => {
    const rarely = <T>(...faults: T[]): fc.Arbitrary<T | undefined> =>
      fc.oneof({ weight: 14, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: fc.constantFrom(...faults) });
    const layouts = fc.constantFrom<[number, number, number]>([3, 2, 3], [4, 4, 4], [4, 1, 2], [8, 2, 6], [5, 1, 2]);
    const driveFaults = fc.array(rarely('offline', 'behind', 'read-only'), { minLength: 16, maxLength: 16 });
    const cuts = fc.array(fc.tuple(fc.nat(7), fc.nat(7)), { maxLength: 2 });
    const seen = new Set<boolean>();
    const property = fc.property(layouts, driveFaults, cuts, ([nodeCount, each, parity], faults, broken) => {
      const size = nodeCount * each;
      const nodes = Array.from({ length: nodeCount }, (_, n) => n);
      const reaches = (from: number, to: number): boolean =>
        from === to || !broken.some(([a, b]) => a === from && b === to);
      const expected = nodes.slice(1).every((from) => {
        const peers = nodes.slice(1).filter((to) => reaches(from, to));
        const acks = peers.flatMap((to) => faults.slice(to * each, (to + 1) * each)).filter((f) => f === undefined);
        return 2 * peers.length > nodeCount && acks.length >= size - parity && 2 * acks.length > size;
      });
      const drives = faults.map((fault, slot): [string, Partial<DriveFacts>] => [
        `n${Math.floor(slot / each)}/d${slot % each}`,
        {
          isOnline: fault !== 'offline',
          missedWrites: Number(fault === 'behind'),
          refusesWrites: fault === 'read-only' ? 'read-only' : undefined,
        },
      ]);
      const views = nodes.map((from): [string, Partial<NodeFacts>] => [
        `n${from}`,
        { unreachableNodes: nodes.filter((to) => !reaches(from, to)).map((to) => `n${to}`) },
      ]);
      const facts = cluster(
        nodes.map(() => each),
        parity,
        { drives: Object.fromEntries(drives), nodes: Object.fromEntries(views) },
      );
      expect(decideStop(facts, 'n0').canStop).toBe(expected);
      seen.add(expected);
    });
    fc.assert(property, { numRuns: 1000 });
    expect(seen.size).toBe(2);
  });
});

describe('the health of a cluster', () => {
  const refusing = (refusesWrites: DriveFacts['refusesWrites']): ClusterFacts =>
    cluster([1, 1, 1, 1], 2, { drives: { 'n0/d0': { refusesWrites }, 'n1/d0': { refusesWrites } } });
  const withSecondPool = ({ nodes, sets }: ClusterFacts): ClusterFacts => ({
    nodes,
    sets: [...sets, ...cluster([1, 1, 1, 1], 2).sets.map((set) => ({ ...set, pool: 1 }))],
  });

  it('has no failure tolerance left with a broken link between nodes, but still serves requests', () => {
    const { health, sets } = clusterHealth(cluster([2, 2, 2], 3, { nodes: { n1: { unreachableNodes: ['n2'] } } }));
    expect([health, sets[0]?.readFailuresLeft, sets[0]?.writeFailuresLeft]).toEqual(['degraded', 1, 0]);
  });

  it('allows writes if one of two pools is full, but not if one is read-only', () => {
    expect(clusterHealth(refusing('full'))).toMatchObject({ health: 'no-writes', isOutOfSpace: true });
    expect(clusterHealth(withSecondPool(refusing('full')))).toMatchObject({ health: 'degraded', canWrite: true });
    expect(clusterHealth(withSecondPool(refusing('read-only')))).toMatchObject({ canWrite: false, canRead: true });
    expect(decideStop(withSecondPool(refusing('full')), 'n3').canStop).toBe(true);
  });

  it('counts the last 1% of a large drive as free, unless the server reserves that space', () => {
    const space = { usedBytes: 995e9, freeBytes: 5e9, usedInodes: 0, freeInodes: 0 };
    expect([exhausted(space, false), exhausted(space, true)]).toEqual([undefined, 'space']);
  });
});
