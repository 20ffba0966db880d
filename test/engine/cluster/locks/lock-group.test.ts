import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { systemRandom, type StorageError } from '../../../../src/shared/base/index.js';
import type { Held, LockMode } from '../../../../src/engine/cluster/index.js';
import { lockQuorum } from '../../../../src/engine/cluster/locks/lock-group.js';
import { LockNet } from '../../../support/doubles/lock-net.js';
import { scaled } from '../../../support/soak.js';

const THREE = ['a', 'b', 'c'];
let net: LockNet;

beforeEach(() => {
  vi.useFakeTimers();
  net = new LockNet([], systemRandom);
});
afterEach(() => {
  net.close();
  vi.useRealTimers();
});

/** Three nodes that know each other, as after a start. */
async function started(names: readonly string[] = THREE): Promise<LockNet> {
  net = new LockNet(names, systemRandom);
  await vi.advanceTimersByTimeAsync(3000);
  return net;
}

/** The outcome of a lock request, and its duration in virtual time. */
interface LockAttempt {
  lock?: Held;
  error?: StorageError;
  tookMs?: number;
}
function attemptLock(node: string, name = 'bucket/key', mode: LockMode = 'write', timeoutMs = 60_000): LockAttempt {
  const result: LockAttempt = {};
  const startedMs = performance.now();
  net
    .node(node)
    .group.acquire([name], mode, { timeoutMs })
    .then(
      (lock) => Object.assign(result, { lock, tookMs: performance.now() - startedMs }),
      (error: unknown) => Object.assign(result, { error, tookMs: performance.now() - startedMs }),
    );
  return result;
}
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
async function locked(node: string, name?: string, mode?: LockMode): Promise<Held> {
  const wished = attemptLock(node, name, mode);
  await pass(50);
  expect(wished.error).toBeUndefined();
  return wished.lock!;
}

describe('the quorum of nodes', () => {
  it.each([
    [1, 1, 1],
    [2, 1, 2],
    [3, 2, 2],
    [4, 2, 3],
    [5, 3, 3],
    [6, 3, 4],
    [16, 8, 9],
  ])('in a cluster of %i is %i for a read lock and %i for a write lock', (count, read, write) => {
    expect([lockQuorum(count, 'read'), lockQuorum(count, 'write')]).toEqual([read, write]);
  });
});

describe('a distributed lock', () => {
  it('is held by one writer, and passes to the next on release', async () => {
    await started();
    const first = await locked('a');
    const second = attemptLock('b');
    await pass(3000);
    expect(second.lock).toBeUndefined();
    first.release();
    await pass(20);
    expect(second.lock).toBeDefined();
    await second.lock!.check();
    second.lock!.release();
    await pass(20);
    expect(THREE.map((name) => net.node(name).table.size)).toEqual([0, 0, 0]);
  });

  it('is shared by readers, and a writer that waits comes before later readers', async () => {
    await started();
    const readers = [await locked('a', 'k', 'read'), await locked('b', 'k', 'read')];
    const writer = attemptLock('c', 'k');
    await pass(100);
    const late = attemptLock('a', 'k', 'read');
    await pass(500);
    for (const reader of readers) reader.release();
    await pass(600);
    expect(writer.lock).toBeDefined();
    expect(late.lock).toBeUndefined();
    writer.lock!.release();
    await pass(600);
    expect(late.lock).toBeDefined();
  });

  it('is renewed across leases for as long as it is held', async () => {
    await started();
    const first = await locked('a');
    const second = attemptLock('b', 'bucket/key', 'write', 300_000);
    await pass(120_000);
    await first.check();
    expect(first.signal.aborted).toBe(false);
    expect(second.lock).toBeUndefined();
  });

  it('is not renewed after its release', async () => {
    await started();
    (await locked('a')).release();
    const renew = vi.spyOn(net.node('b').table, 'renew');
    await pass(60_000);
    expect(renew).not.toHaveBeenCalled();
  });

  it('times out after the requested wait', async () => {
    await started();
    await locked('a');
    const second = attemptLock('b', 'bucket/key', 'write', 4000);
    await pass(6000);
    expect(second.error?.code).toBe('timed-out');
  });

  it('is granted to many contenders one at a time', async () => {
    await started();
    let holders = 0;
    let served = 0;
    const run = async (node: string): Promise<void> => {
      const lock = await net.node(node).group.acquire(['hot'], 'write', { timeoutMs: 60_000 });
      expect(++holders).toBe(1);
      await new Promise((resolve) => setTimeout(resolve, 5));
      holders--;
      served++;
      lock.release();
    };
    const runs = Promise.all(Array.from({ length: 60 }, (_, i) => run(THREE[i % 3]!)));
    await pass(30_000);
    await runs;
    expect(served).toBe(60);
  });
});

