// @module-tag system
/** The console shows the current state, or says why it cannot: slow responses, outages and ended sessions. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Browser, Locator, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { confirm, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';
import { temporaryFolder } from '../../support/folders.js';
import { keysOf, policyOf, type Keys } from '../../support/servers/access-fixture.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { WAIT_MS } from '../../support/wait.js';

const OPERATOR = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const EVERYTHING = [
  { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' },
  { Effect: 'Allow', Action: 'admin:*' },
];
const PATIENT = { timeout: WAIT_MS };

let browser: Browser;
let folder: string & Disposable;
let server: ServerProcess;
let operator: Visitor;

async function send(method: string, path: string, body?: object | string, headers = {}): Promise<string> {
  const text = typeof body === 'object' ? JSON.stringify(body) : body;
  const answer = await operator.call(path, { method, headers, ...(text !== undefined && { body: text }) });
  const said = await answer.text();
  expect(answer.ok, said).toBe(true);
  return said;
}

beforeAll(async () => {
  folder = temporaryFolder('console');
  const drives = [1, 2, 3, 4].map((number) => join(String(folder), `d${number}`));
  for (const drive of drives) mkdirSync(drive);
  [server, browser] = await Promise.all([ServerProcess.start(drives, { MINIO_CI_CD: '1' }), openBrowser()]);
  operator = new Visitor(server.url);
  await operator.logIn(ACCESS_KEY, SECRET_KEY);
  await send('PUT', 's3/papers');
  await send('PUT', 's3/papers/a.txt', 'a');
  await send('PUT', 's3/papers/b.txt', 'bbb');
});
afterAll(async () => {
  await browser.close();
  await server[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

async function addUser(name: string, statements: readonly object[] = EVERYTHING): Promise<Keys> {
  await send('PUT', `admin/add-user?accessKey=${name}`, { secretKey: keysOf(name).secretKey, status: 'enabled' });
  await send('PUT', `admin/add-canned-policy?name=${name}`, policyOf(...statements));
  await send('POST', 'admin/idp/builtin/policy/attach', { policies: [name], user: name });
  return keysOf(name);
}

const setStatus = (name: string, status: string): Promise<string> =>
  send('PUT', `admin/set-user-status?accessKey=${name}&status=${status}`);
const show = (page: Page, view: string): Promise<unknown> => page.goto(server.url + ROOT + view);
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole('button', { name, exact: true });
const link = (page: Page, name: string): Locator => page.getByRole('link', { name, exact: true });
const row = (page: Page, hasText: string): Locator => page.getByRole('row').filter({ hasText });
const loginPage = (page: Page): Promise<void> => button(page, 'Log in').waitFor();

async function visit(locale = 'en-GB'): Promise<Page> {
  const page = await openConsole(browser, server.url, { locale });
  onTestFinished(() => page.context().close());
  return page;
}

async function open(view: string, keys: Keys = OPERATOR): Promise<Page> {
  const page = await visit();
  await page.clock.install();
  await logIn(page, keys);
  await show(page, view);
  return page;
}

/** Makes a drive fail. The returned function brings it back. */
function breakDrive(drive: string): () => void {
  renameSync(drive, `${drive}-away`);
  writeFileSync(drive, 'no folder');
  return () => {
    rmSync(drive);
    renameSync(`${drive}-away`, drive);
  };
}

/** Runs the page's timers until an element appears, instead of waiting for its next refresh. */
async function refreshUntil(page: Page, element: Locator): Promise<void> {
  await expect
    .poll(() => page.clock.fastForward(5000).then(() => element.count()), { ...PATIENT, interval: 300 })
    .toBeGreaterThan(0);
}

