// @module-tag long
/** The stage, the problems and the warnings of a resize in each state of the pools, and what a start then does. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';

import type { JobStatus } from '../../../../src/engine/jobs/index.js';
import type { PlannedSet } from '../../../../src/engine/store/index.js';
import { noContents } from '../../../../src/engine/store/pools/move-plan.js';
import {
  estimateByUsage,
  shortages,
  summarizeLayout,
  type SourceSet,
} from '../../../../src/engine/store/pools/resize-fit.js';
import type { ResizeRequest } from '../../../../src/engine/store/pools/types.js';
import { content } from '../../../support/drives/test-set.js';
import { BUCKET, GIB, put, TwoPools } from './two-pools.js';

const [RUNNING, FAILED, COMPLETE] = [{ startedNs: 5n }, { isFailed: true }, { isComplete: true }];
const REQUEST: ResizeRequest = { target: 'added', nodeOf: (endpoint) => endpoint, allowsLowerTolerance: false };
const containing = (...texts: string[]): unknown[] => texts.map((text) => expect.stringContaining(text) as unknown);

/** Two layouts of four drives. The original one has an object. */
async function begin() {
  const pools = new TwoPools([1, 1]);
  Object.assign(pools.deployment.pools[1]!, { isAdded: true });
  await pools.store.makeBucket(BUCKET, {});
  await put(pools.store, 'key', content(100_000));
  await pools.store.idle();
  const moves = await pools.moves();
  return Object.assign(pools, {
    plan: (request: Partial<ResizeRequest> = {}) => moves.planResize({ ...REQUEST, ...request }),
    start: (request: Partial<ResizeRequest> = {}) => moves.startResize({ ...REQUEST, ...request }, 'root'),
    pretendJob(kind: string, state: string): void {
      vi.spyOn(pools.store.jobs, 'list').mockResolvedValue([{ id: 'job', kind, state } as JobStatus]);
    },
  });
}

describe('a resize plan', () => {
  it('reports how many objects, versions, open uploads and bytes the resize would move', async () => {
    await using pools = await begin();
    await pools.store.createUpload(BUCKET, 'open', { metaUser: new Map() });
    const { move, ...plan } = await pools.plan();
    expect(plan).toMatchObject({
      stage: 'ready',
      problems: [],
      warnings: [],
      after: { drives: 4, capacityBytes: 200 * GIB },
    });
    expect(move).toMatchObject({ fits: true, counted: { objects: 2, versions: 2, uploads: 1 } });
    expect(Math.floor(move!.bytes / 10_000)).toBe(10);
  });

  it.each<[object | undefined, string | undefined, string, boolean, string[]?]>([
    [undefined, 'completed', 'ready', false],
    [undefined, 'running', 'ready', false, ['opposite direction']],
    [RUNNING, undefined, 'moving', false],
    [RUNNING, 'running', 'moving', true],
    [COMPLETE, 'running', 'moving', true],
    [COMPLETE, 'completed', 'moved', false],
    [FAILED, 'failed', 'failed', true],
    [FAILED, 'canceled', 'failed', false],
  ])(
    'derives its stage (ready, moving, moved or failed) from the decommission record and the job: record %o, job %s',
    async (record, state, stage, hasJob, warnings = []) => {
      await using pools = await begin();
      await pools.record(record, undefined);
      if (state !== undefined) pools.pretendJob('decommission', state);
      const plan = await pools.plan();
      expect(plan).toMatchObject({ stage, problems: [], warnings: containing(...warnings) });
      expect([plan.jobId, 'move' in plan]).toEqual([
        hasJob ? 'job' : undefined,
        stage === 'ready' || stage === 'failed',
      ]);
    },
  );

  it.each([
    [RUNNING, ['is offline', 'is full']],
    [COMPLETE, ['is full']],
  ])(
    'warns of a full new drive, and of an offline old drive only until the move is complete: record %o',
    async (record, warnings) => {
      await using pools = await begin();
      await pools.record(record, undefined);
      pools.faulty[0]![0]!.pretend('offline');
      const full = pools.faulty[1]![0]!;
      vi.spyOn(full, 'info').mockResolvedValue({ ...(await full.info()), usedBytes: 1000 * GIB, freeBytes: 5 * GIB });
      expect((await pools.plan()).warnings).toEqual(containing(...warnings));
    },
  );

  it.each([
    [undefined, false, 'problems'],
    [undefined, true, 'warnings'],
    [FAILED, false, 'warnings'],
  ])(
    'treats an offline new drive as a blocking problem, unless lower tolerance is accepted or the move has begun: record %o, accepted: %s',
    async (record, allowsLowerTolerance, list) => {
      await using pools = await begin();
      await pools.record(record, undefined);
      pools.faulty[1]![0]!.pretend('offline');
      const plan = await pools.plan({ allowsLowerTolerance });
      expect(plan).toMatchObject({ problems: [], warnings: [], [list]: containing(`${pools.paths(1)[0]} is offline`) });
      expect(['fits' in plan.move!, 'capacityBytes' in plan.after]).toEqual([false, false]);
    },
  );

  it.each([
    [false, false, 'problems'],
    [false, true, 'problems'],
    [true, false, 'problems'],
    [true, true, 'warnings'],
  ])(
    'treats a lack of space as a blocking problem, unless the move has begun and the size is only estimated: begun: %s, estimated: %s',
    async (isMidway, isEstimate, list) => {
      await using pools = await begin();
      if (isMidway) await pools.record(FAILED, undefined);
      pools.space[1]!.freeBytes = 1000;
      const plan = await pools.plan({ signal: isEstimate ? AbortSignal.abort() : undefined });
      expect(plan).toMatchObject({ problems: [], warnings: [], [list]: containing('and 3 other disks up to as much') });
      expect([plan.move?.fits, plan.move?.counted === undefined, plan.move!.bytes === 100 * GIB]).toEqual([
        false,
        isEstimate,
        isEstimate,
      ]);
    },
  );

  it('for drives that the server does not use yet starts no job, and reports too little space only for drives that were measured', async () => {
    await using pools = await begin();
    const setOf = (...disks: (number | undefined)[]): PlannedSet[] => {
      const drives = disks.map((freeBytes, deviceId) => ({
        endpoint: `new${deviceId}`,
        disk: freeBytes === undefined ? undefined : { deviceId, usedBytes: 0, freeBytes },
      }));
      return [{ pool: 2, parity: 2, drives }];
    };
    const plan = await pools.start({ target: setOf(GIB, GIB, GIB, undefined) });
    expect(plan).toMatchObject({ stage: 'planned', problems: [], warnings: [] });
    expect([plan.move?.fits, await pools.store.jobs.list()]).toEqual([undefined, []]);
    expect(await pools.plan({ target: setOf(1, GIB, GIB, undefined) })).toMatchObject({
      move: { fits: false },
      problems: [expect.stringMatching(/^The disk of new0 needs [^,]* more free space; /)],
    });
    pools.pretendJob('decommission', 'running');
    expect(await pools.plan({ target: setOf(GIB, GIB, GIB, GIB) })).toMatchObject({
      problems: containing('Job job is running'),
      warnings: [],
    });
  });

  it.each([
    ['running', ['Job job is running']],
    ['completed', []],
  ])('reports another job as a blocking problem only while it runs: %s', async (state, problems) => {
    await using pools = await begin();
    pools.pretendJob('heal', state);
    expect(await pools.plan()).toMatchObject({ stage: 'ready', problems: containing(...problems), warnings: [] });
  });
});

