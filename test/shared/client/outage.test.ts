import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { withRetry, type S3 } from '../../../src/shared/client/index.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const LONG = { outage: { limitMs: 300_000 } };
const put = (s3: S3, key = 'k'): Promise<unknown> => withRetry(() => s3.put('bkt', key, Buffer.from('x')), undefined);
const cut: Reply = (_request, response) => void response.destroy();
const refusal = (status: number, code: string): Reply => answer(status, `<Error><Code>${code}</Code></Error>`);

describe.concurrent('an outage of the server', () => {
  it('does not use up the retry attempts once the server has responded before', async ({ expect }) => {
    const replies = [answer(200), cut, answer(502), answer(503), answer(504), cut, answer(200)];
    const use = async (s3: S3, requests: readonly unknown[]): Promise<void> => {
      await s3.headBucket('bkt');
      await put(s3);
      expect(requests).toHaveLength(replies.length);
    };
    await withServer(replies, use, {}, LONG);
  });

  it('is waited for if the server has so far answered only the request that identifies it', async ({ expect }) => {
    const replies = [answer(426), cut, cut, cut, cut, cut, answer(200)];
    const use = async (s3: S3, requests: readonly unknown[]): Promise<void> => {
      await s3.identify();
      await put(s3);
      expect(requests).toHaveLength(replies.length);
    };
    await withServer(replies, use, {}, LONG);
  });

  it('is waited for by the request that identifies the server', async ({ expect }) => {
    const replies = [answer(200), cut, cut, cut, cut, cut, answer(200, '', { server: 'MinIO' })];
    const use = async (s3: S3): Promise<void> => {
      await put(s3);
      expect(await s3.identify()).toBe('minio');
    };
    await withServer(replies, use, {}, LONG);
  });

  it('is not waited for if the server has never answered', async ({ expect }) => {
    const use = async (s3: S3, requests: readonly unknown[]): Promise<void> => {
      await expect(put(s3)).rejects.toMatchObject({ status: 502 });
      expect(requests).toHaveLength(5);
    };
    await withServer([answer(502)], use, {}, LONG);
  });

  it('is waited for once, not by each queued item, and is waited for again if the server returns and fails again', async ({
    expect,
  }) => {
    let [isDown, refusals] = [false, 0];
    const reply: Reply = (request, response) => answer(isDown || refusals-- > 0 ? 503 : 200)(request, response);
    const use = async (s3: S3, requests: readonly unknown[]): Promise<void> => {
      await put(s3);
      isDown = true;
      await expect(put(s3)).rejects.toMatchObject({ status: 503 });
      const count = requests.length;
      for (let item = 0; item < 50; item++) await expect(put(s3)).rejects.toMatchObject({ status: 503 });
      expect(requests).toHaveLength(count + 50);
      isDown = false;
      await put(s3);
      refusals = 1;
      await put(s3);
    };
    await withServer([reply], use, {}, { outage: { limitMs: 3000 } });
  });

  it('is not assumed because one object fails while others are served', async ({ expect }) => {
    let client: S3;
    const reply: Reply = (request, response) => {
      if (request.url.endsWith('good')) answer(200)(request, response);
      else void put(client, 'good').then(() => answer(503)(request, response));
    };
    await withServer([reply], (s3) => expect(put((client = s3))).rejects.toMatchObject({ status: 503 }), {}, LONG);
  });

  it.for(['2', 'Thu, 01 Jan 2026 00:00:02 GMT'])(
    'delays the retry at least as long as the Retry-After header says: %s',
    async (value, { expect }) => {
      const times: number[] = [];
      const headers = { 'retry-after': value, date: 'Thu, 01 Jan 2026 00:00:00 GMT' };
      const reply: Reply = (request, response) =>
        answer(times.push(performance.now()) === 1 ? 429 : 200, '', headers)(request, response);
      await withServer([reply], async (s3) => void (await put(s3)), {}, LONG);
      expect(times[1]! - times[0]!).toBeGreaterThan(1900);
    },
  );
});

it.each([
  [409, 'OperationAborted'],
  [409, 'ConditionalRequestConflict'],
  [400, 'RequestTimeout'],
  [400, 'Throttling'],
])('the S3 client retries a request after the transient error %i %s', async (status, code) => {
  await withServer([refusal(status, code), answer(200)], async (s3, requests) => {
    await s3.put('bkt', 'k', Buffer.from('x'));
    expect(requests).toHaveLength(2);
  });
});

it('an upload over TLS does not wait or fail if a proxy drops the request that identifies the server', async () => {
  const connections = new Set<unknown>();
  await using proxy = createServer((socket) => connections.add(socket.destroy()));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const use = async (s3: S3): Promise<void> =>
    expect([await s3.checksChunksOverTls(new AbortController().signal), connections.size]).toEqual([false, 1]);
  await withServer([], use, { url }, LONG);
});
