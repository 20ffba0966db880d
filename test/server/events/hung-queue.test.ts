import { readdirSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';

import { EventQueue } from '../../../src/server/events/event-queue.js';
import { QueueHome } from '../../../src/server/events/queue-home.js';
import { temporaryFolder } from '../../support/folders.js';

it('an event queue accepts events while its disk hangs, and stores them when the disk responds', async () => {
  using temporary = temporaryFolder('hung-queue');
  const [folder, home, onFailure] = [temporary.toString(), new QueueHome(), vi.fn()];
  const event = { path: 'a', record: '{}' };
  const queue = await EventQueue.open(folder, 10, () => event, onFailure, home);
  let respond = (): void => undefined;
  const hang = new Promise<void>((resolve) => (respond = resolve));
  const hungCall = vi.fn(() => hang);
  for (let count = 0; count < 20; count++) void home.write(folder, hungCall);

  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  await Promise.all([queue.add(event, 1), vi.advanceTimersByTimeAsync(10_000)]);
  expect(await queue.add(event, 2)).toBe(true);
  expect(onFailure).toHaveBeenCalledOnce();
  expect(hungCall).toHaveBeenCalledTimes(4);

  respond();
  expect([await queue.take()?.written, await queue.take()?.written]).toEqual([true, true]);
  expect(readdirSync(folder)).toHaveLength(2);
});
