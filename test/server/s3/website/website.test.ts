import {
  DeleteBucketWebsiteCommand,
  GetBucketWebsiteCommand,
  PutBucketCorsCommand,
  PutBucketWebsiteCommand,
  PutObjectCommand,
  type RoutingRule,
  type WebsiteConfiguration,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { websiteSettings } from '../../../../src/server/main/settings/website.js';
import { generator } from '../../../support/fuzzing.js';
import { AccessServer, policyOf, ROOT } from '../../../support/servers/access-fixture.js';
import { scaled } from '../../../support/soak.js';
import { rawRequest, request, type RawResponse } from '../../../support/clients/requester.js';

const HOST = 'site.web.test';
const ENVIRONMENT = { MTS_WEBSITE_ADDRESS: '127.0.0.1:0', MTS_WEBSITE_DOMAIN: 'web.test,www.example.test' };
const IndexDocument = { Suffix: 'index.html' };
const REDIRECT = 'x-amz-website-redirect-location';

const encoded = (key: string): string => key.split('/').map(encodeURIComponent).join('/');

/** A public bucket, except for keys that contain `private`. Each object's content is its key. */
async function openSite(keys: readonly string[], Bucket = 'site') {
  const server = await AccessServer.start(ENVIRONMENT);
  const s3 = server.s3();
  const statement = (Effect: string, pattern: string): object => ({
    Effect,
    Principal: '*',
    Action: 's3:*',
    Resource: `arn:aws:s3:::${Bucket}/${pattern}`,
  });
  await server.status(ROOT, 'PUT', `/${Bucket}`);
  await server.status(ROOT, 'PUT', `/${Bucket}?policy`, {
    body: JSON.stringify(policyOf(statement('Allow', '*'), statement('Deny', '*private*'))),
  });
  const put = (key: string, headers = {}, body = key): Promise<number> =>
    server.status(ROOT, 'PUT', `/${Bucket}/${encoded(key)}`, { headers, body });
  const configure = (configuration: WebsiteConfiguration): Promise<unknown> =>
    s3.send(new PutBucketWebsiteCommand({ Bucket, WebsiteConfiguration: configuration }));
  const get = (target: string, headers = {}, method = 'GET'): Promise<RawResponse> =>
    rawRequest(server.websitePort, { method, target, headers: { host: HOST, ...headers } });
  const outcome = async (target: string, headers = {}): Promise<string> => {
    const { status, body, headers: received } = await get(target, headers);
    return `${status} ${received['location'] ?? (body.startsWith('<!doctype') ? received['x-amz-error-code'] : body)}`;
  };
  for (const key of keys) await put(key);
  await configure({ IndexDocument });
  return { server, s3, put, configure, get, outcome };
}

it("a website applies routing rules and redirects as in the examples of Amazon's user guide", async () => {
  const { configure, outcome, put, s3 } = await openSite(['index.html', 'docs/article1.html', 'photos/index.html']);
  const RoutingRules: RoutingRule[] = [
    { Condition: { KeyPrefixEquals: 'docs/' }, Redirect: { ReplaceKeyPrefixWith: 'documents/' } },
    { Condition: { KeyPrefixEquals: 'images/' }, Redirect: { ReplaceKeyWith: 'folderdeleted.html' } },
    { Condition: { KeyPrefixEquals: 'app/' }, Redirect: { ReplaceKeyPrefixWith: '#!/' } },
    {
      Condition: { HttpErrorCodeReturnedEquals: '404' },
      Redirect: { HostName: 'ec2.example.com', ReplaceKeyPrefixWith: 'report-404/' },
    },
  ];
  await configure({ IndexDocument, RoutingRules });
  expect(await s3.send(new GetBucketWebsiteCommand({ Bucket: 'site' }))).toMatchObject({ IndexDocument, RoutingRules });
  await put('page1.html', { [REDIRECT]: '/page2.html' });
  await put('away.html', { [REDIRECT]: 'http://www.example.com/' }, '');
  for (const [path, expected] of Object.entries({
    '/': '200 index.html',
    '/photos': '302 /photos/',
    '//photos?a=1': '302 /photos/?a=1',
    '/photos/': '200 photos/index.html',
    '/docs/article1.html': `301 http://${HOST}/documents/article1.html`,
    '/docs/%0d%0aX:%20y': `301 http://${HOST}/documents/%0D%0AX%3A%20y`,
    '/images/photo1.jpg': `301 http://${HOST}/folderdeleted.html`,
    '/app/users': `301 http://${HOST}/#!/users`,
    '/ExamplePage.html': '301 http://ec2.example.com/report-404/ExamplePage.html',
    '/page1.html': '301 /page2.html',
    '/away.html': '301 http://www.example.com/',
  }))
    expect(await outcome(path), path).toBe(expected);
  await configure({ RedirectAllRequestsTo: { HostName: 'example.com', Protocol: 'https' } });
  expect(await outcome('/a%20b?c=d%26')).toBe('301 https://example.com/a%20b?c=d%26');
  await s3.send(new DeleteBucketWebsiteCommand({ Bucket: 'site' }));
  expect(await outcome('/')).toBe('404 NoSuchWebsiteConfiguration');
});

/** @param objects maps each key to the object's redirect location, or to an empty string if it has none */
function expectedOutcome(site: WebsiteConfiguration, objects: ReadonlyMap<string, string>, path: string): string {
  const statusOf = (key = ''): number => (key.includes('private') ? 403 : objects.has(key) ? 200 : 404);
  const key = /(^|\/)$/.test(path) ? path + site.IndexDocument!.Suffix : path;
  const status = statusOf(key);
  for (const code of [undefined, String(status)]) {
    if (code === '200') return objects.get(key) ? `301 ${objects.get(key)}` : `200 ${key}`;
    if (code && key === path && statusOf(`${key}/${site.IndexDocument!.Suffix}`) === 200)
      return `302 /${encoded(key)}/`;
    for (const {
      Condition: { KeyPrefixEquals: prefix = '', HttpErrorCodeReturnedEquals } = {},
      Redirect: to = {},
    } of site.RoutingRules!) {
      if (HttpErrorCodeReturnedEquals !== code || !path.startsWith(prefix)) continue;
      const target = to.ReplaceKeyWith ?? path.replace(prefix, to.ReplaceKeyPrefixWith ?? prefix);
      return `${to.HttpRedirectCode ?? 301} ${to.Protocol ?? 'http'}://${to.HostName ?? HOST}/${encoded(target).replace(/^\//, '')}`;
    }
  }
  if (statusOf(site.ErrorDocument?.Key) === 200) return `${status} ${site.ErrorDocument?.Key}`;
  return `${status} ${status === 403 ? 'AccessDenied' : 'NoSuchKey'}`;
}

it(
  'a website returns the same statuses, pages and redirects as a reference model while objects and rules change at random',
  { timeout: 600_000 },
  async () => {
    const { configure, outcome, put, server } = await openSite([]);
    const next = generator(Number(process.env['MTS_TEST_SEED'] ?? 1));
    const pick = <T>(...items: T[]): T => items[Math.floor(next() * items.length)]!;
    const directory = (): string => pick('', 'a/', 'a/b c/', 'b/a/', 'private/');
    const key = (): string => directory() + pick('index.html', 'index.html', 'home', '<x>+%?');
    const rule = (): RoutingRule => ({
      Condition: pick(
        { KeyPrefixEquals: pick('a/', 'a/b', 'home') },
        { HttpErrorCodeReturnedEquals: pick('403', '404'), KeyPrefixEquals: pick(undefined, 'a') },
      ),
      Redirect: {
        ...pick<object>(
          { ReplaceKeyWith: 'new page' },
          { ReplaceKeyPrefixWith: pick('', 'n/') },
          { Protocol: 'https' },
        ),
        HostName: pick(undefined, 'other.test:81'),
        HttpRedirectCode: pick(undefined, '307'),
      },
    });
    const objects = new Map<string, string>();
    const statuses = new Set<string>();
    for (let round = 0; round < scaled(20, 2000); round++) {
      const [added, removed, location] = [key(), key(), pick('', '', '', '/moved')];
      await put(added, location ? { [REDIRECT]: location } : {});
      await server.status(ROOT, 'DELETE', `/site/${encoded(removed)}`);
      objects.set(added, location).delete(removed);
      const site = {
        IndexDocument: { Suffix: pick('index.html', 'home') },
        ErrorDocument: pick(undefined, { Key: key() }),
        RoutingRules: Array.from({ length: pick(0, 1, 3) }, rule),
      };
      await configure(site);
      for (let count = 0; count < 12; count++) {
        const path = pick(key(), directory(), directory().slice(0, -1));
        const actual = await outcome(`/${encoded(path)}`);
        expect(actual, `${path} with ${JSON.stringify(site)}`).toBe(expectedOutcome(site, objects, path));
        statuses.add(actual.slice(0, 3));
      }
    }
    expect([...statuses].sort()).toEqual(['200', '301', '302', '307', '403', '404']);
  },
);

it('a website applies Range and conditional headers to its pages, but not to the error document', async () => {
  const { configure, get, outcome, put } = await openSite(['index.html']);
  const described = { 'content-type': 'text/html', 'content-encoding': 'br' };
  await put('error', described);
  await configure({ IndexDocument, ErrorDocument: { Key: 'error' } });
  expect((await get('/missing')).headers).toMatchObject(described);
  const { headers } = await get('/', {}, 'HEAD');
  expect([headers['content-length'], headers['content-security-policy']]).toEqual(['10', undefined]);
  for (const [sent, expected] of [
    [{ range: 'bytes=1-3' }, '206 nde'],
    [{ range: 'bytes=1-3', 'if-range': headers['etag'] }, '206 nde'],
    [{ range: 'bytes=99-', 'if-range': '"old"' }, '200 index.html'],
    [{ range: 'bytes=99-' }, '416 InvalidRange'],
    [{ 'if-none-match': headers['etag'] }, '304 '],
    [{ 'if-modified-since': headers['last-modified'] }, '304 '],
    [{ 'if-match': '"old"' }, '412 PreconditionFailed'],
  ] as const)
    expect([await outcome('/', sent), await outcome('/missing', sent)]).toEqual([expected, '404 error']);
});

it('the website endpoint exposes neither the S3 API nor the console, and HTML-escapes keys in its error pages', async () => {
  const { get, outcome, server } = await openSite(['index.html', 'private']);
  for (const query of ['list-type=2', 'tagging', 'versionId=x', 'X-Amz-Signature=x'])
    expect(await outcome(`/?${query}`)).toBe('200 index.html');
  expect(await outcome('/', { authorization: 'Basic eDp4' })).toBe('200 index.html');
  for (const method of ['PUT', 'POST', 'DELETE']) expect((await get('/index.html', {}, method)).status).toBe(405);
  for (const path of ['/minio/console/', '/minio/admin/v3/info', '/../site/index.html', '/a//b'])
    expect(await outcome(path)).toBe('404 NoSuchKey');
  for (const host of ['127.0.0.1', 'site', 'site.other.test', 'siteweb.test', 'absent.web.test', `x@${HOST}`])
    expect(await outcome('/site/index.html', { host }), host).toBe('404 NoSuchBucket');
  const signed = { method: 'GET', target: '/private', headers: { host: HOST }, ...ROOT, timeMs: Date.now() };
  expect((await request(server.websitePort, signed)).status).toBe(403);
  expect(
    (await rawRequest(server.port, { method: 'GET', target: '/minio/console/', headers: { host: HOST } })).status,
  ).toBe(403);
  expect((await get(`/${encoded('<script>"&')}`)).body).toContain('Key: &lt;script&gt;&#34;&amp;<');
  await server.status(ROOT, 'PUT', '/site?publicAccessBlock', {
    body: '<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>',
  });
  expect(await outcome('/')).toBe('403 AccessDenied');
});

it('a website ignores any query, and passes it on unchanged in redirects', async () => {
  const { outcome } = await openSite(['index.html', 'docs/index.html']);
  for (const query of ['off=50%-x', 'q=caf%E9', '%', '%zz=%u20ac', 'a[]=1&a[]={2}|^', '?=&&', 'response-expires=%00'])
    expect([await outcome(`/?${query}`), await outcome(`/docs?${query}`)]).toEqual([
      '200 index.html',
      `302 /docs/?${query}`,
    ]);
});

it("a website lets other origins read a response only by the bucket's CORS rules", async () => {
  const { get, server } = await openSite(['index.html', 'docs/index.html']);
  const allowed = async (origin: string): Promise<unknown[]> => {
    const responses = await Promise.all([
      ...['/', '/docs', '/missing', '/private'].map((path) => get(path, { origin })),
      get('/', { origin, 'access-control-request-method': 'GET' }, 'OPTIONS'),
    ]);
    return [...new Set(responses.map(({ headers }) => headers['access-control-allow-origin']))];
  };
  const origin = 'https://app.test';
  expect(await allowed(origin)).toEqual([undefined]);
  for (const { headers } of [await get('/%', { origin }), await get('/', { origin, host: 'other.test' })])
    expect(Object.keys(headers).join()).not.toContain('access-control');
  const CORSRules = [{ AllowedOrigins: [origin], AllowedMethods: ['GET'] }];
  await server.s3().send(new PutBucketCorsCommand({ Bucket: 'site', CORSConfiguration: { CORSRules } }));
  expect([await allowed(origin), await allowed('https://other.test')]).toEqual([[origin], [undefined]]);
});

it("a website sends an object's content headers and user metadata, but not its tags or the file attributes that mc stored", async () => {
  const { get, put } = await openSite([]);
  const ofPage = { 'cache-control': 'max-age=5', 'content-language': 'de', 'content-disposition': 'inline' };
  await put('a', { ...ofPage, 'x-amz-tagging': 'a=b', 'x-amz-meta-mc-attrs': 'uid:0', 'x-amz-meta-build': '7' });
  const { headers } = await get('/a');
  expect(headers).toMatchObject({ ...ofPage, 'x-amz-meta-build': '7' });
  expect(Object.keys(headers).filter((name) => /tagging|mc-attrs/.test(name))).toEqual([]);
});

it('a website adds charset=utf-8 to the Content-Type of text unless the text has another encoding', async () => {
  const { get, s3 } = await openSite([]);
  for (const [ContentType, Body, added] of [
    ['text/html', '<p>Grüße', true],
    ['text/html', '<meta charset="UTF-8">', true],
    ['text/plain', '€'.repeat(500_000), true],
    ['text/plain', 'Write <meta charset=gbk>', true],
    ['application/javascript', '"€"', true],
    ['text/css', '', false],
    ['text/html', '<META http-equiv="Content-Type" content="text/html; charset=gbk">', false],
    ['text/css', '@charset "iso-8859-1";', false],
    ['text/xml', '<?xml version="1.0" encoding="koi8-r"?>', false],
    ['text/plain', Buffer.from('café', 'latin1'), false],
    ['text/plain; Charset=shift_jis', 'text', false],
    ['image/png', 'text', false],
  ] as const) {
    await s3.send(new PutObjectCommand({ Bucket: 'site', Key: 'a', ContentType, Body }));
    const responses = [await get('/a'), await get('/a', {}, 'HEAD')];
    if (Body.length > 0) responses.push(await get('/a', { range: 'bytes=1-2' }));
    for (const { headers } of responses)
      expect(headers['content-type'], String(Body).slice(0, 40)).toBe(ContentType + (added ? '; charset=utf-8' : ''));
    expect(responses[0]!.body === String(Body)).toBe(true);
    expect((await get('/a', { 'if-none-match': '*' })).headers['content-type']).toBeUndefined();
  }
});

it('the website endpoint serves a listed domain from the bucket of that name, also after a restart', async () => {
  const { outcome, server } = await openSite(['index.html'], 'www.example.test');
  await server.restart(ENVIRONMENT);
  expect(await outcome('/', { host: 'WWW.example.test.:8080' })).toBe('200 index.html');
});

it('validates website redirect locations, and a copied object does not inherit that of its source', async () => {
  const { outcome, put } = await openSite([]);
  for (const location of ['page.html', 'javascript:alert(1)', '/'.repeat(2049)])
    expect(await put('a', { [REDIRECT]: location })).toBe(400);
  await put('a', { [REDIRECT]: '/one' });
  await put('b', { 'x-amz-copy-source': '/site/a' }, '');
  await put('a', { 'x-amz-copy-source': '/site/a', [REDIRECT]: '/two' }, '');
  expect([await outcome('/a', { range: 'bytes=99-' }), await outcome('/b')]).toEqual(['301 /two', '200 a']);
});

it('rejects invalid configurations and settings with the reason', async () => {
  const { configure } = await openSite([]);
  const withRule = (Redirect: object, Condition?: object, length = 1): WebsiteConfiguration => ({
    IndexDocument,
    RoutingRules: Array.from({ length }, () => ({ Redirect, Condition })),
  });
  await configure(withRule({ HostName: 'a' }, undefined, 50));
  for (const [configuration, reason] of [
    [{}, /requires an IndexDocument/],
    [{ IndexDocument: { Suffix: 'a/b' } }, /without a slash/],
    [{ IndexDocument, ErrorDocument: { Key: '' } }, /requires a Key/],
    [{ IndexDocument, RedirectAllRequestsTo: { HostName: 'a' } }, /cannot be combined/],
    [withRule({}), /at least one/],
    [withRule({ HostName: 'https://a' }), /without a protocol/],
    [withRule({ HostName: 'a\nb' }), /HostName/],
    [withRule({ Protocol: 'ftp' }), /Protocol/],
    [withRule({ HttpRedirectCode: '200' }), /301/],
    [withRule({ ReplaceKeyWith: 'a', ReplaceKeyPrefixWith: 'b' }), /not both/],
    [withRule({ HostName: 'a' }, {}), /Condition requires/],
    [withRule({ HostName: 'a' }, { HttpErrorCodeReturnedEquals: '200' }), /400 to 599/],
    [withRule({ HostName: 'a' }, undefined, 51), /at most 50/],
  ] as const)
    await expect(configure(configuration)).rejects.toThrow(reason);
  expect(() => websiteSettings({ MTS_WEBSITE_DOMAIN: 'a.test' })).toThrow(/no website address/);
  expect(() => websiteSettings({ ...ENVIRONMENT, MTS_WEBSITE_DOMAIN: '*.a.test' })).toThrow(/not a DNS name/);
  expect(() => websiteSettings({ ...ENVIRONMENT, MINIO_BROWSER_REDIRECT_URL: 'https://console.web.test' })).toThrow(
    /cookies/,
  );
});
