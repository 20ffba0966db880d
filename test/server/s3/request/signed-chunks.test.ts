// @module-tag long
/** Large bodies in signed chunks, whose hashes are computed in a digest thread while the body is written. */
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseKmsKeys, type CompressionRules } from '../../../../src/engine/content/index.js';
import { ChunkParser } from '../../../../src/server/s3/signature/sigv4/chunk-parser.js';
import { crc } from '../../../../src/shared/hash/index.js';
import { encodeChunks, md5, rawRequest, request, sha256, sign } from '../../../support/clients/requester.js';
import type { ChunkPlan } from '../../../support/clients/requester.js';
import { openApiOn } from '../../../support/servers/api-fixture.js';

const CONTENT = randomBytes(1_300_000);
/** Chunks that end within a block, span blocks, and are too small to be passed to a thread. */
const SIZES = [65_536, 100, 70_000, 1_000_000, 8192, 1, 65_536];
const SEALED = { 'x-amz-server-side-encryption': 'AES256' };

let api: Awaited<ReturnType<typeof openApiOn>>;
let archive: Buffer;

beforeAll(async () => {
  const kms = parseKmsKeys({ secret: `a-key:${Buffer.alloc(32, 7).toString('base64')}` });
  const rules: CompressionRules = { extensions: ['.txt'], types: [], includesEncrypted: true };
  api = await openApiOn('drives', { kms, compression: () => rules });
  await api.store.makeBucket('photos', {});
  const tar = pack();
  tar.entry({ name: 'extracted' }, CONTENT);
  tar.finalize();
  archive = await buffer(tar);
});
afterAll(() => api.close());

const send = (method: string, target: string, headers = {}) =>
  request(api.port, { method, target, headers, timeMs: Date.now() });

function split(data: Buffer): Buffer[] {
  let end = 0;
  return [...SIZES.map((size) => data.subarray(end, (end += size))), data.subarray(end)];
}

interface Fault extends Partial<ChunkPlan> {
  /** Changes a byte of this chunk after it was signed. The trailer has the checksum of the changed data. */
  readonly forgedChunk?: number;
}

function upload(target: string, data: Buffer, headers: object, { forgedChunk, ...fault }: Fault) {
  const seed = sign({
    method: 'PUT',
    target,
    timeMs: Date.now(),
    payloadHash: 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER',
    headers: { 'x-amz-decoded-content-length': `${data.length}`, 'x-amz-trailer': 'x-amz-checksum-crc32', ...headers },
  });
  const [chunks, sent] = [split(data), Buffer.from(data)];
  const forged = split(sent)[forgedChunk ?? -1];
  if (forged) forged[0]! ^= 1;
  const trailers = [`x-amz-checksum-crc32:${Buffer.from(crc('crc32', sent)).toString('base64')}`];
  const body = encodeChunks(seed, { chunks, isSigned: true, trailers, ...fault });
  if (forged) body.set(forged, body.indexOf(chunks[forgedChunk!]!));
  const length = { 'content-length': `${body.length}` };
  return rawRequest(api.port, { method: 'PUT', target, headers: { ...seed.headers, ...length }, body });
}

const FAULTS: readonly (readonly [string, Fault])[] = [
  ['the signature of the first chunk', { corruptChunk: 0 }],
  ['the signature of a middle chunk', { corruptChunk: 3 }],
  ['the signature of the last chunk with data', { corruptChunk: SIZES.length }],
  ['the signature of the final empty chunk', { corruptChunk: SIZES.length + 1 }],
  ['the signature of the trailer', { corruptTrailer: true }],
  // A wrong signature also breaks that of the next chunk, so only forged data shows that each chunk is hashed.
  ['the data of the first chunk', { forgedChunk: 0 }],
  ['the data of a middle chunk', { forgedChunk: 3 }],
  ['the data of the last chunk', { forgedChunk: SIZES.length }],
];
const REFUSED = { status: 403, code: 'SignatureDoesNotMatch' };
const ETAG = `"${Buffer.from(md5(CONTENT), 'base64').toString('hex')}"`;

describe.each([
  ['unchanged', 'plain', {}],
  ['encrypted', 'sealed', SEALED],
  ['compressed', 'packed.txt', {}],
  ['compressed and encrypted', 'both.txt', SEALED],
])('content that is stored %s', (_, key, headers) => {
  it('becomes an object only if every signature matches', async () => {
    const target = `/photos/${key}`;
    for (const [name, fault] of FAULTS) {
      expect(await upload(target, CONTENT, headers, fault), name).toMatchObject(REFUSED);
      expect((await send('HEAD', target)).status, name).toBe(404);
    }
    expect(await upload(target, CONTENT, headers, {})).toMatchObject({ status: 200, headers: { etag: ETAG } });
  });

  it('becomes a part only if every signature matches', async () => {
    const begun = await send('POST', `/photos/${key}?uploads`, { ...headers, 'x-amz-checksum-algorithm': 'CRC32' });
    const parts = `/photos/${key}?uploadId=${/<UploadId>(.*?)</.exec(begun.body)![1]}`;
    for (const [name, fault] of FAULTS) {
      expect(await upload(`${parts}&partNumber=1`, CONTENT, {}, fault), name).toMatchObject(REFUSED);
      expect((await send('GET', parts)).body, name).not.toContain('<Part>');
    }
    expect((await upload(`${parts}&partNumber=1`, CONTENT, {}, {})).status).toBe(200);
    expect((await send('GET', parts)).body).toContain('<Part>');
  });
});

it('an archive is extracted only if every signature matches', async () => {
  const headers = { 'x-amz-meta-snowball-auto-extract': 'true' };
  for (const [name, fault] of FAULTS) {
    expect(await upload('/photos/files.tar', archive, headers, fault), name).toMatchObject(REFUSED);
    expect((await send('HEAD', '/photos/extracted')).status, name).toBe(404);
  }
  expect((await upload('/photos/files.tar', archive, headers, {})).status).toBe(200);
  expect((await send('HEAD', '/photos/extracted')).headers['etag']).toBe(ETAG);
});

it('the chunk parser hands only large chunks to the hashing thread, and confirms no signature while a hash is missing', () => {
  const seed = sign({ method: 'PUT', target: '/photos/key' });
  const parser = new ChunkParser({ seed, trailerNames: [], size: CONTENT.length });
  const signatures = parser.signatures!;
  signatures.delegate();
  parser.feed(encodeChunks(seed, { chunks: split(CONTENT), isSigned: true }));
  parser.finish();
  const ranges = signatures.takeRanges();
  expect(ranges.map(({ length }) => length).slice(0, -1)).toEqual(SIZES.filter((size) => size >= 8192));
  for (const { start, length } of ranges) {
    expect(() => signatures.confirm()).toThrow('every signed chunk');
    signatures.onHash(sha256(CONTENT.subarray(start, start + length)));
  }
  signatures.confirm();
});
