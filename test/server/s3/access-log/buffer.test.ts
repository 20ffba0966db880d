import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { AccessLogBuffer } from '../../../../src/server/s3/access-log/buffer.js';

let written: string[][] = [];
let lost = 0;
let write: () => Promise<void>;
const makeBooks = (): AccessLogBuffer<string> =>
  new AccessLogBuffer({
    write: ({ destination, lines }) => {
      written.push([destination, ...[...lines].map(([source, ofSource]) => `${source}: ${ofSource.length}`)]);
      return write();
    },
    clock: { monotonicMs: () => Date.now() },
    onLost: () => lost++,
  });

beforeEach(() => {
  vi.useFakeTimers();
  written = [];
  lost = 0;
  write = () => Promise.resolve();
});
afterEach(() => vi.useRealTimers());

it('lines are written after an idle period, grouped by destination', async () => {
  const books = makeBooks();
  books.add('logs/a', 'logs/a', 'photos', 'one');
  await vi.advanceTimersByTimeAsync(2000);
  books.add('logs/a', 'logs/a', 'videos', 'two');
  books.add('logs/b', 'logs/b', 'photos', 'three');
  await vi.advanceTimersByTimeAsync(2000);
  expect(written).toEqual([]);
  await vi.advanceTimersByTimeAsync(1000);
  expect(written.sort()).toEqual([
    ['logs/a', 'photos: 1', 'videos: 1'],
    ['logs/b', 'photos: 1'],
  ]);
});

it('a busy bucket gets one log object per minute, and more at high volume', async () => {
  const books = makeBooks();
  for (let second = 0; second < 120; second++) {
    books.add('logs/', 'logs/', 'photos', 'line');
    await vi.advanceTimersByTimeAsync(1000);
  }
  expect(written).toEqual([
    ['logs/', 'photos: 60'],
    ['logs/', 'photos: 60'],
  ]);
  for (let count = 0; count < 5; count++) books.add('logs/', 'logs/', 'photos', 'x'.repeat(1024 * 1024));
  expect(written.at(-1)).toEqual(['logs/', 'photos: 4']);
});

it('buffered lines are written when the server closes', async () => {
  const books = makeBooks();
  books.add('logs/', 'logs/', 'photos', 'line');
  await books.close();
  expect(written).toHaveLength(1);
});

it('lines are dropped to bound memory while the drives reject writes', () => {
  write = () => new Promise(() => undefined);
  const books = makeBooks();
  for (let count = 0; count < 70; count++) books.add('logs/', 'logs/', 'photos', 'x'.repeat(1024 * 1024));
  expect(lost).toBe(6);
});
