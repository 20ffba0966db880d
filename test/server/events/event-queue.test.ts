/** The folder of a target's undelivered events. */
import { readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';

import { EventQueue, type QueueRecord } from '../../../src/server/events/event-queue.js';
import { ObjectQueues } from '../../../src/server/events/object-queues.js';
import { temporaryFolder } from '../../support/folders.js';

const event = (record: string): QueueRecord => ({ path: 'bucket/key', record });
const open = (folder: string): Promise<EventQueue<QueueRecord>> =>
  EventQueue.open(folder, 100, event, (error) => expect.fail(String(error)));

async function allOf(queue: EventQueue<QueueRecord>): Promise<(string | undefined)[]> {
  const records = [];
  for (let next = queue.take(); next !== undefined; next = queue.take()) records.push((await queue.read(next))?.record);
  return records;
}

it('an event queue keeps all events and their order over restarts, though the clock was set back meanwhile', async () => {
  using folder = temporaryFolder('queue');
  const path = folder.toString();
  const reported = ['put', 'changed', 'deleted', 'put again'];
  for (const [turn, record] of reported.entries())
    expect(await (await open(path)).add(event(record), 1_800_000_000_000 - turn * 1000)).toBe(true);
  expect(await allOf(await open(path))).toEqual(reported);
});

it('an event queue keeps the undelivered events that MinIO left in its directory, ahead of new events', async () => {
  using folder = temporaryFolder('queue');
  const path = folder.toString();
  const left = join(path, 'b3ea4ddf-5be9-4a1a-b52d-6cd1d1d3a5d9.event');
  writeFileSync(left, 'put');
  utimesSync(left, 1_800_000_000, 1_800_000_000);
  await (await open(path)).add(event('deleted'), 1_700_000_000_000);
  expect(readdirSync(path)).toHaveLength(2);
  expect(await allOf(await open(path))).toEqual(['put', 'deleted']);
});

it('an event queue that may defer writing an event writes it to disk only if it is still undelivered after 200 ms', async () => {
  using folder = temporaryFolder('queue');
  const path = folder.toString();
  const queue = await open(path);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  for (const record of ['prompt', 'late']) await queue.add(event(record), 1, true);
  const [prompt, late] = [queue.take()!, queue.take()!];
  vi.advanceTimersByTime(100);
  await queue.remove(prompt);
  expect(late.written).toBeUndefined();
  vi.advanceTimersByTime(100);
  expect([prompt.written, await late.written]).toEqual([undefined, true]);
  expect(await allOf(await open(path))).toEqual(['late']);
});

it('an event queue counts events that are not yet written to disk against its limit, and is still full after a restart', async () => {
  using folder = temporaryFolder('queue');
  const path = folder.toString();
  const queue = await open(path);
  for (let count = 0; count <= 100; count++) expect(await queue.add(event('a'), 1, true)).toBe(count < 100);
  await queue.flush();
  expect(readdirSync(path)).toHaveLength(100);
  expect(await (await open(path)).add(event('a'), 2, true)).toBe(false);
});

it('an event queue creates nothing in the mount point of a drive that is not mounted', async () => {
  using folder = temporaryFolder('queue');
  const onFailure = vi.fn();
  const queue = await EventQueue.open(join(String(folder), '.minio.sys/mts/events/target'), 100, event, onFailure);
  await queue.add(event('a'), 1);
  expect(onFailure).toHaveBeenCalled();
  expect([readdirSync(String(folder)), await allOf(queue)]).toEqual([[], ['a']]);
});

it('an event from the backlog on disk is read once to find its object and to send it', async () => {
  using folder = temporaryFolder('queue');
  await (await open(folder.toString())).add(event('put'), 1_800_000_000_000);
  const parse = vi.fn(event);
  const queue = await EventQueue.open(folder.toString(), 100, parse, (error) => expect.fail(String(error)));
  const next = await new ObjectQueues(queue, () => expect.fail('discarded')).next(false);
  expect(next && (await queue.read(next.events[0]))).toEqual(event('put'));
  expect(parse).toHaveBeenCalledOnce();
});
