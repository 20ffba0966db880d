import { GetBucketCorsCommand, PutBucketCorsCommand, type CORSRule } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { openApiOn, onEachStore, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request, type RawResponse } from '../../../support/clients/requester.js';

const Bucket = 'site';

onEachStore((backend) => {
  let api: ApiFixture<ObjectStore>;
  beforeAll(async () => {
    api = await openApiOn(backend);
    await api.store.makeBucket(Bucket, {});
  });
  afterAll(() => api.close());

  const ask = (method: string, headers: Record<string, string>): Promise<RawResponse> =>
    request(api.port, { method, target: `/${Bucket}/absent`, headers, timeMs: Date.now() });
  const preflight = (origin: string, method: string, wanted?: string): Promise<RawResponse> =>
    ask('OPTIONS', {
      origin,
      'access-control-request-method': method,
      ...(wanted !== undefined && { 'access-control-request-headers': wanted }),
    });
  const put = (...CORSRules: CORSRule[]): Promise<unknown> =>
    api.client().send(new PutBucketCorsCommand({ Bucket, CORSConfiguration: { CORSRules } }));

  it('preflight requests and responses follow the CORS rules of the bucket until those rules are deleted', async () => {
    const rules: CORSRule[] = [
      {
        ID: 'editors',
        AllowedOrigins: ['https://*.example.com'],
        AllowedMethods: ['PUT', 'GET'],
        AllowedHeaders: ['x-amz-*'],
        ExposeHeaders: ['ETag'],
        MaxAgeSeconds: 60,
      },
      { AllowedOrigins: ['*'], AllowedMethods: ['GET'] },
    ];
    expect((await preflight('https://anyone', 'PUT')).status).toBe(204);
    await put(...rules);
    expect((await api.client().send(new GetBucketCorsCommand({ Bucket }))).CORSRules).toEqual(rules);

    expect(await preflight('https://edit.example.com', 'PUT', 'X-Amz-Date')).toMatchObject({
      status: 200,
      headers: {
        'access-control-allow-origin': 'https://edit.example.com',
        'access-control-allow-credentials': 'true',
        'access-control-allow-methods': 'PUT, GET',
        'access-control-allow-headers': 'x-amz-date',
        'access-control-expose-headers': 'ETag',
        'access-control-max-age': '60',
      },
    });
    for (const refused of [
      await preflight('https://anyone', 'PUT'),
      await preflight('https://edit.example.com', 'PUT', 'x-other'),
    ]) {
      expect(refused).toMatchObject({ status: 403, code: 'AccessForbidden' });
      expect(refused.body).toContain('<Message>CORSResponse: This CORS request is not allowed. ');
      expect(refused.headers['access-control-allow-origin']).toBeUndefined();
    }

    const read = await ask('GET', { origin: 'https://anyone' });
    expect(read).toMatchObject({ status: 404, headers: { 'access-control-allow-origin': '*' } });
    expect(read.headers['access-control-allow-credentials']).toBeUndefined();
    expect((await ask('DELETE', { origin: 'https://anyone' })).headers['access-control-allow-origin']).toBeUndefined();

    expect((await request(api.port, { method: 'DELETE', target: `/${Bucket}?cors`, timeMs: Date.now() })).status).toBe(
      204,
    );
    expect((await preflight('https://anyone', 'PUT')).status).toBe(204);
  });

  it('refuses invalid CORS rules', async () => {
    const rule = { AllowedOrigins: ['https://example.com'], AllowedMethods: ['GET'] };
    for (const wrong of [
      { ...rule, AllowedMethods: ['PATCH'] },
      { ...rule, AllowedOrigins: ['https://*.example.*'] },
      { ...rule, ExposeHeaders: ['x-amz-*'] },
    ])
      await expect(put(wrong)).rejects.toMatchObject({ name: 'InvalidRequest' });
    await expect(put({ ...rule, AllowedOrigins: [] })).rejects.toMatchObject({ name: 'MalformedXML' });
  });
});
