import { gzipSync } from 'node:zlib';
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { Admin } from '../../../../src/shared/client/admin/admin.js';
import { DashboardFeed } from '../../../../src/cli/operations/cluster/dashboard-feed.js';
import { runHeal } from '../../../../src/cli/operations/cluster/heal-run.js';
import { jsonObjects } from '../../../../src/shared/client/admin/json-stream.js';
import type { HealResultItem } from '../../../../src/shared/client/admin/types.js';
import { answer, withServer, type Reply } from '../../../support/doubles/fake-server.js';
import { cluster } from '../../../support/doubles/admin-responses.js';

const json = (value: unknown): Reply => answer(200, JSON.stringify(value), { 'content-type': 'application/json' });

describe('an admin call', () => {
  it('is signed and reads compressed answers', async () => {
    const packed: Reply = (_asked, response) => {
      response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(JSON.stringify({ mode: 'online' })));
    };
    await withServer([packed], async (s3, asked) => {
      expect(await new Admin(s3).info()).toEqual({ mode: 'online' });
      expect(asked[0]).toMatchObject({ method: 'GET', url: '/minio/admin/v3/info?metrics=false' });
      expect(asked[0]?.headers.authorization).toMatch(/^AWS4-HMAC-SHA256 Credential=ak\//);
    });
  });

  it('that is refused reports the code and message of the JSON error', async () => {
    const refusal = answer(
      426,
      JSON.stringify({
        Code: 'XMinioAdminVersionMismatch',
        Message: 'not in this mode',
        Resource: '/x',
        RequestId: '',
        HostId: '',
      }),
    );
    await withServer([refusal], async (s3) => {
      await expect(new Admin(s3).backgroundHeal()).rejects.toMatchObject({
        status: 426,
        code: 'XMinioAdminVersionMismatch',
        message: 'not in this mode',
      });
    });
  });

  it.each(['cluster', { v3: '' }, { v3: '/system/drive' }] as const)(
    'for the metrics %j authenticates with a bearer token instead of a signature',
    async (endpoint) => {
      await withServer([answer(200, 'a 1\n')], async (s3, asked) => {
        expect(await new Admin(s3).metrics(endpoint)).toBe('a 1\n');
        const [head = '', claims = ''] = (asked[0]?.headers.authorization ?? '').replace('Bearer ', '').split('.');
        expect(JSON.parse(Buffer.from(head, 'base64url').toString())).toEqual({ alg: 'HS512', typ: 'JWT' });
        expect(JSON.parse(Buffer.from(claims, 'base64url').toString())).toMatchObject({ sub: 'ak', iss: 'prometheus' });
        expect(asked[0]?.headers['x-amz-date']).toBeUndefined();
      });
    },
  );
});

describe('a stream of JSON', () => {
  it('is split at object boundaries, however it is chunked, ignoring whitespace', async () => {
    const text = '  {"a":"}{\\"","b":[1,{"c":2}]}\n {"ü":1} {"d":3}';
    const bytes = Buffer.from(text);
    for (const size of [1, 3, 7, bytes.length]) {
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
        bytes.subarray(index * size, (index + 1) * size),
      );
      const objects: unknown[] = [];
      for await (const object of jsonObjects(Readable.from(pieces))) objects.push(object);
      expect(objects).toEqual([{ a: '}{"', b: [1, { c: 2 }] }, { ü: 1 }, { d: 3 }]);
    }
  });
});

