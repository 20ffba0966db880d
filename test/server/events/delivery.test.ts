/** Retries and dead letters, in simulated time. */
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import { DeadLetterStore } from '../../../src/server/events/dead-letter-store.js';
import { Delivery } from '../../../src/server/events/delivery.js';
import { EventQueue, type QueueRecord } from '../../../src/server/events/event-queue.js';
import { RejectedError } from '../../../src/server/events/receiver.js';

const MINUTE = 60_000;
const FAILURES = {
  outage: new Error('unavailable'),
  ambiguous: new RejectedError('internal error', { isAmbiguous: true }),
  rejected: new RejectedError('invalid'),
  fatal: new RejectedError('too large', { closesConnection: true }),
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A record is `KEY:NUMBER`. */
const eventOf = (record: string): QueueRecord => ({ path: record.split(':')[0] ?? '', record });
const records = (count: number, prefix: string): string[] => Array.from({ length: count }, (_, n) => `${prefix}${n}:1`);

async function start(failureOf: (record: string) => Error | undefined, limit = 1000) {
  const seen = { delivered: [] as string[], attempts: 0 };
  const send = async ({ record }: QueueRecord): Promise<void> => {
    seen.attempts++;
    await new Promise((resolve) => setTimeout(resolve, 5));
    if (record.startsWith('hangs')) await new Promise(() => undefined);
    const failure = failureOf(record);
    if (failure !== undefined) throw failure;
    seen.delivered.push(record);
  };
  const delivery = new Delivery(
    'a:test',
    await EventQueue.open(undefined, limit, eventOf, () => undefined),
    await DeadLetterStore.open(undefined, 'a:test', limit, silentLog),
    () => Promise.resolve({ send, close: () => Promise.resolve() }),
    { clock: new SystemClock(), log: silentLog },
  );
  const add = async (added: readonly string[], waitMs: number): Promise<void> => {
    for (const record of added) await delivery.publish(eventOf(record));
    await vi.advanceTimersByTimeAsync(waitMs);
  };
  return { delivery, seen, add };
}

it.each(['outage', 'ambiguous'] as const)(
  'event delivery retries less often and loses no event while the target fails for all events (%s)',
  async (kind) => {
    let failure: Error | undefined;
    const { delivery, seen, add } = await start(() => failure);
    await add(['first:1'], 100);
    failure = FAILURES[kind];
    await add(records(200, 'k'), 5 * MINUTE);
    expect(delivery.state).toMatchObject({ fault: failure.message, waiting: 200, deadLetters: 0 });
    expect(seen.attempts).toBeLessThan(2000);
    failure = undefined;
    await add([], MINUTE);
    expect(delivery.state).toMatchObject({ fault: undefined, waiting: 0, sent: 201, deadLetters: 0 });
  },
);

it.each(Object.entries(FAILURES))(
  'events that keep failing do not delay the events of other objects (%s)',
  async (_, failure) => {
    const { seen, add } = await start((record) => (record.startsWith('bad') ? failure : undefined));
    await add([...records(20, 'bad'), 'good:1'], 3 * MINUTE);
    expect(seen.delivered).toEqual(['good:1']);
  },
);

it('after a delivery has failed with an outage error, one event whose delivery hangs does not delay the other events', async () => {
  const { seen, add } = await start((record) => (record === 'bad:1' ? FAILURES.outage : undefined));
  await add(['bad:1'], 100);
  await add(['hangs:1', ...records(20, 'good')], 10_000);
  expect(seen.delivered).toHaveLength(20);
});

it('an event that fails with an ambiguous error becomes a dead letter only after the target has accepted other events', async () => {
  const { delivery, seen, add } = await start((record) => (record === 'a:1' ? FAILURES.ambiguous : undefined));
  await add(['a:1', 'a:2', 'b:1'], MINUTE);
  expect(delivery.state).toMatchObject({ waiting: 2, deadLetters: 0 });
  for (const record of records(10, 'k')) await add([record], 5000);
  expect(delivery.state).toMatchObject({ fault: undefined, waiting: 0, deadLetters: 1 });
  expect(seen.delivered.at(-1)).toBe('a:2');
});

it('event delivery drops the oldest dead letters at the limit, and replays only what fits in the queue', async () => {
  let failure = FAILURES.rejected as Error;
  const { delivery, add } = await start(() => failure, 3);
  for (const record of records(5, 'k')) await add([record], 10_000);
  const { deadLetters } = delivery;
  expect(delivery.state).toMatchObject({ waiting: 0, deadLetters: 3, rejected: 5, refused: 2 });
  expect(await deadLetters.read(deadLetters.ids[0] ?? '')).toMatchObject({ record: 'k2:1', reason: 'invalid' });
  failure = FAILURES.outage;
  await add(['new:1'], 0);
  const replayed = await Promise.all([delivery.replay(deadLetters.ids), delivery.replay(deadLetters.ids)]);
  expect(replayed.flat()).toHaveLength(2);
  expect(delivery.state).toMatchObject({ waiting: 3, deadLetters: 1, refused: 2 });
});

it('event delivery keeps a rejected event in the queue while the dead-letter store cannot be written', async () => {
  const { delivery, add } = await start(() => FAILURES.rejected);
  const write = vi.spyOn(delivery.deadLetters, 'add').mockRejectedValue(new Error('ENOSPC'));
  await add(['a:1'], MINUTE);
  expect(delivery.state).toMatchObject({ waiting: 1, deadLetters: 0 });
  write.mockRestore();
  await add([], MINUTE);
  expect(delivery.state).toMatchObject({ waiting: 0, deadLetters: 1 });
});

it('delivers every acceptable event in order per object, whatever fails in between', async () => {
  const events = fc.array(fc.record({ key: fc.nat(20), isBad: fc.boolean() }), { maxLength: 60, size: 'max' });
  const faults = fc.array(fc.constantFrom(undefined, FAILURES.outage, FAILURES.ambiguous), { maxLength: 10 });
  const property = fc.asyncProperty(events, faults, async (list, script) => {
    const all = list.map(({ key, isBad }, n) => `${key}:${n}${isBad ? '!' : ''}`);
    const pending = [...script];
    const { delivery, seen, add } = await start((record) => (record.endsWith('!') ? FAILURES.fatal : pending.shift()));
    await add(all, 10 * MINUTE);
    const byKey = (some: readonly string[]): string[] => some.toSorted((a, b) => parseInt(a) - parseInt(b));
    const good = all.filter((record) => !record.endsWith('!'));
    expect(byKey(seen.delivered)).toEqual(byKey(good));
    expect(delivery.state).toMatchObject({ waiting: 0, deadLetters: all.length - good.length });
  });
  await fc.assert(property, { seed: 35, numRuns: 20 });
});

it.each([{ code: 'EMFILE' }, { status: 429 }])(
  'overload (%j) delays events, but the target stays online',
  async (kind) => {
    let failure: Error | undefined = Object.assign(new Error('overloaded'), kind);
    const { delivery, seen, add } = await start(() => failure);
    await add(records(200, 'k'), 5 * MINUTE);
    expect(delivery.state).toMatchObject({ fault: undefined, waiting: 200, deadLetters: 0 });
    expect(seen.attempts).toBeLessThan(2000);
    failure = undefined;
    await add([], MINUTE);
    expect(delivery.state).toMatchObject({ waiting: 0, sent: 200 });
  },
);
