import { createHash, createHmac } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clientSize, isCompressed } from '../../../../src/engine/content/index.js';
import { readForm } from '../../../../src/server/s3/form/reader.js';
import { ACCESS_KEY, NOW_MS, openApi, SECRET_KEY, type ApiFixture } from '../../../support/servers/api-fixture.js';

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi({ compression: () => ({ extensions: ['.txt'], types: [], includesEncrypted: false }) });
  await api.store.makeBucket('photos', {});
});
afterAll(() => api.close());

const hmac = (key: string | Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
const CREDENTIAL = `${ACCESS_KEY}/20260504/us-east-1/s3/aws4_request`;
const VERSION_4 = {
  'x-amz-algorithm': 'AWS4-HMAC-SHA256',
  'x-amz-credential': CREDENTIAL,
  'x-amz-date': '20260504T120000Z',
};

type Fields = Record<string, string>;
const exactly = (fields: Fields): unknown[] => Object.entries(fields).map(([name, value]) => ({ [name]: value }));

function signed(document: unknown): Fields {
  const policy = Buffer.from(typeof document === 'string' ? document : JSON.stringify(document)).toString('base64');
  const key = ['20260504', 'us-east-1', 's3', 'aws4_request'].reduce<string | Buffer>(hmac, `AWS4${SECRET_KEY}`);
  return { ...VERSION_4, policy, 'x-amz-signature': hmac(key, policy).toString('hex') };
}

/** A signed form whose policy has `conditions`. By default they match the fields exactly. */
function allowed(fields: Fields, conditions: readonly unknown[] = exactly(fields)): Fields {
  return {
    ...fields,
    ...signed({
      expiration: '2026-05-04T13:00:00Z',
      conditions: [{ bucket: 'photos' }, ...exactly(VERSION_4), ...conditions],
    }),
  };
}

interface Sent {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly code: string | undefined;
}

async function post(
  fields: Fields,
  file: { bytes?: string | Buffer; name?: string; more?: Fields; bucket?: string; headers?: Fields } = {},
): Promise<Sent> {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields)) form.append(name, value);
  form.append('file', new Blob([file.bytes ?? 'hello']), file.name ?? 'cat.jpg');
  for (const [name, value] of Object.entries(file.more ?? {})) form.append(name, value);
  const answer = await fetch(`http://127.0.0.1:${api.port}/${file.bucket ?? 'photos'}`, {
    method: 'POST',
    body: form,
    headers: file.headers ?? {},
    redirect: 'manual',
  });
  const text = await answer.text();
  return { status: answer.status, headers: answer.headers, text, code: /<Code>(.*)<\/Code>/.exec(text)?.[1] };
}

const stat = (key: string) => api.store.stat('photos', key, {});