describe('refreshing', () => {
  it('the overview awaits a slow response, and meanwhile shows the age of its data', async () => {
    const page = await open('cluster');
    await page.getByText('Drives online').waitFor();
    const held: Route[] = [];
    await page.route('**/admin/info', (route) => void held.push(route));
    const age = page.getByText(/This data is .* old/);
    await refreshUntil(page, age);
    await page.clock.fastForward(5000);
    await expect.poll(() => held.length).toBe(1);
    await page.clock.fastForward(5000);
    await page.evaluate('Date.now()');
    expect(held).toHaveLength(1);
    await held[0]?.continue();
    await age.waitFor({ state: 'detached' });
  });

  it('a folder keeps its order and its selection after an upload', async () => {
    const page = await open('files/papers');
    await row(page, 'a.txt').waitFor();
    await button(page, 'Size').click();
    await row(page, 'a.txt').locator('.pick').click();
    const chooser = page.waitForEvent('filechooser');
    await button(page, 'Upload files').click();
    await (await chooser).setFiles({ name: 'c.txt', mimeType: 'text/plain', buffer: Buffer.from('cc') });
    const names = async (): Promise<unknown> => (await page.getByRole('grid').innerText()).match(/\w\.txt/g);
    await expect.poll(names, PATIENT).toEqual(['b.txt', 'c.txt', 'a.txt']);
    await page.getByText('1 selected').waitFor();
  });

  it('the trace filters by decoded name and by error, and names the user', async () => {
    const page = await open('');
    const connected = page.waitForResponse(/admin\/trace/);
    await show(page, 'live/requests');
    await connected;
    await send('PUT', `s3/papers/${encodeURIComponent('my report 报告')}`, 'x');
    await operator.call('s3/papers/missing');
    await row(page, 'missing').waitFor();
    for (const text of ['my report', '报告']) {
      await page.getByRole('searchbox').fill(text);
      await row(page, 'missing').waitFor({ state: 'detached' });
      await row(page, 'my report 报告').getByText(ACCESS_KEY).waitFor();
    }
    await page.getByRole('searchbox').fill('');
    await page.getByLabel('Errors only').check();
    await row(page, 'my report').waitFor({ state: 'detached' });
    await row(page, 'missing').waitFor();
  });
});

describe('sessions', () => {
  it.each<[string, string, (name: string) => Promise<unknown>]>([
    ['set-user-status', 'ada', (name) => setStatus(name, 'disabled').then(() => setStatus(name, 'enabled'))],
    [
      'add-user',
      'bea',
      async (name) => {
        for (const status of ['disabled', 'enabled'])
          await send('PUT', `admin/add-user?accessKey=${name}`, { secretKey: keysOf(name).secretKey, status });
      },
    ],
  ])('a session stays ended after its user is disabled and enabled with %s', async (_, name, disableAndEnable) => {
    const page = await open('', await addUser(name));
    await disableAndEnable(name);
    await page.reload();
    await loginPage(page);
    await logIn(page, keysOf(name));
  });

  it.each<[string, (page: Page) => Promise<unknown>]>([
    ['a download', (page) => page.getByRole('complementary').getByRole('link', { name: 'Download' }).click()],
    [
      'an upload',
      (page) =>
        page
          .locator('input[type=file]')
          .first()
          .setInputFiles({ name: 'late.txt', mimeType: 'text/plain', buffer: Buffer.from('x') }),
    ],
    ['another page', (page) => link(page, 'Access').click()],
    ["an object's address", (page) => show(page, 'api/s3/papers/a.txt')],
  ])('%s leads to the login page after the session is revoked', async (_, act) => {
    const page = await open('files/papers?object=a.txt', await addUser(`cy${crypto.randomUUID().slice(0, 8)}`));
    await page.getByRole('complementary').getByRole('link', { name: 'Download' }).waitFor();
    await page.waitForLoadState('networkidle');
    const user = await page.locator('.self').innerText();
    await send('POST', `admin/revoke-tokens/builtin?user=${user.trim()}&fullRevoke=true`);
    const downloads: unknown[] = [];
    page.on('download', (download) => void downloads.push(download));
    await act(page);
    await loginPage(page);
    expect(downloads).toEqual([]);
  });

  it('a member of a disabled group sees why everything is denied', async () => {
    const keys = await addUser('dan');
    await send('PUT', 'admin/update-group-members', { group: 'paused', members: ['dan'] });
    await send('PUT', 'admin/set-group-status?group=paused&status=disabled');
    await (await open('', keys)).getByText('You are a member of a disabled group').waitFor();
  });
});

