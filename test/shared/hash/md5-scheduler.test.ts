import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Md5Scheduler, type ScheduledMd5 } from '../../../src/shared/hash/md5-scheduler.js';

const WAIT_MS = 100;
const chunk = new Uint8Array(6400);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function openBodies(count: number): ScheduledMd5[] {
  const scheduler = Md5Scheduler.create()!;
  return Array.from({ length: count }, () => scheduler.open(WAIT_MS));
}

it('waits while MD5 lanes keep filling, and hashes as soon as all are full', () => {
  const done = vi.fn<() => void>();
  for (const body of openBodies(8)) {
    vi.advanceTimersByTime(0.8 * WAIT_MS);
    expect(done).not.toHaveBeenCalled();
    body.update(chunk, done);
  }
  vi.advanceTimersByTime(1);
  expect(done).toHaveBeenCalledTimes(8);
});

it('waits once for a stalled body, however many chunks another one adds', () => {
  const [fast] = openBodies(2);
  const done = vi.fn<() => void>();
  for (let count = 0; count < 3; count++) {
    fast!.update(chunk, done);
    vi.advanceTimersByTime(0.6 * WAIT_MS);
  }
  expect(done).toHaveBeenCalledTimes(3);
});

it('stops waiting for a body that stalls after an earlier wait was cut short', async () => {
  // Unlike a real timer, a fake one can be refreshed after it was cleared.
  vi.useRealTimers();
  const [fast, stalling] = openBodies(2);
  const done = vi.fn<() => void>();
  for (const body of [fast, stalling, fast]) {
    body!.update(chunk, done);
    await new Promise((resume) => setImmediate(resume));
  }
  await expect.poll(() => done.mock.calls.length).toBe(3);
});
