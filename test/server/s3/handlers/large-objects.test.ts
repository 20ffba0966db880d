/** As in MinIO, one request can carry or copy up to 5 TiB. No test moves that much: each ends when the store is reached. */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { StorageError } from '../../../../src/shared/base/index.js';
import { request } from '../../../support/clients/requester.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';

const SIZE = 5 * 1024 ** 3 + 1;
let api: ApiFixture;
let part: string;

beforeAll(async () => {
  api = await openApi();
  await api.store.makeBucket('photos', {});
  await request(api.port, { method: 'PUT', target: '/photos/source', body: 'content' });
  const { body } = await request(api.port, { method: 'POST', target: '/photos/large?uploads' });
  part = `?partNumber=1&uploadId=${/<UploadId>(.*?)</.exec(body)![1]}`;
  const open = api.store.open.bind(api.store);
  api.store.open = async (...args) => {
    const object = await open(...args);
    const parts = [{ number: 1, size: SIZE, actualSize: SIZE }];
    return Object.assign(object, { info: { ...object.info, size: SIZE, parts } });
  };
});
afterAll(() => api.close());

it.each([
  ['PutObject', 'put', { 'content-length': String(SIZE) }],
  ['UploadPart', 'putPart', { 'content-length': String(SIZE) }],
  ['CopyObject', 'put', { 'x-amz-copy-source': '/photos/source' }],
  ['UploadPartCopy', 'putPart', { 'x-amz-copy-source': '/photos/source' }],
] as const)('%s accepts a size above 5 GiB, the limit of Amazon S3', async (_, method, headers) => {
  const write = vi.spyOn(api.store, method).mockRejectedValue(new StorageError('storage-full', 'The drives are full'));
  onTestFinished(() => write.mockRestore());
  const target = `/photos/large${method === 'put' ? '' : part}`;
  expect((await request(api.port, { method: 'PUT', target, headers })).status).toBe(507);
  expect(write.mock.calls[0]).toContainEqual(expect.objectContaining({ size: SIZE }));
});
