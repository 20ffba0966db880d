// @module-tag long
/**
 * Concurrent uploads and downloads of many blocks, with pausing clients, scarce memory and one unreliable drive. Two of
 * the four drives are on another node. The oracle is the data that was sent, and the frames on the disks.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { LocalDrive, RemoteDrive, serveDrives, type Drive } from '../../../src/engine/drive/index.js';
import { highwayHash256 } from '../../../src/shared/hash/index.js';
import type { StoreContext } from '../../../src/engine/store/context.js';
import { openObject } from '../../../src/engine/store/get.js';
import { putObject } from '../../../src/engine/store/write/put.js';
import { scribbleOnFreeMemory, scribbleWhileReading } from '../../support/doubles/scribbler.js';
import { watchSlabs } from '../../support/doubles/slab-watch.js';
import { connectionTo, listeningNode, stateOf } from '../../support/servers/peers.js';
import { batchesOf } from '../../support/batches.js';
import { scaled } from '../../support/soak.js';
import { poolOf } from '../../support/drives/deployment.js';
import { memoryUsage, NO_USAGE, pinAll, withBudget } from '../../support/drives/slabs.js';
import { BUCKET, content, contextOver, finalizeWithMd5, hex, md5, TestSet } from '../../support/drives/test-set.js';

const MIB = 1024 * 1024;
const FRAME_BYTES = 32 + MIB / 2;

/** A client pauses at `percent` of its transfer. The durations lie below and above each of the server's time limits. */
const pauses = fc.array(fc.record({ percent: fc.nat(99), ms: fc.constantFrom(700, 250, 15) }), {
  minLength: 1,
  maxLength: 3,
});
const client = fc.record({
  size: fc.integer({ min: 1, max: 56 }).chain((quarters) => fc.nat(1).map((odd) => (quarters * MIB) / 4 + odd)),
  sendPauses: pauses,
  breaksOff: fc.constantFrom(false, false, false, true),
  reads: fc.array(fc.record({ percent: fc.constantFrom(0, 0, 37), pauses }), { minLength: 1, maxLength: 3 }),
});
type Client = typeof client extends fc.Arbitrary<infer T> ? T : never;

const cases = fc.record({
  clients: fc.array(client, { minLength: 3, maxLength: 8 }),
  budget: fc.constantFrom(16, 16, 40, 1024),
  isPinned: fc.boolean(),
  drive: fc.nat(3),
  /** 2.5 s exceeds the grace period of writes, and 150 ms that of reads. */
  faults: fc.array(
    fc.record({
      call: fc.constantFrom('writePart' as const, 'readData' as const),
      nth: fc.integer({ min: 1, max: 8 }),
      fault: fc.constantFrom({ delayMs: 150 }, { delayMs: 400 }, { delayMs: 2500 }, { fail: 'drive-faulty' as const }),
    }),
    { minLength: 2, maxLength: 8, size: 'max' },
  ),
});

async function pauseBetween(all: Client['sendPauses'], from: number, to: number, size: number): Promise<void> {
  for (const { percent, ms } of all) if ((percent * size) / 100 >= from && (percent * size) / 100 < to) await sleep(ms);
}

async function transfer(context: StoreContext, key: string, bytes: Buffer, plan: Client): Promise<void> {
  const { size, sendPauses, breaksOff, reads } = plan;
  async function* stream(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < size; at += 100_000) {
      await pauseBetween(sendPauses, at, at + 100_000, size);
      if (breaksOff && at > size / 2) throw new Error('broken off');
      yield bytes.subarray(at, at + 100_000);
    }
  }
  const options = { versioning: 'unversioned', metaUser: new Map(), finalize: finalizeWithMd5 } as const;
  const written = putObject(context, BUCKET, key, { size, stream: stream(), digests: ['md5'] }, options);
  if (breaksOff) return expect(written).rejects.toThrow('broken off');
  expect((await written).metaUser.get('etag')).toBe(md5(bytes));
  const read = async ({ percent, pauses }: Client['reads'][number]): Promise<void> => {
    let at = Math.floor((percent * size) / 100);
    const opened = await openObject(context, BUCKET, key, { readsAll: at === 0 });
    for await (const chunk of opened.read({ start: at, length: size - at })) {
      await pauseBetween(pauses, at, at + chunk.length, size);
      expect(bytes.subarray(at, (at += chunk.length)).equals(chunk), `${key} before ${at}`).toBe(true);
    }
    expect(at).toBe(size);
  };
  await Promise.all(reads.map(read));
}

