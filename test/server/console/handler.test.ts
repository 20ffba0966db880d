/** The requests that the console's HTTP handler accepts and refuses. */
import { readZip } from '../../../src/shared/encoding/index.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { ROOT, Visitor } from '../../support/clients/visitor.js';

let server: RunningServer;
let root: Visitor;

beforeAll(async () => {
  server = await startServer();
  root = new Visitor(server.url);
  expect((await root.logIn(server.accessKey, server.secretKey)).status).toBe(200);
  await root.call('s3/photos', { method: 'PUT' });
  await root.call('s3/photos/a/one.txt', { method: 'PUT', body: 'one' });
  await root.call('s3/photos/a/two%20%26%20%E4%B8%89.txt', { method: 'PUT', body: 'two' });
  await root.call('s3/photos/page.html', {
    method: 'PUT',
    body: '<script>1</script>',
    headers: { 'content-type': 'text/html' },
  });
});
afterAll(() => server.close());

async function addUser(name: string, secretKey: string, policy?: string): Promise<Visitor> {
  await root.call(`admin/add-user?accessKey=${name}`, {
    method: 'PUT',
    body: JSON.stringify({ secretKey, status: 'enabled' }),
  });
  if (policy !== undefined)
    await root.call('admin/idp/builtin/policy/attach', {
      method: 'POST',
      body: JSON.stringify({ user: name, policies: [policy] }),
    });
  const visitor = new Visitor(server.url);
  expect((await visitor.logIn(name, secretKey)).status).toBe(200);
  return visitor;
}

describe("the server's own address", () => {
  const ask = (headers: Record<string, string>, path = '/'): Promise<Response> =>
    fetch(server.url + path, { headers, redirect: 'manual' });

  it('serves the console to a browser, and the S3 API to every other client', async () => {
    const browser = await ask({ accept: 'text/html,application/xhtml+xml,*/*;q=0.8' });
    expect([browser.status, browser.headers.get('location')]).toEqual([307, ROOT]);
    for (const accept of ['*/*', 'application/xml', '']) {
      const client = await ask({ accept });
      expect([client.status, client.headers.get('content-type')]).toEqual([403, 'application/xml']);
    }
    const signed = await ask({ accept: 'text/html', authorization: 'AWS x:y' });
    expect(signed.headers.get('content-type')).toBe('application/xml');
  });

  it('prevents framing of the console and script injection', async () => {
    const page = await fetch(`${server.url}${ROOT}files/photos`);
    const policy = page.headers.get('content-security-policy') ?? '';
    expect(policy).toMatch(/default-src 'none'.*script-src 'self'.*frame-ancestors 'none'/);
    expect(policy).not.toContain("script-src 'self' 'unsafe");
    expect(page.headers.get('x-content-type-options')).toBe('nosniff');
    expect(await page.text()).not.toMatch(/<script(?![^>]* src=)/);
  });
});

it("the console's page with the files that it references is smaller than 150 KB when compressed", async () => {
  const ask = (path: string): Promise<Response> => fetch(server.url + path, { headers: { 'accept-encoding': 'gzip' } });
  const page = await ask(ROOT);
  const files = [...(await page.text()).matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path = '']) => path);
  const answers = [page, ...(await Promise.all(files.map(ask)))];
  expect(answers.length).toBeGreaterThan(3);
  const sizes = answers.map(({ headers }) => Number(headers.get('content-length')));
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(150_000);
});

describe('a session', () => {
  it('is an HttpOnly cookie without a secret', () => {
    expect(root.given).toMatch(/; Path=\/minio\/console\/; .*HttpOnly; SameSite=Strict/);
    expect(Buffer.from(root.cookie.split('.')[1] ?? '', 'base64url').toString('latin1')).not.toContain(
      server.secretKey,
    );
  });

  it('is refused for wrong credentials, which are rate-limited', async () => {
    const guesser = new Visitor(server.url);
    const statuses = [];
    for (let i = 0; i < 5; i++) statuses.push((await guesser.logIn('nobody', `guess-${i}`)).status);
    expect(statuses).toEqual([403, 403, 403, 429, 429]);
  });

  it('ends at logout, even if the cookie was kept', async () => {
    const user = await addUser('leaver', 'leaver-secret', 'readonly');
    const kept = user.cookie;
    await user.call('session', { method: 'DELETE' });
    user.cookie = kept;
    expect((await user.call('s3/photos/a/one.txt')).status).toBe(401);
    const body = JSON.stringify({ bucket: 'photos', key: 'a/one.txt', seconds: 60 });
    expect((await user.call('link', { method: 'POST', body })).status).toBe(401);
  });

  it('is refused if the user name exceeds the length limit', async () => {
    const answer = await new Visitor(server.url).logIn('n'.repeat(60_000), 'mistyped');
    expect([answer.status, await answer.text()]).toEqual([403, expect.stringContaining('longer than 1024 bytes')]);
  });

  it('ends when the secret key changes or the user is removed', async () => {
    const user = await addUser('changer', 'first-secret', 'readonly');
    expect((await user.call('s3/photos/a/one.txt')).status).toBe(200);
    await addUser('changer', 'other-secret');
    expect((await user.call('s3/photos/a/one.txt')).status).toBe(401);
    const again = await addUser('changer', 'other-secret');
    await root.call('admin/remove-user?accessKey=changer', { method: 'DELETE' });
    expect((await again.call('s3/photos/a/one.txt')).status).toBe(401);
  });

  it('may do what the policies of its user allow', async () => {
    const reader = await addUser('reader', 'reader-secret', 'readonly');
    const statuses = await Promise.all([
      reader.call('s3/photos/a/one.txt'),
      reader.call('s3/photos/new.txt', { method: 'PUT', body: 'x' }),
      reader.call('s3/photos/a/one.txt', { method: 'DELETE' }),
      reader.call('admin/list-users'),
      reader.call('admin/info'),
    ]);
    expect(statuses.map(({ status }) => status)).toEqual([200, 403, 403, 403, 403]);
    expect(await (await reader.call('session')).json()).toMatchObject({ user: 'reader', isRoot: false, may: [] });
  });
});

