import { describe, expect, it } from 'vitest';
import { backoffMs, isRejectionStatus, withJitter } from '../../../src/shared/base/index.js';
import { ConnectionError, isTransient, withRetry, type RetryPolicy } from '../../../src/shared/client/index.js';
import { answer, withServer } from '../../support/doubles/fake-server.js';

const quick: RetryPolicy = { attempts: 4, firstMs: 1, maxMs: 2 };
const reset = (): Error => new ConnectionError('reset', 'ECONNRESET', undefined);

/** The number of attempts that `run` makes if each fails with a new error. */
async function attemptsOf(errorOf: () => Error, run: (fail: () => Promise<never>) => Promise<void>): Promise<number> {
  let calls = 0;
  await expect(run(() => ((calls += 1), Promise.reject(errorOf())))).rejects.toThrow();
  return calls;
}

describe('withRetry', () => {
  it('repeats an attempt until it succeeds', async () => {
    const repeats: boolean[] = [];
    const attempt = (isRepeated: boolean): Promise<string> =>
      repeats.push(isRepeated) < 3 ? Promise.reject(reset()) : Promise.resolve('done');
    expect(await withRetry(attempt, undefined, quick)).toBe('done');
    expect(repeats).toEqual([false, true, true]);
  });

  it('stops after the last attempt', async () => {
    expect(await attemptsOf(reset, (fail) => withRetry(fail, undefined, quick))).toBe(4);
  });

  it('does not repeat a permanent failure', async () => {
    const denied = (): Error => Object.assign(new Error('denied'), { code: 'AccessDenied', status: 403 });
    expect(await attemptsOf(denied, (fail) => withRetry(fail, undefined, quick))).toBe(1);
  });

  it.each([1, 2, 4])(
    'counts the attempts of a nested retry towards its own limit, even if the error is wrapped: %i nested attempts',
    async (attempts) => {
      const nested = (fail: () => Promise<never>): Promise<void> =>
        withRetry(fail, undefined, { ...quick, attempts }).catch((cause: unknown) => {
          throw new Error('wrapped', { cause });
        });
      expect(await attemptsOf(reset, (fail) => withRetry(() => nested(fail), undefined, quick))).toBe(4);
    },
  );

  it('sends a failing S3 request five times in all, including the retries of the S3 client itself', async () => {
    await withServer(
      Array.from({ length: 25 }, () => answer(503)),
      async (s3, requests) => {
        await expect(withRetry(() => s3.put('bucket', 'key', Buffer.from('x')), undefined)).rejects.toThrow();
        expect([requests.length, s3.throttledCount]).toEqual([5, 5]);
      },
    );
  });

  it('ends its delay when the signal is aborted', async () => {
    const stop = new AbortController();
    const waiting = withRetry(() => Promise.reject(reset()), stop.signal, { attempts: 9, firstMs: 1e6, maxMs: 1e6 });
    setImmediate(() => stop.abort());
    await expect(waiting).rejects.toThrow(/abort/);
  });
});

it('an error is recognized as transient by its status or code, or by those of its cause', () => {
  expect(isTransient(Object.assign(new Error(''), { status: 503 }))).toBe(true);
  expect(isTransient(Object.assign(new Error(''), { status: 400, code: 'RequestTimeout' }))).toBe(true);
  expect(
    isTransient(new ConnectionError('', 'EUNKNOWN', Object.assign(new Error('short'), { code: 'IncompleteBody' }))),
  ).toBe(true);
  expect(isTransient(Object.assign(new Error(''), { status: 507 }))).toBe(false);
  expect(isTransient(Object.assign(new Error(''), { code: 'ENOSPC' }))).toBe(false);
  expect(isTransient('text')).toBe(false);
});

it('distinguishes a rejected request from an unavailable server', () => {
  expect([400, 403, 404, 408, 429, 500, 501, 503, 507].filter(isRejectionStatus)).toEqual([400, 403, 404, 501]);
});

it('the retry delay doubles up to a limit, and jitter shortens it by at most half', () => {
  const delays = [1, 2, 3, 9, 5000].map((failures) => backoffMs(failures, { firstMs: 100, maxMs: 1000 }));
  expect(delays).toEqual([100, 200, 400, 1000, 1000]);
  expect([withJitter(100, 0), withJitter(100, 1)]).toEqual([50, 100]);
});