/** True if the drive has the object. Its part file must then be complete and intact. */
function checkShard(drive: string, key: string, size: number, lastBytes: unknown[]): boolean {
  const directory = join(drive, BUCKET, key);
  if (!existsSync(join(directory, 'xl.meta'))) return false;
  for (const dataDir of readdirSync(directory).filter((name) => name !== 'xl.meta')) {
    const file = readFileSync(join(directory, dataDir, 'part.1'));
    expect(file.length).toBe(Math.ceil(size / 2) + 32 * Math.ceil(size / MIB));
    lastBytes.push(file.at(-1));
    for (let at = 0; at < file.length; at += FRAME_BYTES)
      expect(hex(highwayHash256(file.subarray(at + 32, at + FRAME_BYTES)))).toBe(hex(file.subarray(at, at + 32)));
  }
  return true;
}

/** Returns the set as seen from a node on which the first two drives are local and the others are remote. */
async function acrossNodes({ faulty, paths, context }: TestSet): Promise<StoreContext> {
  const node = await listeningNode('owner:9000');
  serveDrives(node.server, {
    find: (path) => faulty[paths.indexOf(path)],
    openUnattached: (path) => new LocalDrive(path),
  });
  const peer = connectionTo(node);
  await stateOf(peer, 'connected');
  const remote = paths.slice(2).map((path) => new RemoteDrive({ peer, endpoint: `http://owner:9000${path}`, path }));
  onTestFinished(async () => {
    await Promise.all(remote.map((drive) => drive.close()));
    await peer.close();
    await node.close();
  });
  const { id } = context.deployment;
  const drives: Drive[] = [...faulty.slice(0, 2), ...remote];
  return contextOver({ id, pools: [poolOf([drives], id)] });
}

const BATCHES = batchesOf(scaled(4, 100), 10);

it.each(BATCHES)(
  'concurrent large transfers end with the right bytes, intact shards and freed memory (seed $seed)',
  async (batch) => {
    await using testSet = await TestSet.begin(4);
    testSet.faulty.forEach(scribbleWhileReading);
    const context = await acrossNodes(testSet);
    using slabs = watchSlabs();
    let count = 0;
    await fc.assert(
      fc.asyncProperty(cases, async ({ clients, budget, isPinned, drive, faults }) => {
        using _scribbler = scribbleOnFreeMemory();
        using _budget = withBudget(budget);
        using _pins = isPinned ? pinAll() : undefined;
        for (const { call, nth, fault } of faults) testSet.faulty[drive]!.misbehave(call, fault, nth);
        const plans = clients.map((plan) => ({ ...plan, key: `key-${++count}`, bytes: content(plan.size, count) }));
        await Promise.all(plans.map((plan) => transfer(context, plan.key, plan.bytes, plan)));
        testSet.faulty[drive]!.behave();
        const { drives } = context.deployment.pools[0]!.sets[0]!;
        await context.driveQueues.idle(drives);
        // A drive that is still late would be a second unreliable one in the next case.
        await expect.poll(() => drives.some((one) => context.driveQueues.isOverdue(one!))).toBe(false);
        for (const { key, size, breaksOff } of plans) {
          const lastBytes: unknown[] = [];
          const holders = testSet.paths.filter((path) => checkShard(path, key, size, lastBytes));
          if (size % 2 === 1 && holders.length === 4)
            expect(lastBytes, 'the padding of the last data shard').toContain(0);
          expect(holders.length).toBeOneOf(breaksOff ? [0] : [3, 4]);
          for (const path of holders) rmSync(join(path, BUCKET, key), { recursive: true });
        }
      }),
      { ...batch, endOnFailure: true, unbiased: true },
    );
    await expect.poll(memoryUsage).toEqual(NO_USAGE);
    await expect.poll(() => slabs.held).toBe(0);
  },
);
