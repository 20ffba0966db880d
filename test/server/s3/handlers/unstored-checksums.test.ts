/** The on-disk format cannot store some checksum types. Each operation either verifies and returns them, or fails. */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request, type RawResponse } from '../../../support/clients/requester.js';

type Headers = Record<string, string>;
let api: ApiFixture;
const send = (method: string, target: string, body = '', headers: Headers = {}): Promise<RawResponse> =>
  request(api.port, { method, target, body, headers });

beforeAll(async () => {
  api = await openApi();
  await send('PUT', '/files');
  await send('PUT', '/files/source', 'hello');
});
afterAll(() => api.close());

async function uploadPart(headers: Headers = {}, body = 'hello') {
  const id = /<UploadId>(.*?)</.exec((await send('POST', '/files/key?uploads')).body)![1]!;
  const part = await send('PUT', `/files/key?partNumber=1&uploadId=${id}`, body, headers);
  const complete = (element: string, more?: Headers): Promise<RawResponse> => {
    const entry = `<Part><PartNumber>1</PartNumber><ETag>${part.headers['etag']}</ETag>${element}</Part>`;
    return send(
      'POST',
      `/files/key?uploadId=${id}`,
      `<CompleteMultipartUpload>${entry}</CompleteMultipartUpload>`,
      more,
    );
  };
  return { part, complete };
}

const COPY = { 'x-amz-copy-source': '/files/source' };
const EMPTY_TAR = '\0'.repeat(1024);
type Routes = Record<string, (headers: Headers) => Promise<RawResponse>>;
const WITH_DATA: Routes = {
  PutObject: (headers) => send('PUT', '/files/key', EMPTY_TAR, headers),
  UploadPart: async (headers) => (await uploadPart(headers, EMPTY_TAR)).part,
  archive: (headers) =>
    send('PUT', '/files/key', EMPTY_TAR, { ...headers, 'x-amz-meta-snowball-auto-extract': 'true' }),
};
const WITHOUT_DATA: Routes = {
  CreateMultipartUpload: (headers) => send('POST', '/files/key?uploads', '', headers),
  CompleteMultipartUpload: async (headers) => (await uploadPart()).complete('', headers),
  CopyObject: (headers) => send('PUT', '/files/key', '', { ...headers, ...COPY }),
  UploadPartCopy: async (headers) => (await uploadPart({ ...headers, ...COPY }, '')).part,
};

describe.each(['MD5', 'SHA512'])('a checksum of type %s, which the drive format cannot store,', (name) => {
  const header = `x-amz-checksum-${name.toLowerCase()}`;
  const value = createHash(name).update(EMPTY_TAR).digest('base64');

  it.each(Object.entries(WITH_DATA))('is accepted and returned in the response to %s', async (_, route) => {
    expect((await route({ [header]: value, 'x-amz-checksum-algorithm': name })).headers[header]).toBe(value);
  });

  it.each(Object.entries(WITHOUT_DATA))(
    'is refused by a request without data to verify it against: %s',
    async (_, route) => {
      expect((await route({ [header]: value })).code).toBe('InvalidArgument');
    },
  );

  it('is compared with the checksum of the uploaded part if CompleteMultipartUpload lists it', async () => {
    const { complete } = await uploadPart({ [header]: value }, EMPTY_TAR);
    expect((await complete(`<Checksum${name}>AAAA</Checksum${name}>`)).code).toBe('InvalidPart');
    expect((await complete('<ChecksumXXHASH3>AAAA</ChecksumXXHASH3>')).code).toBe('InvalidArgument');
    expect((await complete(`<Checksum${name}>${value}</Checksum${name}><ChecksumXXHASH3/>`)).status).toBe(200);
  });
});

it.each(Object.entries({ ...WITH_DATA, ...WITHOUT_DATA }))(
  '%s returns InvalidArgument for a checksum of an unknown algorithm, or an algorithm without its value',
  async (_, route) => {
    for (const [name, value] of [
      ['x-amz-checksum-xxhash64', 'AAAA'],
      ['x-amz-checksum-algorithm', 'XXHASH64'],
      ['x-amz-checksum-algorithm', 'SHA512'],
      ['x-amz-sdk-checksum-algorithm', 'FUTURE'],
    ] as const)
      expect((await route({ [name]: value })).code, `${name}: ${value}`).toBe('InvalidArgument');
  },
);
