import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EventQueue } from '../../../src/server/events/event-queue.js';
import { QueueHome } from '../../../src/server/events/queue-home.js';
import { temporaryFolder } from '../../support/folders.js';

it('a queue that moves to another drive while it is in use keeps exactly its undelivered events', async () => {
  using folder = temporaryFolder('queue-home');
  const [from, to] = [join(folder.toString(), 'from'), join(folder.toString(), 'to')];
  const event = (record: string): { path: string; record: string } => ({ path: '', record });
  const open = (root: string, home?: QueueHome): Promise<EventQueue<ReturnType<typeof event>>> =>
    EventQueue.open(join(root, 'target'), 100, event, (error) => expect.fail(String(error)), home);
  const home = new QueueHome(from);
  const queue = await open(from, home);
  for (let i = 0; i < 20; i++) await queue.add(event(String(i)), i);

  const moving = home.moveTo(to);
  for (let i = 0; i < 10; i++) {
    const next = queue.take()!;
    expect(await queue.read({ ...next, event: undefined })).toEqual(event(String(i)));
    await queue.remove(next);
    await queue.add(event(String(20 + i)), 20 + i);
  }
  await moving;

  expect(readdirSync(join(from, 'target'))).toEqual([]);
  const reopened = await open(to);
  const left: (string | undefined)[] = [];
  for (let next = reopened.take(); next !== undefined; next = reopened.take())
    left.push((await reopened.read(next))?.record);
  expect(left).toEqual(Array.from({ length: 20 }, (_, i) => String(10 + i)));
});
