/** Requests of installed clients that MinIO accepts, and the checks that still apply to them. */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openApi, type ApiFixture } from '../../support/servers/api-fixture.js';
import { md5, presign, rawRequest, request, sign, type RawResponse } from '../../support/clients/requester.js';

let api: ApiFixture;
const send = (method: string, target: string, body = '', headers: Record<string, string> = {}): Promise<RawResponse> =>
  request(api.port, { method, target, body, headers });
const follow = (
  method: string,
  target: string,
  headers: Record<string, string> = {},
  body = '',
): Promise<RawResponse> => rawRequest(api.port, { method, target, headers: { host: '127.0.0.1', ...headers }, body });

beforeAll(async () => {
  api = await openApi({ domains: ['example.test'] });
  await send('PUT', '/photos');
  await send('PUT', '/photos/cat', 'meow');
});
afterAll(() => api.close());

/** A presigned PUT whose signed header is only in the query. */
function putWithQueryHeader(path: string, name: string, value: string): Promise<RawResponse> {
  const query = `${name}=${encodeURIComponent(value)}`;
  return follow('PUT', presign({ method: 'PUT', path, query, signedHeaders: { [name]: value } }));
}

it('a signed header that a presigned URL carries as a query parameter is applied and validated like a real header', async () => {
  expect((await putWithQueryHeader('/photos/typed', 'content-type', 'text/csv')).status).toBe(200);
  expect((await send('HEAD', '/photos/typed')).headers['content-type']).toBe('text/csv');
  expect((await putWithQueryHeader('/photos/a', 'content-md5', md5('other'))).code).toBe('BadDigest');
  expect((await putWithQueryHeader('/photos/a', 'x-amz-meta-a', 'a'.repeat(3000))).code).toBe('MetadataTooLarge');
  expect((await putWithQueryHeader('/photos/a', 'content-type', 'a\nb')).code).toBe('InvalidArgument');
});

it('BlockPublicAcls also refuses an x-amz-acl that is given in the query', async () => {
  await send('PUT', '/blocked');
  const block =
    '<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>';
  await send('PUT', '/blocked?publicAccessBlock', block);
  expect((await putWithQueryHeader('/blocked/a', 'x-amz-acl', 'public-read')).status).toBe(403);
  const hoisted = presign({ method: 'PUT', path: '/blocked/a', query: 'x-amz-acl=public-read' });
  expect((await follow('PUT', hoisted)).status).toBe(403);
});

it.each(['0', '3'])(
  'a presigned PUT with a signed Content-Length of %s is refused if it sends a chunked body instead',
  async (length) => {
    const signedHeaders = { 'content-length': length };
    const target = presign({ method: 'PUT', path: '/photos/a', query: `content-length=${length}`, signedHeaders });
    expect((await follow('PUT', target, { 'transfer-encoding': 'chunked' }, '4\r\nlong\r\n0\r\n\r\n')).status).toBe(
      403,
    );
  },
);

it('the server verifies a presigned URL even if the request also has a non-S3 Authorization header, such as a bearer token', async () => {
  const foreign = { authorization: 'Bearer application' };
  const target = presign({ method: 'GET', path: '/photos/cat' });
  expect((await follow('GET', target, foreign)).body).toBe('meow');
  expect((await follow('GET', target.replace('/cat', '/dog'), foreign)).code).toBe('SignatureDoesNotMatch');
});

it('the server treats a URL with a signature of a CDN as anonymous', async () => {
  await send('PUT', '/public');
  await send('PUT', '/public/cat', 'meow');
  const query = '?Expires=1&Signature=abc&Key-Pair-Id=K';
  expect((await follow('GET', `/public/cat${query}`)).code).toBe('AccessDenied');
  const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::public/*' }];
  await send('PUT', '/public?policy', JSON.stringify({ Version: '2012-10-17', Statement }));
  expect((await follow('GET', `/public/cat${query}`)).body).toBe('meow');
});

it('the server accepts a signature for the wrong region only in requests that discover the region', async () => {
  const inRegion = (target: string, region = 'eu-west-1'): Promise<RawResponse> =>
    request(api.port, { method: 'GET', target, region });
  expect((await inRegion('/photos?location')).body).toContain('>us-east-1<');
  expect(await inRegion('/photos/cat?location')).toMatchObject({
    code: 'AuthorizationHeaderMalformed',
    headers: { 'x-amz-bucket-region': 'us-east-1' },
  });
  expect((await inRegion('/photos/cat', 'US')).body).toBe('meow');
});

it('the server serves path-style requests to the host name minio.DOMAIN', async () => {
  const { headers } = sign({ method: 'GET', target: '/photos/cat', headers: { host: 'minio.example.test' } });
  expect((await follow('GET', '/photos/cat', headers)).body).toBe('meow');
});

it.each(['md5', 'sha512'])('the server verifies an %s checksum', async (name) => {
  const headers = { [`x-amz-checksum-${name}`]: createHash(name).update('right').digest('base64') };
  expect((await send('PUT', '/photos/summed', 'right', headers)).status).toBe(200);
  expect((await send('PUT', '/photos/summed', 'wrong', headers)).code).toBe('BadDigest');
});

it.each([
  ['<StorageClass>STANDARD</StorageClass><Owner><ID>a</ID></Owner>', 200],
  ['<Version>1</Version>', 400],
  ['<VersonId>1</VersonId>', 400],
  ['<Etag>1</Etag>', 400],
])(
  'DeleteObjects ignores the listing fields in an entry, and refuses a misspelt VersionId or ETag: %s',
  async (elements, status) => {
    const body = `\n <?xml version="1.0"?><Delete><Object><Key>gone</Key>${elements}</Object></Delete>`;
    expect((await send('POST', '/photos?delete', body, { 'content-md5': md5(body) })).status).toBe(status);
  },
);