describe('starting a resize', () => {
  it('changes nothing once the client has disconnected', async () => {
    await using pools = await begin();
    pools.space[0]!.freeBytes = 99 * GIB;
    await expect(pools.start({ signal: AbortSignal.abort(new Error('gone')) })).rejects.toThrow('gone');
    expect([await pools.store.jobs.list(), (await pools.plan()).stage]).toEqual([[], 'ready']);
  });

  it('writes the resize marker to the old and new drives while objects move, and does not revive a deleted bucket whose directory is on the new drives', async () => {
    await using pools = await begin();
    const isMarked = (pool: number): boolean[] =>
      pools.paths(pool).map((path) => existsSync(join(path, '.minio.sys/mts/resizing')));
    for (const path of pools.paths(1)) mkdirSync(join(path, 'deleted'));
    for (const drive of pools.faulty[1]!) drive.misbehave('verifyPart', { hang: true });
    await put(pools.store, 'large', content(1_200_000));
    expect(await pools.start()).toMatchObject({ stage: 'moving', jobId: expect.any(String) as string });
    expect([...isMarked(0), ...isMarked(1)]).not.toContain(false);
    expect(await pools.start()).toMatchObject({ stage: 'moving' });
    for (const drive of pools.faulty[1]!) drive.behave();
    await pools.ended();
    expect([(await pools.plan()).stage, await pools.store.jobs.list()]).toMatchObject([
      'moved',
      [{ state: 'completed' }],
    ]);
    expect(isMarked(1)).not.toContain(true);
    expect(await pools.store.listBuckets()).toMatchObject([{ name: BUCKET }]);
  });

  it.each([RUNNING, FAILED])(
    'towards the original drives moves the objects back if the earlier move is running or has failed: %o',
    async (record) => {
      await using pools = await begin();
      await pools.record(record, undefined);
      await put(pools.store, 'moved', content(10));
      expect(pools.has(1, 'moved')).toBe(true);
      await pools.start({ target: 'original' });
      expect(await pools.ended()).toMatchObject({ state: 'completed' });
      expect([pools.has(0, 'key'), pools.has(0, 'moved'), pools.contents(1)]).toEqual([true, true, []]);
    },
  );
});