describe('a form upload', () => {
  it('is stored with the metadata in its fields', async () => {
    const fields = {
      key: 'a/${filename}',
      'Content-Type': 'image/jpeg',
      'x-amz-meta-by': 'Zoë',
      'Cache-Control': 'no-cache',
      'x-amz-checksum-crc32': 'NhCmhg==',
      tagging: '<Tagging><TagSet><Tag><Key>a</Key><Value>b c</Value></Tag></TagSet></Tagging>',
      'x-ignore-me': 'x',
    };
    const answer = await post(allowed(fields, [['starts-with', '$key', 'a/'], ...exactly(fields).slice(1, -1)]), {
      name: 'C:\\photos\\cät.jpg',
    });
    expect(answer).toMatchObject({ status: 204, text: '' });
    expect(answer.headers.get('etag')).toBe('"5d41402abc4b2a76b9719d911017c592"');
    expect(answer.headers.get('location')).toBe(`http://127.0.0.1:${api.port}/photos/a/c%C3%A4t.jpg`);
    const { metaUser, size } = await stat('a/cät.jpg');
    expect(size).toBe(5);
    expect(Object.fromEntries(metaUser)).toMatchObject({
      'content-type': 'image/jpeg',
      'X-Amz-Meta-By': 'Zoë',
      'cache-control': 'no-cache',
      'X-Amz-Tagging': 'a=b%20c',
    });
  });

  it("gets the content type of its key's extension if the form names none", async () => {
    for (const [key, type] of [
      ['cat.PNG', 'image/png'],
      ['cat', 'application/octet-stream'],
    ] as const) {
      await post(allowed({ key }));
      expect((await stat(key)).metaUser.get('content-type')).toBe(type);
    }
  });

  it('is stored completely, at any size', async () => {
    for (const size of [0, 1, 262_144, 1_048_577, 9_000_000]) {
      const bytes = Buffer.alloc(size, '\r\n--x');
      const { status, headers } = await post(allowed({ key: `size-${size}` }), { bytes });
      expect(status).toBe(204);
      expect(headers.get('etag')).toBe(`"${createHash('md5').update(bytes).digest('hex')}"`);
      expect((await stat(`size-${size}`)).size).toBe(size);
    }
  });

  it('is compressed according to its name, even if its size is not known in advance', async () => {
    for (const size of [5000, 1_048_577]) {
      const bytes = Buffer.alloc(size, 'a line of text\n');
      const { headers } = await post(allowed({ key: `${size}.txt` }), { bytes });
      expect(headers.get('etag')).toBe(`"${createHash('md5').update(bytes).digest('hex')}"`);
      const kept = await stat(`${size}.txt`);
      expect([isCompressed(kept), clientSize(kept)]).toEqual([true, size]);
      expect(kept.size).toBeLessThan(size / 10);
    }
  });

  it('gets the response that the form requests', async () => {
    expect(await post(allowed({ key: 'k', success_action_status: '200' }))).toMatchObject({ status: 200, text: '' });
    expect(await post(allowed({ key: 'k', success_action_status: '404' }))).toMatchObject({ status: 204 });
    const created = await post(allowed({ key: 'k&k', success_action_status: '201' }));
    expect(created.status).toBe(201);
    expect(created.text).toContain(
      `<PostResponse><Location>http://127.0.0.1:${api.port}/photos/k%26k</Location><Bucket>photos</Bucket><Key>k&amp;k</Key><ETag>&#34;5d41402a`,
    );
    const behindTls = await post(allowed({ key: 'k' }), { headers: { 'x-forwarded-proto': 'https' } });
    expect(behindTls.headers.get('location')).toBe(`https://127.0.0.1:${api.port}/photos/k`);
    const sentOn = await post(allowed({ key: 'k', success_action_redirect: 'https://example.com/done?x=1' }));
    expect(sentOn.status).toBe(303);
    expect(sentOn.headers.get('location')).toBe(
      'https://example.com/done?x=1&bucket=photos&key=k&etag=%225d41402abc4b2a76b9719d911017c592%22',
    );
    expect(await post(allowed({ key: 'k', success_action_redirect: 'nowhere' }))).toMatchObject({ status: 204 });
  });

  it('may be signed with version 2', async () => {
    const policy = Buffer.from(
      JSON.stringify({ expiration: '2026-05-04T13:00:00.000Z', conditions: [{ bucket: 'photos' }, { key: 'old' }] }),
    ).toString('base64');
    const signature = createHmac('sha1', SECRET_KEY).update(policy).digest('base64');
    expect(await post({ key: 'old', AWSAccessKeyId: ACCESS_KEY, policy, signature })).toMatchObject({ status: 204 });
    expect(
      await post({ key: 'old', AWSAccessKeyId: ACCESS_KEY, policy, signature: `A${signature.slice(1)}` }),
    ).toMatchObject({ status: 403, code: 'SignatureDoesNotMatch' });
    expect(await post({ key: 'old', AWSAccessKeyId: 'nobody', policy, signature })).toMatchObject({
      status: 403,
      code: 'InvalidAccessKeyId',
    });
    expect(await post({ key: 'old', AWSAccessKeyId: ACCESS_KEY, policy })).toMatchObject({
      status: 400,
      code: 'InvalidArgument',
    });
  });
});

describe('the file of a form', () => {
  const type = 'multipart/form-data; boundary=b';
  const head = '--b\r\ncontent-disposition: form-data; name="file"; filename="a"\r\n\r\n';

  it('is taken from the client no faster than it is read', async () => {
    let sent = 0;
    const stream = async function* () {
      yield await Promise.resolve(Buffer.from(head));
      for (; sent < 100; sent++) yield await Promise.resolve(Buffer.alloc(65_536));
    };
    const { file } = await readForm({ size: undefined, stream }, type);
    let read = 0;
    for await (const piece of file) if ((read += piece.length) >= 10 * 65_536) break;
    expect(sent).toBeLessThan(13);
  });

  it('releases the connection if it is not consumed', async () => {
    let isLetGo = false;
    const stream = async function* () {
      try {
        yield await Promise.resolve(Buffer.from(`${head}hello`));
      } finally {
        isLetGo = true;
      }
    };
    await (await readForm({ size: undefined, stream }, type)).close();
    expect(isLetGo).toBe(true);
  });

  it('fails if the client disconnects', async () => {
    const stream = async function* () {
      yield await Promise.resolve(Buffer.from(`${head}hello`));
      throw new Error('gone');
    };
    const { file } = await readForm({ size: undefined, stream }, type);
    await expect(buffer(file)).rejects.toThrow('gone');
  });
});

