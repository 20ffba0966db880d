/**
 * Only one process of a node at a time may run a query that needs much memory: that process has "the turn". Each queue
 * stands for a process.
 */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { charges } from '../../../src/shared/base/index.js';
import type { Peer, PeerService } from '../../../src/shared/net/index.js';
import { nodeQueryTurn, serveQueryTurns } from '../../../src/server/main/workers/node-queries.js';
import { queryMemoryLimits } from '../../../src/server/main/workers/worker-count.js';
import type { NodeTurn } from '../../../src/server/select/index.js';
import { QueryQueue, type Member } from '../../../src/server/select/query-queue.js';
import { select } from '../../../src/server/select/select.js';
import { requestOf, sourceOf } from '../../support/clients/select-query.js';
import { until } from '../../support/wait.js';

const MIB = 1024 * 1024;
const handlers = new Map<string, (call: object) => unknown>();
let mainTurn: NodeTurn;

beforeEach(() => {
  const handle = (name: string, handler: (call: object) => unknown): void => void handlers.set(name, handler);
  mainTurn = serveQueryTurns({ handle } as unknown as PeerService);
  // Every query counts as large, and two fit into the memory budget that the queues of this test share.
  charges.buffers.max = 64 * MIB;
  charges.ownQueryBytes = 0;
  vi.spyOn(charges.buffers, 'fits').mockReturnValue(true);
});
afterEach(async () => {
  await until(() => charges.memory.used === 0);
  vi.restoreAllMocks();
  charges.buffers.max = charges.ownQueryBytes = Infinity;
});

function worker(): { readonly turn: NodeTurn; readonly connection: AbortController } {
  const connection = new AbortController();
  const caller = { closed: connection.signal };
  const call = (name: string): Promise<unknown> => Promise.resolve(handlers.get(name)!({ caller }));
  return { turn: nodeQueryTurn({ call } as unknown as Peer), connection };
}

function start(turn: NodeTurn, { rows = 1, stallMs = 600_000 } = {}) {
  const queue = new QueryQueue({ stallMs });
  queue.turn = turn;
  const client = new AbortController();
  const source = sourceOf(`a\n${'1234567\n'.repeat(rows)}`, 65_536);
  const results = select(requestOf('SELECT * FROM S3Object'), source, { signal: client.signal, queue, heartbeatMs: 5 });
  return { results, client };
}

async function finish({ results }: ReturnType<typeof start>): Promise<string> {
  let text = '';
  for await (const { records } of results) text += Buffer.from(records).toString();
  return text;
}

/** Resolves once the query has asked for the turn, and has run no further. */
async function expectWaiting({ results }: ReturnType<typeof start>): Promise<void> {
  const chargedBytes = charges.buffers.used;
  expect((await results.next()).value).toMatchObject({ scannedBytes: 0 });
  expect(charges.buffers.used).toBe(chargedBytes);
}

it('a large query waits for the large query of another process, and a canceled query leaves the queue', async () => {
  await mainTurn.take();
  const [cancelled, waiting] = [start(worker().turn), start(worker().turn)];
  await expectWaiting(cancelled);
  await expectWaiting(waiting);
  cancelled.client.abort();
  await expect(finish(cancelled)).rejects.toMatchObject({ code: 'aborted' });
  mainTurn.release();
  expect(await finish(waiting)).toBe('1234567\n');
  await until(() => mainTurn.take());
});

it('a worker that exits lets another process run its large query', async () => {
  const { turn, connection } = worker();
  await turn.take();
  const waiting = start(mainTurn);
  await expectWaiting(waiting);
  connection.abort();
  expect(await finish(waiting)).toBe('1234567\n');
});

it('a large query whose client stops reading fails with RequestTimeout, so that a query of another process can run', async () => {
  const stalled = start(worker().turn, { rows: 500_000, stallMs: 200 });
  while ((await stalled.results.next()).value?.records.length === 0);
  expect(await finish(start(worker().turn))).toBe('1234567\n');
  await expect(finish(stalled)).rejects.toMatchObject({ code: 'RequestTimeout' });
});

it('a waiting large query starts even if a running query has meanwhile begun to wait for more memory', async () => {
  charges.buffers.max = 100 * MIB;
  const queue = new QueryQueue();
  queue.turn = worker().turn;
  const member = () => ({ start: vi.fn<Member['start']>(), granted: vi.fn(), fail: vi.fn() });
  const [small, large] = [member(), member()];
  const leave = (query: typeof small): Promise<void> => queue.leave(query, query.start.mock.calls[0]?.[0], false);
  await mainTurn.take();
  queue.enter(small);
  queue.enter(large);
  queue.grow(small, 200 * MIB);
  mainTurn.release();
  await until(() => large.start.mock.calls.length === 1);
  await leave(large);
  await until(() => small.granted.mock.lastCall?.[0] === 200 * MIB);
  await leave(small);
  expect(await mainTurn.take()).toBe(true);
});

it("a query that fits into its process's own memory share does not wait for other processes", async () => {
  charges.ownQueryBytes = 256 * MIB;
  await mainTurn.take();
  expect(await finish(start(worker().turn))).toBe('1234567\n');
});

it.each([
  [2048, 2],
  [65_536, 16],
])('the query memory limits of all processes add up to %i MiB with %i workers', (mib, count) => {
  const { residentBytesMax, ownQueryBytes } = queryMemoryLimits({ memoryBytes: mib * MIB }, count);
  expect((residentBytesMax + count * (250 * MIB + ownQueryBytes)) / MIB).toBeCloseTo(mib);
});
