import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ThreadLink, type DriveThread } from '../../../../src/engine/drive/local/thread-link.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns a link to a fake thread. For each batch that is sent, `batches` has the first argument of each call. */
function openLink(): { link: ThreadLink; batches: unknown[][] } {
  const batches: unknown[][] = [];
  const thread: DriveThread = {
    on: () => undefined,
    schedule: (write) => void setImmediate(() => batches.push(write().batch.requests.map(([, , args]) => args[0]))),
    terminate: () => Promise.resolve(),
    unref: () => undefined,
  };
  return { link: new ThreadLink(thread, 'drive', 10_000), batches };
}

it('the link to a drive thread sends deferred calls in order, with the next other call or within 100 ms', () => {
  const step = fc.record({ isDeferred: fc.boolean(), pauseMs: fc.oneof(fc.constant(0), fc.nat(150)) });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const { link, batches } = openLink();
      const dueMs: number[] = [];
      for (const [number, { isDeferred, pauseMs }] of steps.entries()) {
        link[isDeferred ? 'notifyLater' : 'notify']('closeData', [number]);
        dueMs.push(performance.now() + (isDeferred ? 101 : 0));
        if (pauseMs > 0) vi.advanceTimersByTime(pauseMs);
        expect(batches.flat().length).toBeGreaterThan(dueMs.findLastIndex((ms) => ms < performance.now()));
      }
      vi.runAllTimers();
      expect(batches.flat()).toEqual([...steps.keys()]);
      expect(batches).not.toContainEqual([]);
    }),
  );
});

it('the link to a drive thread does not wake the drive thread separately for a deferred call if another call follows', () => {
  const { link, batches } = openLink();
  link.notifyLater('closeData', [1]);
  vi.advanceTimersByTime(50);
  link.notify('closeData', [2]);
  vi.runAllTimers();
  expect(batches).toEqual([[1, 2]]);
});

it('the link to a drive thread does not defer a call that opens data while another call is running, because the running call could remove that data', () => {
  const { link, batches } = openLink();
  void link.call('settle', ['transaction']);
  vi.advanceTimersByTime(1);
  link.notifyLater('openData', [1, 'bucket', 'key', 'data']);
  vi.advanceTimersByTime(1);
  expect(batches).toEqual([['transaction'], [1]]);
});