describe('errors and access', () => {
  it('a wrong password and a taken bucket name are explained in Chinese', async () => {
    const page = await visit('zh-CN');
    const submit = async (secretKey: string): Promise<void> => {
      await page.locator('[name=accessKey]').fill(ACCESS_KEY);
      await page.locator('[name=secretKey]').fill(secretKey);
      await page.locator('[type=submit]').click();
    };
    await submit('mistyped');
    expect(await page.getByRole('alert').innerText()).toBe('访问密钥或私有密钥无效。');
    await submit(SECRET_KEY);
    await button(page, '创建存储桶').click();
    await page.getByRole('dialog').getByRole('textbox').first().fill('papers');
    await confirm(page);
    expect(await page.getByRole('dialog').getByRole('alert').innerText()).toBe('已存在同名存储桶。请使用其他名称。');
  });

  it('an expired access key is marked, and a new one is limited to 365 days', async () => {
    const expiration = new Date(Date.now() + 3_600_000).toISOString();
    await send('PUT', 'admin/add-service-account', { name: 'brief', expiration });
    const page = await open('access/keys');
    await row(page, 'brief').waitFor();
    expect(await row(page, 'brief').innerText()).not.toContain('Expired');
    await page.clock.fastForward(2 * 3_600_000);
    await button(page, 'Create access key').click();
    await row(page, 'brief').getByText('Expired').waitFor();
    await page.getByText('At most 365 days').waitFor();
    await page.getByLabel('Expires after (days)').fill('99999999999');
    await confirm(page);
    await page.locator('dialog input:out-of-range').waitFor();
    expect(await page.getByRole('alert').count()).toBe(0);
  });

  it('the policy editor accepts a single statement, and explains one that is null', async () => {
    const page = await open('access/policies');
    await button(page, 'Create policy').click();
    await page.getByRole('dialog').getByLabel('Name').fill('single');
    const text = page.getByRole('dialog').getByLabel('Policy');
    await text.fill(JSON.stringify({ Version: '2012-10-17', Statement: EVERYTHING[0] }));
    await page.getByText('No syntax errors').waitFor();
    await text.fill('{"Statement":[null]}');
    await page.getByText('Statement 1: must be an object.').waitFor();
    await text.fill(JSON.stringify({ Version: '2012-10-17', Statement: EVERYTHING[0] }));
    await confirm(page);
    await row(page, 'single').getByText('Allow s3:*').waitFor();
  });

  it('a read-only administrator is offered no control that changes users, groups or policies', async () => {
    const Action = ['ListUsers', 'GetUser', 'ListGroups', 'GetGroup', 'ListUserPolicies', 'GetPolicy'];
    const keys = await addUser('auditor', [{ Effect: 'Allow', Action: Action.map((name) => `admin:${name}`) }]);
    await send('PUT', 'admin/update-group-members', { group: 'audit', members: ['auditor'] });
    const page = await open('access', keys);
    for (const [tab, name] of [
      ['Users', 'auditor'],
      ['Groups', 'audit'],
      ['Policies', 'auditor'],
    ] as const) {
      await link(page, tab).click();
      await button(page.getByRole('table'), name).click();
      await page.getByRole('dialog').waitFor();
      const offered = page.locator('button', { hasText: /Create|Save|Delete|Disable|Enable/ });
      expect(
        await offered.or(page.locator('[aria-label^=Delete], dialog :is(input, textarea):enabled')).count(),
        tab,
      ).toBe(0);
      await button(page, 'Close').click();
    }
  });
});

