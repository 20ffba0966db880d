import { describe, expect, it } from 'vitest';
import { Mailbox, type BatchEnvelope } from '../../../src/engine/drive/mailbox.js';

function mailbox() {
  const posts: BatchEnvelope<string>[] = [];
  const sent: ArrayBuffer[][] = [];
  const port = {
    postMessage: (post: BatchEnvelope<string>, transfers: ArrayBuffer[]) => {
      posts.push(post);
      sent.push(transfers);
    },
  };
  return { box: new Mailbox<string>(port), posts, sent };
}

const turnsEnd = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('a mailbox, which collects the drive calls for another thread,', () => {
  it('batches the calls of all drives into one message at the end of an event loop turn', async () => {
    const { box, posts, sent } = mailbox();
    const buffer = new ArrayBuffer(1);
    let text = '';
    box.schedule(1, () => ({ batch: text, transfers: [buffer] }));
    box.schedule(2, () => ({ batch: 'other', transfers: [] }));
    text = 'as it is then';
    await turnsEnd();
    expect(posts).toEqual([
      [
        [1, 'as it is then'],
        [2, 'other'],
      ],
    ]);
    expect(sent).toEqual([[buffer]]);
  });

  it('sends before the end of the turn on flushSoon, including what promise callbacks add', async () => {
    const { box, posts } = mailbox();
    await turnsEnd();
    box.schedule(1, () => ({ batch: 'one', transfers: [] }));
    box.flushSoon();
    await Promise.resolve();
    box.schedule(2, () => ({ batch: 'two', transfers: [] }));
    await new Promise((resolve) => process.nextTick(resolve));
    expect(posts.map((post) => post.length)).toEqual([2]);
  });

  it('sends the collected calls immediately when send() is called, and does not send them again at the end of the turn', async () => {
    const { box, posts } = mailbox();
    box.schedule(1, () => ({ batch: 'one', transfers: [] }));
    box.send();
    box.schedule(1, () => ({ batch: 'two', transfers: [] }));
    await turnsEnd();
    await turnsEnd();
    expect(posts).toEqual([[[1, 'one']], [[1, 'two']]]);
  });
});
