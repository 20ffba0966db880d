/** What a response omits is unknown, and bytes other than the requested ones are refused. */
import { buffer, text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { knownSize, type GetOptions } from '../../../src/shared/client/index.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const DATA = '0123456789';
const whole = answer(200, DATA, { 'content-length': '10', etag: '"a-2"' });
const partial = (range: string, body: string): Reply =>
  answer(206, body, { 'content-length': String(body.length), ...(range && { 'content-range': `bytes ${range}` }) });

it('the client leaves an absent size and time unknown', async () => {
  await withServer([answer(200, '', { 'last-modified': 'soon' })], async (s3) => {
    const head = await s3.head('bkt', 'k');
    expect(head).toMatchObject({ sizeBytes: undefined, modifiedAt: undefined, etag: '' });
    expect(() => knownSize(head)).toThrow(/size of `k` is unknown/);
  });
});

describe('a range', () => {
  it.each<[GetOptions, Reply, number, string]>([
    [{ range: { first: 2, last: 4 } }, partial('2-4/10', '234'), 2, '234'],
    [{ range: { first: 2, last: 4 } }, partial('2-4/*', '234'), 2, '234'],
    [{ range: { first: 7, last: 99 } }, partial('7-9/10', '789'), 7, '789'],
    [{ range: { first: -3 } }, partial('7-9/10', '789'), 7, '789'],
    [{ range: { first: -30 } }, whole, 0, DATA],
    [{ range: { first: 0, last: 9 } }, whole, 0, DATA],
    [{ range: { first: 7 }, acceptsWholeObject: true }, whole, 0, DATA],
    [{ partNumber: 2 }, partial('5-9/10', '56789'), 5, '56789'],
  ])(
    'is returned with its offset and length if the response matches the request: %j',
    async (options, reply, firstByte, expected) => {
      await withServer([reply], async (s3) => {
        const object = await s3.get('bkt', 'k', options);
        expect([object.firstByte, object.bodyBytes, await text(object.body)]).toEqual([
          firstByte,
          expected.length,
          expected,
        ]);
      });
    },
  );

  it.each<[string, GetOptions, Reply]>([
    ['ignored', { range: { first: 7 } }, whole],
    ['ignored at the start', { range: { first: 0, last: 3 } }, whole],
    ['an ignored part', { partNumber: 1 }, whole],
    ['moved', { range: { first: 2, last: 4 }, acceptsWholeObject: true }, partial('3-5/10', '345')],
    ['shortened', { range: { first: 2 } }, partial('2-4/10', '234')],
    ['not described', { range: { first: 2, last: 4 } }, partial('', '234')],
    ['of another length', { range: { first: 2, last: 4 } }, partial('2-4/10', DATA)],
    ['not requested', {}, partial('0-2/10', '012')],
  ])('is refused if the response does not cover exactly the requested bytes: %s', async (_, options, reply) => {
    await withServer([reply], (s3) => expect(s3.get('bkt', 'k', options)).rejects.toThrow(/was answered with/));
  });
});

describe('content coding', () => {
  const PACKED = gzipSync(DATA);
  const sending =
    (body: Buffer | string, headers: Record<string, string>): Reply =>
    (_request, response) =>
      void response.writeHead(200, headers).end(body);
  const GZIP = { 'content-encoding': 'gzip', etag: '"a"' };

  it.each([{ 'content-length': String(PACKED.length) }, {}])(
    'of an object that is stored with gzip is not decoded, with or without Content-Length: %j',
    async (length) => {
      await withServer([sending(PACKED, { ...GZIP, ...length })], async (s3) => {
        expect(await buffer((await s3.get('bkt', 'k')).body)).toEqual(PACKED);
      });
    },
  );

  it.each([
    ['compressed', [sending(PACKED, GZIP), whole]],
    ['compressed', [sending(PACKED, { ...GZIP, etag: 'W/"a"' })]],
    ['decompressed', [sending(DATA, { etag: '"a"' }), sending('', GZIP)]],
  ])('is refused if a proxy has %s the object', async (word, replies) => {
    await withServer(replies, (s3) => expect(s3.get('bkt', 'k')).rejects.toThrow(`was ${word}`));
  });

  it('of an XML response, as opposed to an object, is decoded', async () => {
    await withServer([sending(gzipSync('<LocationConstraint>r</LocationConstraint>'), GZIP)], async (s3) => {
      expect(await s3.locationOf('bkt')).toBe('r');
    });
  });
});

describe('a listing', () => {
  const STATE = '<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>';
  it.each([
    ['listObjects', 'ListBucketResult', 'NextContinuationToken', 'Contents'],
    ['listVersions', 'ListVersionsResult', 'NextKeyMarker', 'Version'],
    ['listUploads', 'ListMultipartUploadsResult', 'NextKeyMarker', 'Upload'],
  ] as const)('of %s skips empty pages', async (list, root, marker, row) => {
    const page = (content: string): Reply => answer(200, `<${root}>${content}</${root}>`);
    const empty = (name: string): Reply => page(`<IsTruncated>true</IsTruncated><${marker}>${name}</${marker}>`);
    await withServer([empty('a'), empty('b'), page(`<${row}><Key>k</Key>${STATE}</${row}>`)], async (s3) => {
      expect((await s3[list]('bkt', { maxKeys: 1 })).entries).toMatchObject([{ key: 'k' }]);
    });
  });

  it('fails if an object has a valid size neither in the listing nor in its HEAD response', async () => {
    const page = answer(200, '<ListBucketResult><Contents><Key>k</Key><Size>1x</Size></Contents></ListBucketResult>');
    await withServer([page, answer(200)], (s3) => expect(s3.listObjects('bkt')).rejects.toThrow(/is unknown/));
  });
});