describe('the lock of a node that stops', () => {
  it('is free within ten seconds if the node was killed', async () => {
    await started();
    await locked('a');
    net.node('a').kill();
    const next = attemptLock('b');
    await pass(10_000);
    expect(next.lock).toBeDefined();
    expect(next.tookMs).toBeLessThan(10_000);
  });

  it('is free immediately after a graceful shutdown', async () => {
    await started();
    await locked('a');
    net.node('a').group.close();
    const next = attemptLock('b');
    await pass(100);
    expect(next.lock).toBeDefined();
  });

  it('is free as soon as the killed node restarts', async () => {
    await started();
    await locked('a');
    net.node('a').kill();
    await pass(500);
    net.start('a');
    const next = attemptLock('b');
    await pass(3000);
    expect(next.lock).toBeDefined();
  });
});

describe('a lock whose holder is partitioned', () => {
  it('is abandoned by the holder before another node acquires it', async () => {
    await started();
    const first = await locked('a');
    net.cut('a', 'b');
    net.cut('a', 'c');
    const next = attemptLock('b');
    let lostMs: number | undefined;
    first.signal.addEventListener('abort', () => (lostMs = performance.now()));
    for (let waitedMs = 0; next.lock === undefined && waitedMs < 12_000; waitedMs += 10) {
      if (next.lock === undefined) await pass(10);
    }
    expect(next.lock).toBeDefined();
    expect(lostMs).toBeLessThan(performance.now());
    expect(() => first.check()).toThrow('was lost');
    expect(next.tookMs).toBeLessThan(10_000);
  });

  it('is reported as lost as soon as a paused holder resumes', async () => {
    await started();
    const first = await locked('a');
    net.node('a').jumpMs = 30_000;
    expect(() => first.check()).toThrow('was lost');
  });

  it('stays lost after the partition ends, because another node may have used it', async () => {
    await started();
    const first = await locked('a');
    net.cut('a', 'b');
    net.cut('a', 'c');
    await pass(10_000);
    (await locked('b')).release();
    net.heal();
    await pass(5000);
    expect(() => first.check()).toThrow('was lost');
    first.release();
    await (await locked('a')).check();
  });

  it('is reported as lost after its holder was paused beyond the lease, even if the holder renews it before checking it', async () => {
    await started();
    const first = await locked('a');
    net.node('a').jumpMs = 30_000;
    for (const name of THREE) net.node('a').group.renewAt(name);
    await pass(1000);
    expect(() => first.check()).toThrow('was lost');
    expect(first.signal.aborted).toBe(true);
  });

  it('stays valid through short partitions and a restart of each other node', async () => {
    await started();
    const first = await locked('a');
    for (let round = 0; round < 20; round++) {
      net.cut('a', 'b');
      net.cut('a', 'c');
      await pass(3000);
      net.heal();
      await pass(2100);
      const name = THREE[1 + (round % 2)]!;
      net.node(name).kill();
      await pass(30_000);
      net.start(name);
    }
    await first.check();
    expect(first.signal.aborted).toBe(false);
  });

  it('is refused on the minority side within ten seconds, and immediately once the partition is known', async () => {
    await started();
    net.cut('a', 'b');
    net.cut('a', 'c');
    const first = attemptLock('a');
    await pass(10_000);
    expect(first.error?.code).toBe('write-quorum');
    const second = attemptLock('a', 'another');
    await pass(2500);
    expect(second.error?.code).toBe('write-quorum');
    net.heal();
    expect(await locked('a')).toBeDefined();
  });
});

describe('a node that restarts', () => {
  it('grants no lock until it has learned which locks it granted before the restart, so that those stay held', async () => {
    await started();
    net.cut('a', 'c');
    const first = await locked('a'); // By a and b.
    net.node('b').kill();
    net.start('b');
    const second = attemptLock('c');
    await pass(100);
    expect(second.lock).toBeUndefined();
    await pass(5000);
    await first.check();
    expect(second.lock).toBeUndefined();
    first.release();
    await pass(6000);
    expect(second.lock).toBeDefined();
  });

  it('waits for one lease if a peer does not report its locks', async () => {
    await started();
    net.node('c').kill();
    net.node('b').kill();
    net.start('b');
    const early = attemptLock('a', 'k', 'write', 4000);
    await pass(5000);
    expect(early.error).toBeDefined();
    await pass(5000);
    expect(await locked('a', 'k')).toBeDefined();
  });
});

