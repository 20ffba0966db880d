/** Uploads that fail, are resumed or meet a server with unusual responses. */
import { hash } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { describe, expect, it, vi } from 'vitest';

import { parseRateLimit } from '../../../../src/cli/operations/transfer/index.js';
import { ObjectSink } from '../../../../src/cli/operations/transfer/sink/object-sink.js';
import { streamSource } from '../../../../src/cli/operations/transfer/source/other-sources.js';
import { transfer } from '../../../../src/cli/operations/transfer/transfer.js';
import type { WriteOptions } from '../../../../src/shared/client/index.js';
import { bytesOf, s3Error } from '../../../support/doubles/memory-s3.js';
import { copy } from '../../../support/clients/copy.js';
import { matching, Scene } from './scene.js';
import { LARGE, PART, RANGES, RESET, run, sessionsOf } from './scene-copies.js';

describe('an upload', () => {
  const failPart = ({ x }: Scene, failing: number, error: Error = RESET) => {
    const { uploadPart } = x;
    return vi
      .spyOn(x, 'uploadPart')
      .mockImplementation((...call) => (call[3] === failing ? Promise.reject(error) : uploadPart(...call)));
  };

  it.each<[string, (scene: Scene) => unknown, number[]]>([
    ['nothing has changed', () => {}, [3]],
    ['a part was replaced', ({ y }) => [...y.uploads.values()][0]!.parts.set(2, Buffer.alloc(PART)), [2, 3]],
    ['a part is missing', ({ y }) => [...y.uploads.values()][0]!.parts.delete(1), [1, 3]],
    ['it was aborted', ({ y }) => y.uploads.clear(), [1, 2, 3]],
    [
      'its parts cannot be listed',
      ({ y }) => vi.spyOn(y, 'listParts').mockRejectedValue(s3Error(403, 'AccessDenied')),
      [1, 2, 3],
    ],
    ['the source was replaced', ({ x }) => x.set('b/k', LARGE, { etag: 'other' }), [1, 2, 3]],
    ['the source is small now', ({ x }) => x.set('b/k', '2'), []],
  ])(
    'that was interrupted reuses only the parts that are still valid in the next run, and completes: %s',
    async (_, change, numbers) => {
      const scene = new Scene();
      scene.x.set('b/k', LARGE, { etag: 'opaque' });
      const failing = failPart({ x: scene.y } as Scene, 3);
      expect(await run(scene, 'x/b/k', 'y/b/k', {}, RANGES)).toContain('reset');
      failing.mockRestore();
      change(scene);
      const sent = vi.spyOn(scene.y, 'uploadPart');
      await run(scene, 'x/b/k', 'y/b/k', {}, RANGES);
      expect(sent.mock.calls.map((call) => call[3])).toEqual(numbers);
      expect([scene.y.contents, scene.y.uploads.size, sessionsOf(scene)]).toEqual([scene.x.contents, 0, []]);
    },
  );

  it.each([
    [1, RESET],
    [3, s3Error(403, 'Denied')],
    [3, s3Error(404, 'NoSuchUpload')],
  ])('is aborted if part %i fails with %s', async (number, error) => {
    const scene = new Scene(`f=${LARGE}`);
    const created = vi.spyOn(scene.x, 'createUpload');
    failPart(scene, number, error);
    expect(await run(scene, 'f', 'x/b/k', {}, RANGES)).toContain(error.message);
    expect([scene.x.uploads.size, sessionsOf(scene), created.mock.calls.length]).toEqual([
      0,
      [],
      error.message === 'NoSuchUpload' ? 3 : 1,
    ]);
  });

  it.each<[object | Error, string | RegExp]>([
    [{ sizeBytes: LARGE.length }, 'copied'],
    [{ sizeBytes: 1 }, /has 1 bytes instead/],
    [s3Error(403, 'Denied'), 'copied'],
    [s3Error(404, 'Gone'), 'Gone'],
  ])(
    'takes missing part ETags from ListParts, and verifies the object by its size if HEAD is allowed: HEAD gives %j',
    async (head, expected) => {
      const scene = new Scene(`f=${LARGE}`);
      const { uploadPart, completeUpload } = scene.x;
      vi.spyOn(scene.x, 'uploadPart').mockImplementation(async (...call) => ({
        ...(await uploadPart(...call)),
        ...(call[3] === 2 && { etag: '' }),
      }));
      vi.spyOn(scene.x, 'completeUpload').mockImplementation(async (...call) => ({
        ...(await completeUpload(...call)),
        etag: 'opaque',
      }));
      vi.spyOn(scene.x, 'head').mockImplementation(() =>
        head instanceof Error ? Promise.reject(head) : Promise.resolve(head as never),
      );
      expect(await run(scene, 'f', 'x/b/k', {}, RANGES)).toMatch(matching(expected));
    },
  );

  const KMS = { 'x-amz-server-side-encryption': 'aws:kms' };
  const NO_MD5 = '0'.repeat(32);
  const hasContentMd5 = (options?: WriteOptions): boolean => 'content-md5' in (options?.headers ?? {});

  it.each([
    ['only until the bucket has returned an MD5 as ETag', {}, [true, false, false]],
    ['always if the ETags are no MD5s', { etag: NO_MD5 }, [true, true, true]],
    ['always if the bucket encrypts with SSE-KMS', { etag: NO_MD5, headers: KMS }, [true, true, true]],
  ])('to a server that does not check chunks is sent once, with Content-MD5 %s', async (_, response, expected) => {
    const scene = new Scene(`f=${LARGE}`);
    const { put } = scene.x;
    const sent = vi
      .spyOn(scene.x, 'put')
      .mockImplementation(async (...call) => ({ ...(await put(...call)), ...response }));
    for (const key of ['k', 'l', 'm']) expect(await run(scene, 'f', `x/b/${key}`)).toBe('copied');
    expect(sent.mock.calls.map(([, , , options]) => hasContentMd5(options))).toEqual(expected);
  });

  it.each([
    ['is not its MD5', { etag: NO_MD5 }],
    ['has another form than an MD5', { etag: 'opaque' }],
    ['is that of SSE-KMS', { etag: NO_MD5, headers: KMS }],
  ])(
    'is repeated with Content-MD5 if the returned ETag %s, and later uploads send Content-MD5 at once',
    async (_, response) => {
      const scene = new Scene(`f=${LARGE}`);
      await run(scene, 'f', 'x/b/first');
      const { put } = scene.x;
      const sent = vi
        .spyOn(scene.x, 'put')
        .mockImplementation(async (...call) => ({ ...(await put(...call)), ...response }));
      for (const key of ['k', 'l']) expect(await run(scene, 'f', `x/b/${key}`, { keepsExisting: true })).toBe('copied');
      expect(sent.mock.calls.map(([, , , options]) => hasContentMd5(options))).toEqual([false, true, true]);
    },
  );

  it.each([
    ['applies by default', '', [false, true, true, true]],
    ['is asked to apply', 'key', [true, true, true]],
  ])(
    'has a Content-MD5 for each part if the server does not check chunks and %s SSE-KMS',
    async (_, stamp, expected) => {
      const scene = new Scene(`f=${LARGE}`);
      vi.spyOn(scene.x, 'encryptionStamp').mockReturnValue(stamp);
      const sent = vi.spyOn(scene.x, 'uploadPart').mockImplementation(async (_bucket, _key, _id, _number, body) => {
        await bytesOf(body);
        return { etag: NO_MD5, versionId: undefined, headers: KMS };
      });
      vi.spyOn(scene.x, 'completeUpload').mockResolvedValue({
        etag: `${NO_MD5}-3`,
        versionId: undefined,
        headers: KMS,
      });
      vi.spyOn(scene.x, 'head').mockResolvedValue({ sizeBytes: LARGE.length } as never);
      expect(await run(scene, 'f', 'x/b/k', {}, RANGES)).toBe('copied');
      expect(sent.mock.calls.map((call) => hasContentMd5(call.at(5) as WriteOptions))).toEqual(expected);
    },
  );

  it.each([
    ['only until the bucket has returned an MD5 as ETag', {}, [true, false, false]],
    ['always if the bucket encrypts with SSE-KMS', { headers: KMS }, [true, true, true]],
    ['always if the ETags have another form than an MD5', { etag: `${NO_MD5}-1` }, [true, true, true]],
  ])('over TLS is sent in signed chunks %s', async (_, response, expected) => {
    const scene = new Scene(`f=${LARGE}`);
    const { put } = scene.x;
    const sent = vi
      .spyOn(scene.x, 'put')
      .mockImplementation(async (...call) => ({ ...(await put(...call)), ...response }));
    vi.spyOn(scene.x, 'checksChunksOverTls').mockResolvedValue(true);
    for (const key of ['k', 'l', 'm']) expect(await run(scene, 'f', `x/b/${key}`)).toBe('copied');
    expect(sent.mock.calls.map(([, , body]) => 'isSigned' in body && body.isSigned)).toEqual(expected);
  });

  it('over TLS with an encryption flag is sent in signed chunks, although the bucket has returned MD5s as ETags', async () => {
    const scene = new Scene(`f=${LARGE}`);
    vi.spyOn(scene.x, 'checksChunksOverTls').mockResolvedValue(true);
    await run(scene, 'f', 'x/b/plain');
    const sent = vi.spyOn(scene.x, 'put');
    vi.spyOn(scene.x, 'encryptionStamp').mockReturnValue('key');
    await run(scene, 'f', 'x/b/secret');
    expect(sent.mock.calls.map(([, , body]) => body)).toMatchObject([{ isSigned: true }]);
  });

  it.each([
    ['in one request', 'f', { isMultipartDisabled: true }],
    ['on the server', 'x/b/other', {}],
  ])(
    'aborts the multipart upload that an earlier run has left, even if the new copy is made %s',
    async (_, from, context) => {
      const scene = new Scene(`f=${LARGE} x/b/other`);
      failPart(scene, 3);
      await run(scene, 'f', 'x/b/k', {}, RANGES);
      expect(scene.x.uploads.size).toBe(1);
      expect([await run(scene, from, 'x/b/k', {}, context), scene.x.uploads.size]).toEqual(['copied', 0]);
    },
  );

  it.each([
    [false, false, 'md5'],
    [true, false, 'crc32'],
    [false, true, 'crc32'],
  ])(
    'computes MD5 only for a single PUT to a server that does not verify chunk signatures, and otherwise CRC32 (server verifies: %s, multipart: %s)',
    async (hasVerifiedChunks, isBuffered, name) => {
      const scene = new Scene(`f=${LARGE}`);
      scene.y.hasVerifiedChunks = hasVerifiedChunks;
      scene.x.set('b/k', LARGE, { etag: '' });
      const context = scene.context(isBuffered ? RANGES : { partSizeBytes: LARGE.length });
      const put = vi.spyOn(scene.y, 'put');
      const evidence = await copy(scene.at(isBuffered ? 'x/b/k' : 'f'), scene.at('y/b/k'), context);
      expect([evidence?.segments.map((each) => each.name), put.mock.calls.length]).toEqual([[name], +!isBuffered]);
    },
  );

  it('in buffered parts succeeds although the server returns an ETag that cannot be verified', async () => {
    const scene = new Scene(`x/b/k=${LARGE}`);
    const { completeUpload } = scene.y;
    vi.spyOn(scene.y, 'completeUpload').mockImplementation(async (...call) => ({
      ...(await completeUpload(...call)),
      etag: 'opaque',
    }));
    expect(await run(scene, 'x/b/k', 'y/b/k', {}, RANGES)).toBe('copied');
  });

  it.each([
    ['f', 'put'],
    ['x/b/other', 'copy'],
  ] as const)(
    'from %s with --no-overwrite is skipped if the target exists, but fails on any other refusal',
    async (from, call) => {
      const scene = new Scene(`f=${LARGE} x/b/other x/b/k`);
      expect([await run(scene, from, 'x/b/k', { keepsExisting: true }), scene.x.contents[0]]).toEqual([
        'skipped',
        'b/k=1',
      ]);
      const spy = vi.spyOn(scene.x, call).mockRejectedValue(s3Error(403, 'Denied'));
      expect([await run(scene, from, 'x/b/l', { keepsExisting: true }), spy.mock.calls.length]).toEqual(['Denied', 1]);
    },
  );

  it('of a file that is rewritten meanwhile sends the new content', async () => {
    const scene = new Scene(`f=${LARGE}`);
    const other = `x${LARGE.slice(1)}`;
    const onBytes = vi.fn().mockImplementationOnce(() => scene.add(`f=${other}`));
    await run(scene, 'f', 'x/b/k', { onBytes }, RANGES);
    expect(scene.x.contents[0]?.slice(0, 6)).toBe(`b/k=${other.slice(0, 2)}`);
  });

  it('of a stream reports a failed part without waiting for more input, and closes the stream', async () => {
    const [scene, input] = [new Scene(), new PassThrough()];
    const context = scene.context({ partSizeBytes: 2 });
    failPart(scene, 1, s3Error(403, 'Denied'));
    input.write('ab');
    const sink = new ObjectSink(scene.x.at('b/k'), { headers: {} }, context);
    await expect(transfer(streamSource('s', input), sink, context)).rejects.toThrow('Denied');
    input.write('cd');
    await vi.waitUntil(() => input.destroyed, { interval: 1 });
  });

  it.each([
    [undefined, 'x.invalid', false, 5001],
    [undefined, 'x.invalid', true, 5002],
    [undefined, 'a.r2.cloudflarestorage.com', false, 5002],
    [5002, 'x.invalid', false, 5002],
  ])(
    'uses larger parts after the 5,000th only for a stream of unknown size, unless the part size is fixed or the host is R2: %s bytes to %s, fixed: %s',
    async (sizeBytes, host, hasFixedParts, count) => {
      const scene = new Scene();
      const context = scene.context({ partSizeBytes: 1 });
      const numbers: number[] = [];
      Object.assign(scene.x, {
        alias: { url: `https://${host}` },
        uploadPart: (...call: unknown[]) =>
          Promise.resolve({ etag: hash('md5', String(numbers.push(call[3] as number))) }),
        completeUpload: () => Promise.reject(s3Error(403, 'Denied')),
      });
      const source = { ...streamSource('s', Readable.from([Buffer.alloc(5002)])), sizeBytes };
      const sink = new ObjectSink(scene.x.at('b/k'), { headers: {}, hasFixedParts }, context);
      await expect(transfer(source, sink, { ...context, uploadLimit: parseRateLimit('1GiB/s', '') })).rejects.toThrow(
        'Denied',
      );
      expect(numbers.at(-1)).toBe(count);
    },
  );

  it('of a source that must be read in order is sent in buffered parts', async () => {
    const scene = new Scene(`x/b/k=${LARGE}`);
    const [get, head] = [vi.spyOn(scene.x, 'get'), vi.spyOn(scene.y, 'head')];
    await run(scene, 'x/b/k', 'y/b/k', {}, RANGES);
    expect([get.mock.calls.length, head.mock.calls.length, scene.y.contents]).toEqual([1, 0, scene.x.contents]);
    failPart({ x: scene.y } as Scene, 2, s3Error(403, 'Denied'));
    expect([await run(scene, 'x/b/k', 'y/b/l', {}, RANGES), scene.y.uploads.size]).toEqual(['Denied', 0]);
  });
});