describe('a form is refused', () => {
  const refused = async (
    fields: Fields,
    expected: { status: number; code: string; says?: string },
    file?: Parameters<typeof post>[1],
  ) => {
    const { says = '', ...answer } = expected;
    const sent = await post(fields, file);
    expect(sent).toMatchObject(answer);
    expect(sent.text).toContain(says);
    await expect(stat('no')).rejects.toMatchObject({ code: 'object-not-found' });
  };
  const denied = (says: string) => ({ status: 403, code: 'AccessDenied', says });

  it('without a signature, with a wrong one, or without a key', async () => {
    await refused({ key: 'no' }, denied('order of the fields'));
    await refused({}, { status: 400, code: 'InvalidArgument', says: 'order of the fields' });
    await refused(
      { ...allowed({ key: 'no' }), 'x-amz-signature': '0'.repeat(64) },
      { status: 403, code: 'SignatureDoesNotMatch' },
    );
    await refused(allowed({}), { status: 400, code: 'InvalidArgument', says: '<ArgumentName>key</ArgumentName>' });
  });

  it.each<[string, Fields, readonly unknown[], string]>([
    ['another value', { key: 'no' }, [['eq', '$key', 'yes']], 'Policy Condition failed: [eq, $key, yes]'],
    ['another start', { key: 'no' }, [['starts-with', '$key', 'yes']], 'Policy Condition failed'],
    [
      'a field that is missing',
      { key: 'no' },
      [{ key: 'no' }, ['starts-with', '$x-amz-meta-a', 'b']],
      'Policy Condition failed',
    ],
    [
      'one of several types',
      { key: 'no', 'content-type': 'image/png, text/html' },
      [{ key: 'no' }, ['starts-with', '$Content-Type', 'image/']],
      'Policy Condition failed',
    ],
    [
      'a field that the policy does not name',
      { key: 'no', 'x-amz-meta-a': 'b' },
      [{ key: 'no' }],
      'Extra input fields: x-amz-meta-a',
    ],
  ])('if its fields do not satisfy the conditions of its policy: %s', (_what, fields, conditions, says) =>
    refused(allowed(fields, conditions), denied(says)),
  );

  it('when the policy has expired or is for another bucket', async () => {
    await refused(
      { key: 'no', ...signed({ expiration: new Date(NOW_MS).toISOString(), conditions: [] }) },
      denied('Policy expired'),
    );
    await api.store.makeBucket('other', {});
    await refused(allowed({ key: 'no' }), denied('$bucket'), { bucket: 'other' });
    await refused(
      {
        key: 'no',
        ...signed({ expiration: '2026-05-04T13:00:00Z', conditions: [{ key: 'no' }, ...exactly(VERSION_4)] }),
      },
      denied('Extra input fields: bucket'),
    );
  });

  it.each<[string, unknown]>([
    ['no JSON', '{'],
    ['no object', '[]'],
    ['no expiration', { EXPIRATION: '2026-05-04T13:00:00Z', conditions: [] }],
    ['an expiration that is no time', { expiration: '2026-05-04 13:00:00', conditions: [] }],
    ['no conditions', { expiration: '2026-05-04T13:00:00Z' }],
    ['an empty condition', { expiration: '2026-05-04T13:00:00Z', conditions: [{}] }],
    ['an unknown condition', { expiration: '2026-05-04T13:00:00Z', conditions: [['ends-with', '$key', 'o']] }],
    ['half a range', { expiration: '2026-05-04T13:00:00Z', conditions: [['content-length-range', 0]] }],
    ['a negative range', { expiration: '2026-05-04T13:00:00Z', conditions: [['content-length-range', -1, 5]] }],
  ])('if its policy document is malformed: %s', (_what, document) =>
    refused({ key: 'no', ...signed(document) }, { status: 400, code: 'InvalidPolicyDocument' }),
  );

  it('when the file is shorter or longer than the policy allows, small or large', async () => {
    const sized = (min: number, max: number) =>
      allowed({ key: 'no' }, [{ key: 'no' }, ['content-length-range', min, max]]);
    await refused(sized(6, 10), { status: 400, code: 'EntityTooSmall', says: '<MinSizeAllowed>6</MinSizeAllowed>' });
    await refused(sized(0, 4), { status: 400, code: 'EntityTooLarge', says: '<MaxSizeAllowed>4</MaxSizeAllowed>' });
    await refused(sized(0, 999_999), { status: 400, code: 'EntityTooLarge' }, { bytes: Buffer.alloc(1_000_000) });
    await refused(
      sized(1_000_001, 2_000_000),
      { status: 400, code: 'EntityTooSmall' },
      { bytes: Buffer.alloc(1_000_000) },
    );
  });

  it('when the file does not match its checksum', async () => {
    await refused(allowed({ key: 'no', 'x-amz-checksum-crc32': 'AAAAAA==' }), { status: 400, code: 'BadDigest' });
    await refused(allowed({ key: 'no', 'content-md5': 'AAAAAAAAAAAAAAAAAAAAAA==' }), {
      status: 400,
      code: 'BadDigest',
    });
  });

  it('with two files, or too much data before the file', async () => {
    const form = new FormData();
    for (const [name, value] of Object.entries(allowed({ key: 'no' }))) form.append(name, value);
    form.append('file', new Blob(['1']), 'a');
    form.append('file', new Blob(['2']), 'b');
    const answer = await fetch(`http://127.0.0.1:${api.port}/photos`, { method: 'POST', body: form });
    expect(await answer.text()).toContain('<Code>IncorrectNumberOfFilesInPostRequest</Code>');
    await refused(
      { ...allowed({ key: 'no' }), 'x-ignore-a': 'a'.repeat(12_000), 'x-ignore-b': 'b'.repeat(12_000) },
      { status: 400, code: 'MaxPostPreDataLengthExceeded' },
    );
    await refused(
      { ...allowed({ key: 'no' }), 'x-ignore-a': 'ä'.repeat(12_000) },
      { status: 400, code: 'MaxPostPreDataLengthExceeded' },
    );
  });

  it("when it is posted to an object's URL instead of the bucket's", async () => {
    const body = new FormData();
    body.append('file', new Blob(['1']), 'a');
    const answer = await fetch(`http://127.0.0.1:${api.port}/photos/a`, { method: 'POST', body });
    expect([answer.status, await answer.text()]).toEqual([405, expect.stringContaining('MethodNotAllowed')]);
  });

  it('when it is not well formed', async () => {
    const send = async (type: string, body: string) => {
      const answer = await fetch(`http://127.0.0.1:${api.port}/photos`, {
        method: 'POST',
        headers: { 'content-type': type },
        body,
      });
      return [answer.status, /<Code>(.*)<\/Code>/.exec(await answer.text())?.[1]];
    };
    const fields = Object.entries(allowed({ key: 'no' })).map(
      ([name, value]) => `--b\r\ncontent-disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
    );
    const file = '--b\r\ncontent-disposition: form-data; name="file"; filename="a"\r\n\r\nhello';
    expect(await send('multipart/form-data', '')).toEqual([400, 'MalformedPOSTRequest']);
    expect(await send('multipart/form-data; boundary=b', 'x')).toEqual([400, 'MalformedPOSTRequest']);
    expect(await send('multipart/form-data; boundary=b', fields.join(''))).toEqual([400, 'MalformedPOSTRequest']);
    expect(await send('multipart/form-data; boundary=b', `${fields.join('')}--b--`)).toEqual([
      400,
      'IncorrectNumberOfFilesInPostRequest',
    ]);
    expect(await send('multipart/form-data; boundary=b', fields.join('') + file)).toEqual([
      400,
      'MalformedPOSTRequest',
    ]);
    expect(await send('multipart/form-data; boundary=b', `${fields.join('')}${file}${'o'.repeat(300_000)}`)).toEqual([
      400,
      'MalformedPOSTRequest',
    ]);
    const nameless = `${file.replace('name="file"', 'name=""')}${'o'.repeat(30_000)}`;
    expect(await send('multipart/form-data; boundary=b', `${fields.join('')}${nameless}\r\n--b--`)).toEqual([
      400,
      'MalformedPOSTRequest',
    ]);
    await expect(stat('no')).rejects.toMatchObject({ code: 'object-not-found' });
    expect(await send('multipart/form-data; boundary=b', `${fields.join('')}${file}\r\n--b--\r\nepilogue`)).toEqual([
      204,
      undefined,
    ]);
  });
});

it('a form upload returns a SHA512 checksum, and refuses an unknown algorithm', async () => {
  const value = createHash('sha512').update('hello').digest('base64');
  const fields = { key: 'summed', 'x-amz-checksum-sha512': value };
  expect((await post(allowed(fields))).headers.get('x-amz-checksum-sha512')).toBe(value);
  expect((await post(allowed(fields), { bytes: 'other' })).code).toBe('BadDigest');
  for (const name of ['x-amz-checksum-algorithm', 'x-amz-checksum-xxhash3'])
    expect((await post(allowed({ key: 'summed', [name]: 'XXHASH3' }))).code).toBe('InvalidArgument');
});