describe('jobs and healing', () => {
  const startJob = async (job: object): Promise<string> =>
    (JSON.parse(await send('POST', 'admin/start-job', job)) as { id: string }).id;

  it('the jobs page names the object on which a batch job failed', async () => {
    await send('PUT', 's3/held', undefined, { 'x-amz-bucket-object-lock-enabled': 'true' });
    await send('PUT', 's3/held/deed.txt', 'x', {
      'x-amz-object-lock-legal-hold': 'ON',
      'content-md5': 'ndTkYSaMgDT1yFZOFVxnpg==',
    });
    const id = await startJob({ expire: { apiVersion: 'v1', bucket: 'held', rules: [{ type: 'object' }] } });
    const page = await open('cluster/jobs');
    await refreshUntil(page, page.getByRole('region', { name: id }).getByText('held/deed.txt'));
  });

  it('a job is canceled, and completes after it is resumed', async () => {
    // The job's target is this server, behind a proxy that does not answer uploads at first.
    let isStuck = true;
    const proxy = createServer((message, response) => {
      if (isStuck && message.method === 'PUT') return;
      const { method, headers, url } = message;
      const forwarded = request(server.url + (url ?? ''), { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      );
      message.pipe(forwarded.on('error', () => response.destroy()));
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => proxy.close().closeAllConnections());
    await send('PUT', 's3/copies');
    const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const target = { type: 's3', bucket: 'copies', endpoint, credentials: OPERATOR };
    const id = await startJob({ replicate: { apiVersion: 'v1', source: { type: 'minio', bucket: 'papers' }, target } });
    const page = await open('cluster/jobs');
    const job = page.getByRole('region', { name: id });
    await button(job, 'Cancel job').click();
    await confirm(page);
    await refreshUntil(page, button(job, 'Resume'));
    isStuck = false;
    await button(job, 'Resume').click();
    await refreshUntil(page, job.getByText('Completed'));
    expect(await send('GET', 's3/copies/b.txt')).toBe('bbb');
  });

  it('a running heal is still shown after the user leaves the page or reloads it', async () => {
    const page = await open('cluster/healing');
    // With page.route, a poll that is sent while the page unloads could reach the server, and take the results.
    await page.evaluate(`{
      const send = fetch;
      const running = async () => Response.json({ Summary: 'running', Items: null });
      fetch = (url, options) => (url.includes('clientToken') ? running() : send(url, options));
    }`);
    await button(page, 'Start healing').click();
    await page.getByText('Healing…').waitFor();
    await link(page, 'Jobs').click();
    await link(page, 'Healing').click();
    await page.getByText('Healing…').waitFor();
    await page.reload();
    await refreshUntil(page, page.getByText(/Finished\. [1-9]\d* checked/));
    expect(await page.getByText('These totals lack').count()).toBe(0);
  });

  it('the totals of a heal are marked as incomplete if a response with results was lost', async () => {
    const page = await open('cluster/healing');
    await page.route(/clientToken/, async (route) => {
      const response = await route.fetch();
      const { Items } = (await response.json()) as { Items: unknown };
      await (Items === null ? route.fulfill({ response }) : route.abort());
    });
    await button(page, 'Start healing').click();
    await refreshUntil(page, page.getByText('Finished. 0 checked'));
    expect(await page.getByText(/These totals lack [1-9]\d* result/).count()).toBe(1);
  });

  it('the disk space page explains used space that no category accounts for, and shows the usage of each bucket and advice on freeing space', async () => {
    const page = await open('cluster/space');
    const report = JSON.parse(await send('GET', 'admin/mts/space')) as { counted?: object };
    // The scanner may not have counted the buckets yet, so the page gets a fixed count.
    const categories = Object.entries({ current: 3072, noncurrent: 1024, remainder: 2 ** 40 }).map(
      ([category, bytes]) => ({ category, bytes, inodes: 1 }),
    );
    const buckets = [
      { bucket: 'papers', bytes: 4096, current: 3072, noncurrent: 1024, parity: 0, overhead: 0, orphaned: 0 },
    ];
    const counted = { ageMs: 0, drives: 4, used: { bytes: 2 ** 40 + 4096 }, categories, buckets };
    await page.route('**/mts/space', (route) => route.fulfill({ json: { ...report, counted } }));
    await page.reload();
    await row(page, 'papers').getByText('3 KiB').waitFor();
    await row(page, 'Current versions').getByText('75 %').waitFor();
    await page.getByText('--noncurrent-expire-days').waitFor();
    await page.getByText(/1 TiB.*files outside the drives/).waitFor();
  });

  it('a finished rebuild is shown with the number of its versions', async () => {
    const page = await open('cluster/healing');
    const drive = server.drives[1]!;
    renameSync(drive, `${drive}-replaced`);
    mkdirSync(drive);
    await refreshUntil(page, page.getByText(/d2.*Rebuilt .*: [1-9]\d* versions/));
  });
});

describe('outages', () => {
  it('Trace and Logs reconnect after a restart, and logs have a date and a filter', async () => {
    const trace = await open('live/requests');
    const logs = await trace.context().newPage();
    await show(logs, 'live/log');
    await logs.waitForResponse(/admin\/log/, { timeout: 1000 }).catch(() => undefined);
    await server.end('SIGKILL');
    await server.start();
    const reconnected = logs.waitForResponse(/admin\/log/);
    await expect
      .poll(
        async () => {
          await operator.call('s3/papers/after-restart');
          await trace.clock.fastForward(2000);
          return row(trace, 'after-restart').count();
        },
        { ...PATIENT, interval: 300 },
      )
      .toBeGreaterThan(0);
    await reconnected;
    const restore = [breakDrive(server.drives[2]!), breakDrive(server.drives[3]!)];
    await operator.call('admin/add-user?accessKey=unstored', {
      method: 'PUT',
      body: '{"secretKey":"unstored-secret"}',
    });
    for (const one of restore) one();
    expect(await row(logs, 'accessKey=unstored').locator('.when').innerText()).toMatch(
      /\d+ [A-Z][a-z]+.*\d\d:\d\d:\d\d/,
    );
    await logs.getByRole('searchbox').fill('ACCESSKEY=unstored');
    await expect.poll(() => logs.locator('tbody tr').count()).toBe(1);
    await writable();
  });

  const writable = (): Promise<void> =>
    expect
      .poll(async () => (await operator.call('s3/papers/probe', { method: 'PUT', body: '' })).status, PATIENT)
      .toBe(200);

  it('without a write quorum, an administrator can still log in, without a session cookie, to see only the cluster status and history', async () => {
    const [admin, clerk] = [await addUser('eve'), await addUser('fay', EVERYTHING.slice(0, 1))];
    const restore = [breakDrive(server.drives[2]!), breakDrive(server.drives[3]!)];
    const page = await visit();
    await logIn(page, OPERATOR);
    await seesLostQuorum(page);
    await button(page, ACCESS_KEY).click();
    await button(page, 'Log out').click();
    await logIn(page, admin);
    await seesLostQuorum(page);
    await page.getByText('only the status and the history').waitFor();
    await link(page, 'Monitoring').click();
    const asked = page.waitForRequest(/mts\/history/);
    await link(page, 'History').click();
    await page.getByText('created the user eve').waitFor();
    expect(await page.context().cookies()).toEqual([]);

    const stranger = new Visitor(server.url);
    expect((await stranger.logIn(clerk.accessKey, clerk.secretKey)).status).toBe(503);
    const secret = (await asked).headers()['x-mts-secret'] ?? '';
    const statusWith = async (path: string, value: string): Promise<number> =>
      (await stranger.call(path, { headers: { 'x-mts-secret': value } })).status;
    expect(await statusWith('admin/info', secret)).toBe(200);
    expect(await statusWith('admin/info', secret.replace('eve-secret', 'mistyped'))).toBe(401);
    expect(await statusWith('admin/info', 'malformed')).toBe(401);
    expect(await statusWith('admin/list-users', secret)).toBe(401);
    expect(await statusWith('s3/papers/a.txt', secret)).toBe(401);

    for (const one of restore) one();
    await writable();
    await setStatus('eve', 'disabled');
    await setStatus('eve', 'enabled');
    expect(await statusWith('admin/info', secret)).toBe(401);
    await link(page, 'Cluster').click();
    await loginPage(page);
  });

  const seesLostQuorum = (page: Page): Promise<void> => page.getByText('write quorum lost').first().waitFor();
});
