// @module-tag long
// @module-tag runtimes
/** What the client does with its connections, whatever the server responds. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { S3 } from '../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../src/shared/client/replication/index.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const BYTES = Buffer.from('data');
const SOURCE = { bucket: 'bkt', key: 'source' };
const OPERATIONS: Readonly<Record<string, (s3: S3) => Promise<unknown>>> = {
  abortUpload: (s3) => s3.abortUpload('bkt', 'k', 'u'),
  completeUpload: (s3) => s3.completeUpload('bkt', 'k', 'u', []),
  copy: (s3) => s3.copy(SOURCE, 'bkt', 'k'),
  createBucket: (s3) => s3.createBucket('bkt'),
  createUpload: (s3) => s3.createUpload('bkt', 'k'),
  delete: (s3) => s3.delete('bkt', 'k'),
  deleteBucket: (s3) => s3.deleteBucket('bkt'),
  deleteMany: (s3) => s3.deleteMany('bkt', [{ key: 'k' }]),
  dropUpload: (s3) => s3.dropUpload('bkt', 'k', 'u'),
  encryptionOf: (s3) => s3.encryptionOf('bkt'),
  get: async (s3) => (await s3.get('bkt', 'k', { range: { first: 1 } })).body.destroy(),
  head: (s3) => s3.head('bkt', 'k'),
  headBucket: (s3) => s3.headBucket('bkt'),
  listBuckets: (s3) => s3.listBuckets(),
  listObjects: (s3) => s3.listObjects('bkt'),
  listParts: (s3) => s3.listParts('bkt', 'k', 'u'),
  listUploads: (s3) => s3.listUploads('bkt'),
  lostKeys: (s3) => s3.lostKeys('bkt', ''),
  listVersions: (s3) => s3.listVersions('bkt'),
  locationOf: (s3) => s3.locationOf('bkt'),
  put: (s3) => s3.put('bkt', 'k', BYTES),
  request: (s3) => s3.request({ method: 'GET', plainPath: '/minio/admin/v3/info' }),
  setEncryption: (s3) => s3.setEncryption('bkt', undefined),
  setVersioning: (s3) => s3.setVersioning('bkt', 'Enabled'),
  stream: async (s3) => (await s3.stream({ method: 'GET', bucket: 'bkt' })).body.destroy(),
  tagsOf: (s3) => s3.tagsOf('bkt', 'k'),
  uploadPart: (s3) => s3.uploadPart('bkt', 'k', 'u', 1, BYTES),
  uploadPartCopy: (s3) => s3.uploadPartCopy(SOURCE, { bucket: 'bkt', key: 'k', uploadId: 'u', partNumber: 1 }),
  versioningOf: (s3) => s3.versioningOf('bkt'),
  versioningState: (s3) => s3.versioningState('bkt'),
};

describe('a response releases its connection', () => {
  it('in every operation: the list that these tests use names every method of the S3 client', () => {
    const names = [S3, Object.getPrototypeOf(S3) as typeof S3].flatMap((one) =>
      Object.getOwnPropertyNames(one.prototype),
    );
    expect(names.filter((name) => !(name in OPERATIONS))).toEqual([]);
  });

  const STATUSES = [200, 204, 206, 301, 304, 307, 400, 401, 403, 404, 405, 409, 412, 416, 429, 500, 501, 503];
  it.concurrent.for(STATUSES)('in every operation if its status is %i', async (status, { expect }) => {
    // The server asks to close each connection, which the client does when it has read the response.
    const open = new Set<Socket>();
    const body = status === 204 || status === 304 ? '' : 'x'.repeat(100_000);
    const server = createServer((socket) => {
      open.add(socket);
      socket.on('close', () => open.delete(socket)).on('error', () => undefined);
      socket.once('data', (request) => {
        const head = `HTTP/1.1 ${status} Status\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`;
        socket.write(request.toString().startsWith('HEAD') ? head : head + body);
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const s3 = clientOf(server.address() as AddressInfo);
    await Promise.allSettled(Object.values(OPERATIONS).map((operation) => operation(s3)));
    await expect.poll(() => open.size).toBe(0);
    server.close();
  });

  it('so that HEAD requests for hundreds of missing objects do not exhaust the connections', async () => {
    await withServer([answer(404)], async (s3, requests) => {
      for (let index = 0; index < 300; index++)
        await expect(s3.head('bucket', 'missing')).rejects.toMatchObject({ code: 'NoSuchKey' });
      expect(requests).toHaveLength(300);
    });
  });
});

const clientOf = ({ port }: AddressInfo): S3 =>
  new S3({
    name: 'x',
    url: `http://127.0.0.1:${port}`,
    accessKey: '',
    secretKey: '',
    api: 's3v4',
    path: 'on',
    source: '',
  });

describe('inactivity', () => {
  const OPTIONS = { idleTimeoutMs: 500 };
  const PAUSE_MS = 2000;

  it.concurrent('of the code that reads a response body does not cause a timeout', async ({ expect }) => {
    const data = 'x'.repeat(20_000_000);
    const use = async (s3: S3): Promise<void> => {
      const { body } = await s3.get('bkt', 'k');
      await sleep(PAUSE_MS);
      expect((await buffer(body)).length).toBe(data.length);
    };
    await withServer([answer(200, data)], use, {}, OPTIONS);
  });

  it.concurrent('of the stream that supplies a request body does not cause a timeout', async ({ expect }) => {
    async function* open(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(200_000);
      await sleep(PAUSE_MS);
      yield BYTES;
    }
    const use = async (s3: S3): Promise<void> => {
      const body = { sizeBytes: 200_004, open };
      expect(await s3.request({ method: 'PUT', bucket: 'bkt', key: 'k', body, attempts: 1 })).toMatchObject({
        status: 200,
      });
    };
    await withServer([answer(200)], use, {}, OPTIONS);
  });

  it.concurrent('of a server that is adding or removing replication sites does not cause a timeout', async ({
    expect,
  }) => {
    const late: Reply = (_request, response) => void setTimeout(() => response.end('{"status":"done"}'), PAUSE_MS);
    const use = async (s3: S3): Promise<void> => {
      const admin = new ReplicationAdmin(s3);
      const results = [admin.addSites([], { replicateILMExpiry: false, force: false }), admin.removeSites([], true)];
      expect(await Promise.all(results)).toEqual([{ status: 'done' }, { status: 'done' }]);
    };
    await withServer([late, late], use, {}, OPTIONS);
  });

  it.concurrent('of the server causes a timeout, even if the client had paused reading the response', async ({
    expect,
  }) => {
    const stalled: Reply = (_request, response) => void response.writeHead(200, { 'content-length': 9 }).write('1');
    const use = async (s3: S3): Promise<void> => {
      const { body } = await s3.get('bkt', 'k');
      await sleep(PAUSE_MS);
      await expect(buffer(body)).rejects.toThrow();
    };
    await withServer([stalled], use, {}, OPTIONS);
  });
});

it('every request has the user agent of mts and Accept-Encoding: identity', async () => {
  await withServer([answer(200)], async (s3, requests) => {
    await s3.headBucket('bkt');
    expect(requests[0]?.headers).toMatchObject({
      'user-agent': expect.stringMatching(/^mts /) as string,
      'accept-encoding': 'identity',
    });
  });
});

describe('response headers', () => {
  async function get(lines: string, body = 'data'): Promise<{ versionId: string | undefined; text: string }> {
    const server = createServer((socket) => {
      socket.on('error', () => undefined).once('data', () => socket.end(`HTTP/1.1 200 OK\r\n${lines}\r\n\r\n${body}`));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const s3 = clientOf(server.address() as AddressInfo);
    try {
      const object = await s3.get('bkt', 'k');
      return { versionId: object.versionId, text: await text(object.body) };
    } finally {
      s3.transport.close();
      server.close();
    }
  }
  const [LENGTH, VERSION] = ['Content-Length: 4', 'x-amz-version-id: v1'];

  it.each([
    ['large', [`Set-Cookie: ${'x'.repeat(300_000)}`, LENGTH, VERSION], 'data'],
    ['numerous', [...Array.from({ length: 3000 }, (_, index) => `x-${index}: 1`), LENGTH, VERSION], 'data'],
    ['repeated', [LENGTH, VERSION, VERSION], 'data'],
    ['repeated, including the length', [LENGTH, VERSION, LENGTH, VERSION], 'data'],
    ['both a length and chunks', [LENGTH, VERSION, 'Transfer-Encoding: chunked'], '4\r\ndata\r\n0\r\n\r\n'],
  ])('are accepted even if they are %s', async (_, lines, body) => {
    expect(await get(lines.join('\r\n'), body)).toEqual({ versionId: 'v1', text: 'data' });
  });

  it('must not give two different lengths', async () => {
    await expect(get(`${LENGTH}\r\nContent-Length: 2`)).rejects.toThrow(/Content-Length/);
  });
});