describe('the check whether the data fits the new drives', () => {
  const nodeOf = (): string => 'node';
  /** Each drive is `DISK:USED:FREE`. */
  const setOf = (drives: string, parity: number, pool = 1): PlannedSet => ({
    pool,
    parity,
    drives: drives.split(' ').map((endpoint) => {
      const [deviceId = 0, usedBytes, freeBytes = 0] = endpoint.split(':').map(Number);
      return { endpoint, disk: usedBytes === undefined ? undefined : { deviceId, usedBytes, freeBytes } };
    }),
  });
  const holding = (set: PlannedSet, contents: Partial<SourceSet['contents']>): SourceSet => ({
    ...set,
    contents: { ...noContents(), ...contents },
  });
  const DATA = { bytes: 1000, shardBytes: 1000 };
  const source = holding(setOf('1:1000:0', 0, 0), DATA);

  it.each<[string, SourceSet[], PlannedSet[], number[]]>([
    [
      'each disk keeps one percent free, and the worst comes first',
      [source],
      [setOf('2:0:500 3:0:400 4:0:900', 1)],
      [104, 5],
    ],
    ['exactly enough space is enough', [holding(source, { bytes: 990, shardBytes: 1000 })], [setOf('2:0:1000', 0)], []],
    ['pools fill in proportion to their space', [source], [setOf('2:0:100', 0), setOf('3:0:300', 0, 2)], [453, 151]],
    ['the sets of a pool fill evenly', [source], [setOf('2:0:100', 0), setOf('3:0:1000', 0)], [401]],
    [
      'a key takes two blocks',
      [holding(setOf('1:90000:0', 0, 0), { objects: 1, uploads: 1 })],
      [setOf('2:0:100', 0)],
      [16_285],
    ],
    [
      'a key takes no more than it does now',
      [holding(setOf('1:1200:0 5:0:0', 1, 0), { ...DATA, objects: 2 })],
      [setOf('2:0:100', 0)],
      [1101],
    ],
    [
      'compression of the source frees nothing',
      [holding(setOf('1:10:0', 0, 0), { ...DATA, objects: 2 })],
      [setOf('2:0:100', 0)],
      [901],
    ],
    [
      'a shared disk needs space for the largest version twice',
      [holding(setOf('1:1000:100', 0, 0), { ...DATA, largestBytes: 500 })],
      [setOf('1:1000:100', 0)],
      [411],
    ],
    [
      'the largest version goes to one set',
      [holding(source, { ...DATA, largestBytes: 1000 })],
      [setOf('2:0:600', 0), setOf('3:0:600', 0)],
      [406, 406],
    ],
    ['an unmeasured drive lacks nothing', [source], [setOf('2', 0)], []],
  ])('computes the bytes that each disk lacks: %s', (_, sources, targets, missing) => {
    expect(shortages(sources, targets, nodeOf).map(({ missingBytes }) => missingBytes)).toEqual(missing);
  });

  it('counts the free space that the datasets of one ZFS pool share once, but the used space of each dataset separately', () => {
    const apart = setOf('2:100:600 3:100:600', 0);
    const drives = apart.drives.map(({ endpoint, disk }) => ({ endpoint, disk: { ...disk!, diskId: 'zfs:tank' } }));
    const shared = { ...apart, drives };
    expect([apart, shared].map((set) => shortages([source], [set], nodeOf).length)).toEqual([0, 1]);
    expect([apart, shared].map((set) => summarizeLayout([set], nodeOf).capacityBytes)).toEqual([1400, 800]);
    expect(summarizeLayout([{ ...shared, parity: 1 }], nodeOf).tolerance.drives.reads).toBe(0);
    expect(estimateByUsage([holding(shared, {})], [shared], nodeOf)[0]!.contents.bytes).toBe(200);
  });

  it('estimates the data on each drive from the least used measured disk, and splits the usage of a disk equally if both layouts use it', () => {
    const sets = [holding(setOf('1:600:0 2:800:0 3', 1, 0), { objects: 5 }), holding(setOf('4', 0, 0), {})];
    expect(estimateByUsage(sets, [...sets, setOf('1:600:0', 0)], nodeOf).map(({ contents }) => contents)).toEqual([
      { ...noContents(), shardBytes: 300, bytes: 600 },
      noContents(),
    ]);
  });

  it('limits the capacity by the smallest drive of a pool, and the tolerance by the nodes that vote on locks', () => {
    const sets = [
      setOf('1:0:100 2:0:300', 1, 0),
      setOf('3:0:200 4:0:200', 1, 0),
      setOf('5:0:50 6:0:50 7:0:50 8:0:50', 2),
    ];
    expect(summarizeLayout(sets, (endpoint) => endpoint)).toEqual({
      nodes: 8,
      drives: 8,
      pools: [
        { sets: 2, dataShards: 1, parityShards: 1 },
        { sets: 1, dataShards: 2, parityShards: 2 },
      ],
      capacityBytes: 300,
      tolerance: { drives: { reads: 1, writes: 0 }, nodes: { reads: 1, writes: 0 } },
    });
    expect(summarizeLayout([setOf('1 2 3 4 5 6', 1)], (endpoint) => endpoint).tolerance.nodes).toEqual({
      reads: 1,
      writes: 1,
    });
  });
});
