import { afterAll, beforeAll, expect, it } from 'vitest';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request } from '../../../support/clients/requester.js';

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi();
  await api.store.makeBucket('photos', {});
  for (const key of ['a', 'a-1', 'a.txt', 'b'])
    await request(api.port, { method: 'PUT', target: `/photos/${key}`, body: key });
});
afterAll(() => api.close());

const MARKER = 'a[minio_cache:v2,id:0580f84a-098b-4f9f-82cf-8245e444e09e,p:0,s:0]';

// A long listing must continue if mts replaces MinIO between two pages.
it.each([
  ['ListObjects', `marker=${encodeURIComponent(MARKER)}`],
  ['ListObjectsV2', `list-type=2&continuation-token=${encodeURIComponent(Buffer.from(MARKER).toString('base64'))}`],
  ['ListObjectVersions', `versions=&key-marker=${encodeURIComponent(MARKER)}`],
])('%s accepts a continuation marker that MinIO issued, and continues after it', async (_, query) => {
  const { body } = await request(api.port, { method: 'GET', target: `/photos?${query}` });
  expect([...body.matchAll(/<Key>(.*?)<\/Key>/g)].map(([, key]) => key)).toEqual(['a-1', 'a.txt', 'b']);
});
