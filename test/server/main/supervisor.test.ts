import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Demand, type LoadSample } from '../../../src/server/main/workers/demand.js';
import { LoadMeter } from '../../../src/server/main/workers/load-meter.js';
import { HEARTBEAT_MS, Supervisor, type SupervisedLink } from '../../../src/server/main/workers/supervisor.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

class FakeLink implements SupervisedLink {
  readonly status = { isConnected: true, connections: 0, utilization: 0 };
  readonly loaded = Promise.resolve();
  readonly lastOffer = 0;
  isSuspended = false;
  how: string | undefined;
  #end: (how: string) => void = () => undefined;
  readonly ended = new Promise<string>((resolve) => (this.#end = resolve));

  readonly call = ((name: string) => {
    if (name === 'close') this.kill('exit code 0');
    return this.isSuspended ? new Promise(() => undefined) : Promise.resolve({ ...this.status });
  }) as SupervisedLink['call'];

  kill(how: string): void {
    this.#end((this.how ??= how));
  }
}

async function supervise() {
  const node = { forked: [] as FakeLink[], available: [] as readonly FakeLink[], logged: [] as string[], isSame: true };
  const line = (message: string): void => void node.logged.push(message);
  const supervisor = new Supervisor<FakeLink>({
    count: 2,
    fork: () => node.forked[node.forked.push(new FakeLink()) - 1]!,
    prepare: () => Promise.resolve(),
    isSameRelease: () => node.isSame,
    onAvailable: (links) => (node.available = links),
    onRetiring: () => Promise.resolve(),
    log: { info: line, warn: line, error: line },
  });
  const beat = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done++) {
      supervisor.heartbeat();
      await vi.advanceTimersByTimeAsync(HEARTBEAT_MS);
    }
  };
  await supervisor.start();
  return { supervisor, node, beat, first: node.forked[0]!, second: node.forked[1]! };
}

it.each<[string, (link: FakeLink) => unknown]>([
  ['does not respond', (link) => (link.isSuspended = true)],
  ['cannot reach its main process', (link) => (link.status.isConnected = false)],
])('the worker supervisor stops using a worker that %s, and then replaces it', async (_, fail) => {
  const { node, beat, first, second } = await supervise();
  fail(first);
  await beat(3);
  expect([node.available, first.how]).toEqual([[second], undefined]);
  await beat(11);
  expect(first.how).toMatch(/had not served/);
  expect(node.available).toEqual([second, node.forked[2]]);
});

it('retires a worker only when its connections have closed, and reuses it if the load returns first', async () => {
  const { supervisor, node, beat, first, second } = await supervise();
  first.status.connections = 1;
  supervisor.retire();
  await beat(100);
  expect([node.available, first.how, second.how]).toEqual([[], undefined, 'exit code 0']);
  await supervisor.start();
  expect([node.available, node.logged]).toEqual([[first, node.forked[2]], []]);
});

it('the worker supervisor starts no worker from the files of another release', async () => {
  const { node, beat, first, second } = await supervise();
  node.isSame = false;
  first.kill('SIGKILL');
  await beat(100);
  expect([node.forked.length, node.available]).toEqual([2, [second]]);
  expect(node.logged.filter((message) => message.includes('installed files'))).toHaveLength(1);
});

it('the worker supervisor starts request workers under a sustained load that they can share, and retires them after the load has been low for a while', () => {
  const demand = new Demand();
  const after = (seconds: number, sample: Partial<LoadSample>): boolean | undefined =>
    Array.from({ length: seconds }, () =>
      demand.sample({ utilization: 0, isDivisible: true, workers: [], ...sample }),
    ).at(-1);
  expect(after(60, { utilization: 1, isDivisible: false })).toBe(false);
  expect(after(1, { utilization: 1 })).toBe(false);
  expect(after(1, { utilization: 1 })).toBe(true);
  expect(after(60, { workers: [0.15, 0.15] })).toBe(true);
  const idle = { workers: Array<number>(32).fill(0.01) };
  expect(after(19, idle)).toBe(true);
  expect(after(1, idle)).toBe(false);
});

it('the worker supervisor counts neither waiting for a core nor the work of other threads as load', () => {
  let times = { elapsedMs: 0, activeMs: 0, cpuMs: 0 };
  const meter = new LoadMeter(() => times);
  expect(meter.sample()).toBe(0);
  times = { elapsedMs: 1000, activeMs: 800, cpuMs: 10 };
  expect(meter.sample()).toBe(0.01);
  times = { elapsedMs: 2000, activeMs: 1300, cpuMs: 3010 };
  expect(meter.sample()).toBe(0.5);
});
