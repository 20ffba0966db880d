/** The HTTP parser delivers a wrong number of bytes. The payloads are unsigned, so only their length can show it. */
import { createHmac, randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { breakNextRequest, PARSER_FAULTS } from '../../../support/doubles/faulty-parser.js';
import { ACCESS_KEY, openApiOn, SECRET_KEY, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request, type RawResponse, type RequestSpec } from '../../../support/clients/requester.js';

const DATA = randomBytes(1_500_000);
let api: ApiFixture<ObjectStore>;
beforeAll(async () => {
  api = await openApiOn('drives', { realTime: false });
});
afterAll(() => api.close());

const send = (method: string, target: string, more?: Partial<RequestSpec>): Promise<RawResponse> =>
  request(api.port, { method, target, payloadHash: 'UNSIGNED-PAYLOAD', ...more });

/** Returns a function that sends the upload, and a URL path whose GET shows whether the upload took effect. */
type Route = (bucket: string) => Promise<[upload: () => Promise<{ status: number }>, effect: string]>;

const archive =
  (ignoresErrors: boolean): Route =>
  async (bucket) => {
    const files = pack();
    for (const size of [10, DATA.length, 10_000]) files.entry({ name: `${size}` }, DATA.subarray(0, size));
    files.finalize();
    const body = await buffer(files);
    const headers = {
      'x-amz-meta-snowball-auto-extract': 'true',
      'x-amz-meta-minio-snowball-ignore-errors': String(ignoresErrors),
    };
    return [() => send('PUT', `/${bucket}/files.tar`, { body, headers }), `/${bucket}`];
  };

const ROUTES: Readonly<Record<string, Route>> = {
  put: (bucket) => Promise.resolve([() => send('PUT', `/${bucket}/key`, { body: DATA }), `/${bucket}`]),
  async part(bucket) {
    const id = /<UploadId>(.*?)</.exec((await send('POST', `/${bucket}/key?uploads`)).body)![1]!;
    const target = `/${bucket}/key?uploadId=${id}`;
    return [() => send('PUT', `${target}&partNumber=1`, { body: DATA }), target];
  },
  form(bucket) {
    const policy = btoa(JSON.stringify({ expiration: '2026-05-04T13:00:00Z', conditions: [{ bucket }, { key: 'k' }] }));
    const signature = createHmac('sha1', SECRET_KEY).update(policy).digest('base64');
    const body = new FormData();
    for (const field of Object.entries({ key: 'k', AWSAccessKeyId: ACCESS_KEY, policy, signature })) body.set(...field);
    body.set('file', new Blob([DATA]));
    return Promise.resolve([
      () => fetch(`http://127.0.0.1:${api.port}/${bucket}`, { method: 'POST', body }),
      `/${bucket}`,
    ]);
  },
  archive: archive(false),
  'lenient-archive': archive(true),
  document(bucket) {
    const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
    return Promise.resolve([() => send('PUT', `/${bucket}?versioning`, { body }), `/${bucket}?versioning`]);
  },
};

describe.each(Object.entries(ROUTES))('a request that uploads a body (%s)', (name, route) => {
  it.each(PARSER_FAULTS)('fails and commits nothing if the HTTP parser %s chunk', async (fault) => {
    const bucket = `${name}-${PARSER_FAULTS.indexOf(fault)}`;
    await api.store.makeBucket(bucket, {});
    const [upload, effect] = await route(bucket);
    const before = (await send('GET', effect)).body;
    breakNextRequest(fault);
    expect((await upload()).status).toBeGreaterThanOrEqual(400);
    expect((await send('GET', effect)).body).toBe(before);
    expect((await upload()).status).toBeLessThan(300);
    expect((await send('GET', effect)).body).not.toBe(before);
  });
});
