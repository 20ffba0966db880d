/** The contract of every notification target, tested with its real service. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import {
  changeDeadLetters,
  listDeadLetters,
  type DeliveryState,
  type EventRecord,
  type EventTargets,
} from '../../../src/server/events/index.js';
import { change, openTargets, stateOf, testConnection, type EventService } from '../services/event-service.js';
import { IS_SOAK } from '../soak.js';

export { change, openTargets, testConnection, type EventService } from '../services/event-service.js';

/** Erlang and Java services take 5 to 15 s to restart. */
const SLOW_TO_START = ['amqp', 'elasticsearch', 'kafka'];

/** @param kind the type of notification target, as its settings name it */
export function describeEventTarget(kind: string, start: () => Promise<EventService>): void {
  describe(`events for ${kind}`, () => {
    let service: EventService;
    let folder: string;
    beforeAll(async () => {
      service = await start();
      folder = mkdtempSync(join(tmpdir(), 'mts-test-events-'));
    });
    afterAll(async () => {
      await service[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true, force: true });
    });
    const open = (): Promise<EventTargets> => openTargets(kind, service.settings, folder);
    const publish = async (targets: EventTargets, from: number, to: number): Promise<void> => {
      for (let count = from; count <= to; count++)
        for (const key of KEYS) await targets.publish(targets.names, change(key, count));
    };
    const hasReceivedUpTo = (last: number): Promise<void> =>
      expect
        .poll(async () => orderOf(await service.received()), { timeout: 60_000, interval: 100 })
        .toEqual(Object.fromEntries(KEYS.map((key) => [key, Array.from({ length: last }, (_, index) => index + 1)])));

    const hasOutage = IS_SOAK || !SLOW_TO_START.includes(kind);

    it(`delivers each object’s events in order, across ${hasOutage ? 'an outage and ' : ''}a server restart`, async () => {
      const targets = await open();
      await publish(targets, 1, 10);
      await hasReceivedUpTo(10);
      if (hasOutage) await service.end();
      await publish(targets, 11, 20);
      await targets.close();
      const later = await open();
      await publish(later, 21, 30);
      if (hasOutage) await service.listen();
      await hasReceivedUpTo(30);
      await reaches(later, { fault: undefined, waiting: 0, rejected: 0 });
      await later.close();
    });

    it('moves a rejected event to the dead-letter store and delivers the events behind it', async () => {
      await service.limitEventSize?.();
      const targets = await open();
      const key = KEYS[0] ?? '';
      await targets.publish(targets.names, unacceptable(change(key, 99)));
      await publish(targets, 31, 32);
      await hasReceivedUpTo(32);
      await reaches(targets, { fault: undefined, waiting: 0, deadLetters: 1, rejected: 1, refused: 0 });
      await targets.close();

      const later = await open();
      const [letter] = await listDeadLetters(later.deadLetterSources, '', 10);
      expect(letter).toMatchObject({ target: later.names[0], path: `photos/${key}` });
      expect(await changeDeadLetters(later.deadLetterSources, 'replay', 'all')).toMatchObject({ count: 1 });
      expect(stateOf(later)).toMatchObject({ waiting: 1, deadLetters: 0 });
      await later.close();
    });

    const tags = SLOW_TO_START.includes(kind) ? ['soak'] : [];
    it('fails the connection test while the service is down', { tags }, async () => {
      await testConnection(kind, service.settings);
      await service.end();
      await expect(testConnection(kind, service.settings)).rejects.toThrow(/\w/);
      await service.listen();
    });
  });
}

const reaches = (targets: EventTargets, state: Partial<DeliveryState>): Promise<void> =>
  expect.poll(() => stateOf(targets), { timeout: 30_000 }).toMatchObject(state);

/** Larger than 1 MiB, and with a size that does not fit the mapping of a search index. */
const unacceptable = (record: EventRecord): EventRecord => ({
  ...record,
  s3: { ...record.s3, object: { ...record.s3.object, size: 1e30 } },
  source: { ...record.source, userAgent: 'x'.repeat(1_100_000) },
});

const KEYS = ['a b+c.txt', 'd/é%2F.txt', "it's (1)*!.txt"];

/** For each object, the numbers of its changes in the order of their first arrival. */
function orderOf(records: readonly EventRecord[]): Record<string, number[]> {
  const order: Record<string, number[]> = {};
  for (const { s3 } of records) {
    const key = decodeURIComponent(s3.object.key.replaceAll('+', ' '));
    const count = Number.parseInt(s3.object.sequencer, 16);
    const seen = (order[key] ??= []);
    if (!seen.includes(count)) seen.push(count);
  }
  return order;
}