describe('a heal', () => {
  const item: HealResultItem = {
    resultId: 1,
    type: 'object',
    bucket: 'b',
    object: 'o',
    before: { drives: [{ state: 'missing' }] },
    after: { drives: [{ state: 'ok' }] },
  };
  const status = (Summary: string, Items: readonly HealResultItem[] | null, Detail?: string): Reply =>
    json({ Summary, StartTime: '2026-05-04T12:00:00Z', Settings: {}, Items, ...(Detail !== undefined && { Detail }) });

  it('is started and polled with its token until it ends', async () => {
    await withServer(
      [
        json({ clientToken: 't1', clientAddress: '', startTime: '' }),
        status('running', null),
        status('finished', [item]),
      ],
      async (s3, asked) => {
        const run = await runHeal(
          new Admin(s3),
          'b/a ü/',
          { recursive: true, dryRun: false, remove: false, scanMode: 2 },
          { force: false },
        );
        const items: HealResultItem[] = [];
        let step = await run.items.next();
        for (; step.done !== true; step = await run.items.next()) items.push(...step.value);
        expect(items).toEqual([item]);
        expect(step.value).toEqual({ detail: '' });
        expect(asked.map(({ url }) => url)).toEqual([
          '/minio/admin/v3/heal/b/a%20%C3%BC/',
          ...Array<string>(3).fill('/minio/admin/v3/heal/b/a%20%C3%BC/?clientToken=t1'),
        ]);
        expect(JSON.parse(asked[0]?.body.toString() ?? '')).toEqual({
          recursive: true,
          dryRun: false,
          remove: false,
          recreate: false,
          scanMode: 2,
          updateParity: false,
          nolock: false,
        });
      },
    );
  });

  const started = json({ clientToken: 't1' });
  const forgotten = json({ Summary: 'finished', StartTime: '0001-01-01T00:00:00Z' });
  const refused = (Code: string): Reply =>
    answer(400, JSON.stringify({ Code, Message: Code }), { 'content-type': 'application/json' });
  const absent = { ...item, type: 'bucket', object: '' };

  it.each([
    ['mts has stopped it', [status('stopped', [item])], 'stopped on the server'],
    ['mts has restarted', [refused('XMinioHealNoSuchProcess')], 'may be incomplete'],
    ['another heal has replaced it', [refused('XMinioHealInvalidClientToken')], 'may be incomplete'],
    ['MinIO has restarted', [status('not started', null), forgotten], 'may be incomplete'],
    ['MinIO calls it finished while it stops it', [status('finished', null), forgotten], 'may be incomplete'],
    ['it has joined a dry run', [json({ Summary: 'running', Settings: { dryRun: true } })], 'other options'],
    ['it has joined the heal of one pool', [json({ Summary: 'running', Settings: { pool: 0 } })], 'other options'],
    [
      'the first two results of MinIO went to another client',
      [status('running', [{ ...item, resultId: 3 }]), status('finished', null)],
      'the report lacks 2 results',
    ],
    ['no drive has the bucket', [status('finished', [absent])], 'the bucket `b` does not exist'],
  ])(
    'is not reported as finished if it was stopped, lost or ran with other options, and the result says why: %s',
    async (_, replies, reason) => {
      await withServer([started, ...replies], async (s3) => {
        const settings = { recursive: true, dryRun: false, remove: false, scanMode: 1 } as const;
        const { items } = await runHeal(new Admin(s3), 'b', settings, { force: false });
        let step = await items.next();
        while (step.done !== true) step = await items.next();
        expect(step.value.detail).toContain(reason);
      });
    },
  );
});

describe("the dashboard's data source", () => {
  const { info, storage, background } = cluster();
  const usage = {
    lastUpdate: '2026-05-04T11:59:00Z',
    bucketsUsageInfo: { small: { size: 1, objectsCount: 1 }, large: { size: 9, objectsCount: 2 } },
  };
  let requests = 0;
  const reply: Reply = (asked, response) => {
    const { pathname } = new URL(asked.url, 'http://x');
    if (pathname.endsWith('/info')) json(info)(asked, response);
    else if (pathname.endsWith('/storageinfo')) json(storage)(asked, response);
    else if (pathname.endsWith('/status')) json(background)(asked, response);
    else if (pathname.endsWith('/datausageinfo')) json(usage)(asked, response);
    else if (pathname.endsWith('/admin/v3/metrics'))
      json({
        aggregated: {
          scanner: {
            current_started: '0001-01-01T00:00:00Z',
            cycle_complete_times: ['2026-05-04T11:58:00Z', '2026-05-04T11:59:00Z'],
            life_time_ops: { ScanCycle: 2 },
          },
        },
        final: true,
      })(asked, response);
    else if (pathname.endsWith('/metrics/cluster'))
      answer(200, `minio_s3_requests_total{api="getobject"} ${(requests += 100)}\n`)(asked, response);
    else if (asked.url.includes('err=true')) {
      response.writeHead(200);
      response.write(
        ' {"type":4,"nodename":"n","funcname":"s3.GetObject","time":"2026-05-04T12:00:00Z","path":"/b/o","dur":1000000,"http":{"request":{"method":"GET","client":"::1"},"response":{"statuscode":404},"stats":{}}}',
      );
    } else answer(404)(asked, response);
  };

  it('combines all displayed data into one value, and reports a lost connection', async () => {
    await withServer([reply], async (s3) => {
      let nowMs = 0;
      const feed = new DashboardFeed(new Admin(s3), { now: () => nowMs });
      feed.listen();
      await feed.poll();
      nowMs = 10_000;
      const value = await feed.poll();
      expect(value).toMatchObject({
        failure: '',
        cluster: { health: 'healthy' },
        traffic: { requestsPerSecond: 10 },
        healing: { itemsHealed: 2, bytesHealed: 100 },
        buckets: [{ name: 'large', bytes: 9, objects: 2 }, { name: 'small' }],
      });
      // MinIO reports the scanner state in its metrics, not in its server info.
      expect(value.scanner).toEqual({ isRunning: false, cycle: 2, finishedMs: Date.parse('2026-05-04T11:59:00Z') });
      await expect
        .poll(() => feed.value.errors[0])
        .toMatchObject({ api: 's3.GetObject', status: 404, path: '/b/o', durationMs: 1 });
      feed.close();
      const lost = await feed.poll();
      expect(lost.failure).not.toBe('');
      expect(lost.cluster?.health).toBe('healthy');
    });
  });
});