describe('nodes that start together while one is offline', () => {
  it('grant a lock within ten seconds instead of refusing it, whenever it is requested', async () => {
    for (let afterMs = 0; afterMs < 120; afterMs++) {
      net = new LockNet(THREE, { ...systemRandom, fraction: () => 0.5 });
      net.node('c').kill();
      await pass(afterMs);
      const wished = attemptLock('a');
      await pass(9500 - afterMs);
      expect(wished.error).toBeUndefined();
      expect(wished.lock, `asked for after ${afterMs} ms`).toBeDefined();
      net.close();
    }
  });

  it('refuse a lock with a quorum error within nine seconds if only one of three is online', async () => {
    net = new LockNet(THREE, systemRandom);
    for (const name of ['b', 'c']) net.node(name).kill();
    const wished = attemptLock('a');
    await pass(9000);
    expect(wished.error?.code).toBe('write-quorum');
  });
});

describe('under random faults', () => {
  it('a lock is never held by two writers, or by a writer and a reader, at the same time', async () => {
    const step = fc.oneof(
      {
        weight: 8,
        arbitrary: fc.record({
          kind: fc.constant('wish' as const),
          node: fc.nat(2),
          name: fc.nat(1),
          mode: fc.constantFrom<LockMode>('read', 'write', 'write'),
          holdMs: fc.oneof(fc.integer({ min: 1, max: 15_000 }), fc.constantFrom(10, 35_000)),
        }),
      },
      {
        weight: 2,
        arbitrary: fc.record({ kind: fc.constant('restart' as const), node: fc.nat(2), afterMs: fc.nat(4000) }),
      },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('cut' as const), a: fc.nat(2), b: fc.nat(2) }) },
      {
        weight: 2,
        arbitrary: fc.record({
          kind: fc.constant('isolate' as const),
          node: fc.nat(2),
          ms: fc.constantFrom(5000, 9000, 15_000),
        }),
      },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('heal' as const) }) },
      { weight: 6, arbitrary: fc.record({ kind: fc.constant('pass' as const), ms: fc.nat(3000) }) },
    );
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { minLength: 5, maxLength: 40, size: 'max' }),
        fc.integer({ min: 1, max: 400 }),
        async (steps, latencyMs) => {
          net.close();
          await started();
          let tick = 0;
          net.latencyMs = () => 1 + ((tick += 37) % latencyMs);
          const held = new Map<
            Held,
            { readonly name: string; readonly mode: LockMode; readonly isAlive: () => boolean }
          >();
          const isValid = (lock: Held): boolean => {
            try {
              void lock.check();
              return true;
            } catch {
              return false;
            }
          };
          /** The locks whose name was granted in a conflicting mode before their release. */
          const overtaken = new Set<Held>();
          const look = (): void => {
            expect([...overtaken].filter(isValid), 'valid locks that another holder has used').toEqual([]);
            const valid = [...held]
              .filter(([lock, { isAlive }]) => isAlive() && isValid(lock))
              .map(([, facts]) => facts);
            for (const name of ['0', '1']) {
              const modes = valid.filter((facts) => facts.name === name).map(({ mode }) => mode);
              if (modes.includes('write')) expect(modes, `holders of ${name}`).toEqual(['write']);
            }
          };
          for (const one of steps) {
            switch (one.kind) {
              case 'wish': {
                const node = net.node(THREE[one.node]!);
                const { mode } = one;
                const name = String(one.name);
                void node.group.acquire([name], mode, { timeoutMs: 20_000 }).then(
                  (lock) => {
                    for (const [earlier, facts] of held)
                      if (facts.name === name && [mode, facts.mode].includes('write')) overtaken.add(earlier);
                    held.set(lock, { name, mode, isAlive: () => node.isAlive });
                    look();
                    setTimeout(() => {
                      held.delete(lock);
                      lock.release();
                    }, one.holdMs);
                  },
                  () => undefined,
                );
                break;
              }
              case 'isolate':
                for (const other of THREE) net.cut(THREE[one.node]!, other);
                await pass(one.ms);
                net.heal();
                await pass(3000);
                break;
              case 'restart': {
                const name = THREE[one.node]!;
                net.node(name).kill();
                await pass(one.afterMs);
                net.start(name);
                break;
              }
              case 'cut':
                if (one.a !== one.b) net.cut(THREE[one.a]!, THREE[one.b]!);
                break;
              case 'heal':
                net.heal();
                break;
              case 'pass':
                await pass(one.ms);
            }
            await pass(1);
            look();
          }
          net.heal();
          await pass(60_000);
          const tables = THREE.map((name) => net.node(name).table);
          for (const table of tables) expect(table.grantCounts()).toEqual({ read: 0, write: 0 });
          // An expired grant, whose release was lost, is removed with the next renewal by any node.
          for (const name of THREE) net.node('a').group.renewAt(name);
          await pass(1000);
          expect(tables.map(({ size }) => size)).toEqual([0, 0, 0]);
        },
      ),
      { numRuns: scaled(60, 600) },
    );
  });
});