it('a read-only server still lets its users log in', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mts-console-'));
  await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  await using writable = await startServer({ drives: [folder] });
  const writer = new Visitor(writable.url);
  await writer.logIn(writable.accessKey, writable.secretKey);
  await writer.call('s3/old', { method: 'PUT' });
  await writer.call('s3/old/letter.txt', { method: 'PUT', body: 'dear reader' });
  await writable.close();
  await using readable = await startServer({ drives: [folder], readOnly: true });
  const reader = new Visitor(readable.url);
  expect((await reader.logIn(readable.accessKey, readable.secretKey)).status).toBe(200);
  expect(await (await reader.call('s3/old/letter.txt')).text()).toBe('dear reader');
});

describe('cross-origin requests', () => {
  it.each([
    ['of another origin', { origin: 'http://evil.example' }],
    ['that a browser calls foreign', { 'sec-fetch-site': 'cross-site' }],
    ['of another port of the host', { 'sec-fetch-site': 'same-site' }],
    ["without the console's header", { 'x-mts-console': '' }],
  ])('%s are refused', async (_, headers) => {
    const sent = Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== ''));
    const answer = await fetch(`${server.url}${ROOT}api/s3/photos/a/one.txt`, {
      method: 'DELETE',
      headers: {
        cookie: root.cookie,
        origin: server.url,
        ...('x-mts-console' in headers ? {} : { 'x-mts-console': '1' }),
        ...sent,
      },
    });
    expect([answer.status, await answer.json()]).toMatchObject([403, { Code: 'OriginRefused' }]);
  });

  it('are refused at the preflight', async () => {
    const answer = await fetch(`${server.url}${ROOT}api/session`, {
      method: 'OPTIONS',
      headers: { origin: 'http://evil.example', 'access-control-request-method': 'POST' },
    });
    expect(answer.headers.get('access-control-allow-origin')).toBeNull();
  });
});

it.each([
  ['add-user?accessKey=twice', { secretKey: 'twice-secret' }],
  ['update-group-members', { group: 'twice', members: [] }],
  [
    'add-canned-policy?name=twice',
    { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: ['admin:ServerInfo'] }] },
  ],
])('exactly one of several concurrent %s calls with If-None-Match: * succeeds', async (path, document) => {
  const request = { method: 'PUT', body: JSON.stringify(document), headers: { 'if-none-match': '*' } };
  const answers = await Promise.all([1, 2, 3].map(() => root.call(`admin/${path}`, request)));
  expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412, 412]);
});

describe('objects', () => {
  it('are served with a sandbox CSP that isolates their origin, in the console and at a presigned URL', async () => {
    const shown = await root.call('s3/photos/page.html');
    expect(shown.headers.get('content-security-policy')).toMatch(/^sandbox; default-src 'none'/);
    const { url } = (await (
      await root.call('link', {
        method: 'POST',
        body: JSON.stringify({ bucket: 'photos', key: 'page.html', seconds: 60 }),
      })
    ).json()) as { url: string };
    const linked = await fetch(url);
    expect([linked.status, await linked.text()]).toEqual([200, '<script>1</script>']);
    expect(linked.headers.get('content-security-policy')).toMatch(/^sandbox (?!.*allow-same-origin)/);
  });

  it.each([
    'response-content-type=application/pdf?,text/html',
    'response-content-type=application/pdf,text/html',
    'response-content-type=application/pdf&response-content-type=text/html',
    'response-content-type=text/html&response-content-type=application/pdf',
    'response-content-type=application/pdf&Response-Content-Type=text/html',
    'response-content-type=application/pdf&tagging',
    'round=?response-content-type=application/pdf',
  ])('keep the sandbox CSP when requested with ?%s', async (query) => {
    const { headers } = await root.call(`s3/photos/page.html?${query}`);
    expect(headers.get('content-security-policy')).toMatch(/^sandbox;/);
  });

  it('are served without the sandbox CSP only as a PDF, with scripts forbidden', async () => {
    const { headers } = await root.call('s3/photos/page.html?response-content-type=application%2Fpdf&round=1');
    expect(headers.get('content-type')).toBe('application/pdf');
    expect(headers.get('content-security-policy')).toMatch(/^script-src 'none'/);
  });

  it('are downloaded as an archive with their names', async () => {
    const form = new URLSearchParams([
      ['bucket', 'photos'],
      ['prefix', 'a/'],
      ['key', 'a/one.txt'],
      ['key', 'a/two & 三.txt'],
      ['key', 'a/gone.txt'],
    ]);
    const answer = await root.call('archive', {
      method: 'POST',
      body: form.toString(),
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    });
    const entries = await readZip(Buffer.from(await answer.arrayBuffer()));
    expect(entries.map(({ name, bytes }) => [name, Buffer.from(bytes).toString()])).toEqual([
      ['one.txt', 'one'],
      ['two & 三.txt', 'two'],
      ['NOT-INCLUDED.txt', 'a/gone.txt: status 404\n'],
    ]);
  });
});
