// @module-tag system
/** Console actions state their consequence, never overwrite on create and never write back a stale copy. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { barriers, confirm, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { keys } from '../../support/clients/input-methods.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

let server: RunningServer;
let browser: Browser;
let page: Page;
let root: Visitor;

beforeAll(async () => {
  [server, browser] = await Promise.all([startServer(), openBrowser()]);
  root = new Visitor(server.url);
  await root.logIn(server.accessKey, server.secretKey);
  page = await openConsole(browser, server.url);
  await logIn(page, server);
});
afterAll(async () => {
  await browser.close();
  await server.close();
});

const WAIT = { timeout: WAIT_MS };
const CONFLICT = 'This was changed after the page loaded';

const open = (path: string): Promise<unknown> => page.goto(`${server.url}${ROOT}${path}`);
const section = (name: string): Locator =>
  page.locator('section').filter({ has: page.getByRole('heading', { name, exact: true }) });
const click = (name: string, within: Locator | Page = page): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click();
const dialog = (): Locator => page.locator('dialog').first();
const dialogSays = (text: string): Promise<void> => dialog().getByText(text).waitFor();
const dialogCloses = (): Promise<void> => dialog().waitFor({ state: 'detached' });
const get = async (path: string): Promise<string> => (await root.call(path)).text();

/** Intercepts the page's next request to this URL. */
async function intercept(url: RegExp, action: () => Promise<void>): Promise<Route> {
  const routes: Route[] = [];
  await page.route(url, (route) => void routes.push(route), { times: 1 });
  await action();
  await expect.poll(() => routes.length, WAIT).toBe(1);
  return routes[0]!;
}

/** A change by another client. */
async function put(path: string, body: string | object = '', headers: Record<string, string> = {}): Promise<void> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const answer = await root.call(path, { method: 'PUT', body: text, headers });
  expect(answer.ok, await answer.text()).toBe(true);
}

const setVersioning = (bucket: string, status: string, excluded = ''): Promise<void> =>
  put(
    `s3/${bucket}?versioning`,
    `<VersioningConfiguration><Status>${status}</Status>${
      excluded && `<ExcludedPrefixes><Prefix>${excluded}</Prefix></ExcludedPrefixes>`
    }</VersioningConfiguration>`,
  );

const setLifecycle = (bucket: string, ...prefixes: readonly string[]): Promise<void> =>
  put(
    `s3/${bucket}?lifecycle`,
    `<LifecycleConfiguration>${prefixes
      .map(
        (prefix) =>
          `<Rule><ID>${prefix}</ID><Status>Enabled</Status><Filter><Prefix>${prefix}</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule>`,
      )
      .join('')}</LifecycleConfiguration>`,
  );

const policy = (action: string, resource: string, more: object = {}): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: [action], Resource: [`arn:aws:s3:::${resource}`], ...more }],
});

describe('deleting an object', () => {
  it.each([
    ['unversioned', '', '', 'Deletion is permanent'],
    ['suspended', 'Suspended', '', 'permanently deleted'],
    ['excluded', 'Enabled', 't*p/', 'excluded from versioning'],
    ['versioned', 'Enabled', 'other/', 'can be restored'],
  ])(
    'says that it can be restored only if versioning keeps a version: bucket %s',
    async (bucket, status, excluded, promise) => {
      await put(`s3/${bucket}`);
      if (status !== '') await setVersioning(bucket, status, excluded);
      await put(`s3/${bucket}/tmp/a`, 'a');
      await open(`files/${bucket}?object=tmp/a`);
      await click('Delete');
      await dialogSays(promise);
      await confirm(page);
      await dialogCloses();
      expect((await get(`s3/${bucket}?versions`)).includes('<Version>')).toBe(promise === 'can be restored');
    },
  );

  it('stops if versioning was suspended while the dialog was open', async () => {
    await put('s3/changing');
    await put('s3/changing/a', 'only copy');
    await setVersioning('changing', 'Enabled');
    await open('files/changing?object=a');
    await click('Delete');
    await dialogSays('can be restored');
    await setVersioning('changing', 'Suspended');
    await confirm(page);
    await dialogSays('nothing was applied');
    expect(await get('s3/changing/a')).toBe('only copy');
  });

  it('does not delete an object that was added to a folder after the dialog counted its objects, until they are counted again', async () => {
    await put('s3/growing');
    await put('s3/growing/dir/a', 'data');
    await open('files/growing');
    await page.getByLabel(/^Select dir/).click();
    await click('Delete');
    await dialog()
      .getByText(/This deletes 1 object \([^)]*\)\.$/)
      .waitFor();
    await put('s3/growing/dir/b', 'data');
    await confirm(page);
    await dialogSays('This has changed since it was shown');
    await dialogSays('This deletes 2 objects');
    expect(await get('s3/growing/dir/b')).toBe('data');
    await confirm(page);
    await dialogCloses();
    expect(await get('s3/growing?versions')).not.toContain('<Version>');
  });

  it('stops when it is canceled, and shows what was already deleted', async () => {
    await put('s3/halted');
    for (const key of ['one/a', 'two/a']) await put(`s3/halted/${key}`, 'data');
    await open('files/halted');
    for (const name of [/^Select one/, /^Select two/]) await page.getByLabel(name).click();
    await click('Delete');
    const first = await intercept(/\?delete$/, () => confirm(page));
    await click('Cancel', dialog());
    await dialogCloses();
    await first.continue();
    await page.getByLabel(/^Select one/).waitFor({ state: 'detached' });
    expect(await get('s3/halted/two/a')).toBe('data');
  });
});

it('restoring asks before it overwrites, and undeleting never deletes newer data', async () => {
  await put('s3/history');
  await setVersioning('history', 'Enabled');
  await put('s3/history/a', 'old');
  await setVersioning('history', 'Suspended');
  await root.call('s3/history/a', { method: 'DELETE' });
  await open('files/history?object=a');
  await page.getByText('Delete marker').waitFor();
  await put('s3/history/a', 'new');
  await click('Undelete');
  await page.getByText(CONFLICT).waitFor();
  await click('Restore');
  await dialogSays('permanently overwrites');
  expect(await get('s3/history/a')).toBe('new');
  await confirm(page);
  await expect.poll(() => get('s3/history/a')).toBe('old');
});

describe('a create dialog never overwrites', () => {
  beforeAll(async () => {
    await put('admin/add-user?accessKey=taken', { secretKey: 'first-secret', status: 'disabled' });
    await put('admin/add-user?accessKey=joiner', { secretKey: 'first-secret' });
    await put('admin/update-group-members', { group: 'taken', members: ['taken'] });
    await put('admin/add-canned-policy?name=taken', policy('s3:PutObject', 'taken/*'));
    await put('s3/taken');
    await put('s3/taken/taken/', '', { 'x-amz-meta-owner': 'ada' });
  });

  it.each([
    ['user', 'access/users', 'admin/list-users'],
    ['group', 'access/groups', 'admin/group?group=taken'],
    ['policy', 'access/policies', 'admin/list-canned-policies'],
    ['bucket', '', 's3/taken?versioning'],
    ['folder', 'files/taken', 's3/taken?versions'],
  ])('an existing %s of the same name', async (kind, view, state) => {
    const before = await get(state);
    await open(view);
    await click(`Create ${kind}`);
    await dialog().locator('input').first().fill('taken');
    if (kind === 'user') await dialog().getByLabel('Secret key').fill('second-secret');
    if (kind === 'group') await dialog().getByLabel('joiner').check();
    if (kind === 'bucket') await dialog().getByLabel('Enable versioning').check();
    await confirm(page);
    await dialogSays('already');
    expect(await get(state)).toBe(before);
  });

  it('anything outside the bucket: a folder name with ".." is refused', async () => {
    await open('files/taken');
    await click('Create folder');
    await dialog().getByLabel('Name').fill('../escaped');
    await confirm(page);
    await dialog().getByRole('alert').waitFor();
    expect(await get('s3')).not.toContain('escaped');
  });
});

describe('changes by other clients after the page loaded are kept', () => {
  it('in lifecycle rules, which are added only after a confirmation', async () => {
    await put('s3/rules');
    await setLifecycle('rules', 'removed/');
    await open('settings/rules');
    const rules = section('Lifecycle rules');
    expect(await rules.getByRole('button', { name: 'Add rule' }).isDisabled()).toBe(true);
    await setLifecycle('rules', 'added/');
    await rules.getByLabel('Days').fill('9');
    await click('Add rule', rules);
    await dialogSays('applies to every object in rules');
    expect(await barriers(page)).toEqual([]);
    expect(await get('s3/rules?lifecycle')).not.toContain('<Days>9');
    await confirm(page);
    await dialogCloses();
    expect((await get('s3/rules?lifecycle')).match(/removed\/|<Prefix>added|<Days>9/g)).toEqual([
      '<Prefix>added',
      '<Days>9',
    ]);
    await setLifecycle('rules', 'later/', 'added/');
    await rules.getByRole('button', { name: 'Remove rule' }).first().click();
    await confirm(page);
    await dialogCloses();
    expect((await get('s3/rules?lifecycle')).match(/<ID>\w+/g)).toEqual(['<ID>later']);
  });

  it('in tags, the bucket policy and the quota', async () => {
    await put('s3/shared');
    await open('settings/shared');
    await section('Tags').getByLabel('Tag key').fill('team');
    await section('Anonymous access').getByRole('combobox').selectOption('Public read');
    await put('s3/shared?tagging', '<Tagging><TagSet><Tag><Key>team</Key><Value>a</Value></Tag></TagSet></Tagging>');
    await put('s3/shared?policy', policy('s3:GetObject', 'shared/public/*', { Principal: '*' }));
    await put('admin/set-bucket-quota?bucket=shared', { size: 4096, quotatype: 'hard' });
    await click('Add', section('Tags'));
    await section('Tags').getByText('The tag team already exists').waitFor();
    await section('Tags').getByLabel('Tag key').fill('site');
    await click('Add', section('Tags'));
    await expect.poll(() => get('s3/shared?tagging')).toMatch(/site.*<Value>a<|<Value>a<.*site/);
    await section('Quota').getByRole('spinbutton').fill('1');
    await click('Save', section('Quota'));
    await section('Quota').getByText(CONFLICT).waitFor();
    await click('Save', section('Anonymous access'));
    await dialogSays(CONFLICT);
    expect(await get('s3/shared?policy')).toContain('shared/public/*');
  });

  it('in a bucket policy that was reloaded while its text was being edited', async () => {
    await put('s3/drafted');
    await put('s3/drafted?policy', policy('s3:GetObject', 'drafted/revoked/*', { Principal: '*' }));
    await open('settings/drafted');
    const text = section('Anonymous access').getByRole('textbox');
    await text.fill(`${await text.inputValue()}\n`);
    await root.call('s3/drafted?policy', { method: 'DELETE' });
    await section('Public prefixes').getByLabel('Prefix').fill('added/');
    await click('Add prefix');
    await confirm(page);
    await dialogCloses();
    await click('Save', section('Anonymous access'));
    await dialogSays(CONFLICT);
    expect(await get('s3/drafted?policy')).not.toContain('revoked');
  });

  it('in a user, who stays disabled when the secret key changes', async () => {
    await put('admin/add-user?accessKey=clerk', { secretKey: 'first-secret' });
    await open('access/users');
    await click('clerk');
    await put('admin/set-user-status?accessKey=clerk&status=disabled');
    await dialog().getByLabel('New secret key').fill('second-secret');
    await confirm(page);
    await dialogCloses();
    expect(await get('admin/user-info?accessKey=clerk')).toContain('"disabled"');
  });

  it('in a policy', async () => {
    await put('admin/add-canned-policy?name=edited', policy('s3:*', '*'));
    await open('access/policies');
    await click('edited');
    await put('admin/add-canned-policy?name=edited', policy('s3:GetObject', 'narrow/*'));
    await confirm(page);
    await dialogSays(CONFLICT);
    expect(await get('admin/info-canned-policy?name=edited')).toContain('narrow/*');
  });

  it('in the list of audit webhooks: saving removes the lines and keys that the user deleted, and does not restore a webhook that another client removed', async () => {
    const target = (name: string): string => `audit_webhook:${name} enable=off endpoint=${server.url}/${name}`;
    await put('admin/set-config-kv', [`${target('kept')} comment=old`, target('retired'), target('other')].join('\n'));
    await open('cluster/configuration');
    await click('audit_webhook');
    const text = await dialog().getByRole('textbox').inputValue();
    await root.call('admin/del-config-kv', { method: 'DELETE', body: 'audit_webhook:other' });
    await dialog()
      .getByRole('textbox')
      .fill(text.replace(/^.*:retired.*$/m, '').replace('comment=old', ''));
    await confirm(page);
    await dialogSays('Remove 1 target?');
    await confirm(page);
    await dialogCloses();
    const lines = await get('admin/get-config-kv?key=audit_webhook');
    expect(lines.match(/audit_webhook:\w+|comment=\w+/g)).toEqual(['audit_webhook:kept']);
  });
});

it('changing one setting does not enable its subsystem', async () => {
  await open('cluster/configuration');
  await click('compression');
  await dialog().getByLabel('extensions', { exact: true }).fill('.log');
  await confirm(page);
  await dialogCloses();
  expect(await get('admin/get-config-kv?key=compression')).toMatch(/enable=off.*extensions=.log /);
});

describe('the console shows the actual state', () => {
  it('of lifecycle filters, a bucket policy for a prefix, and the default retention', async () => {
    await put('s3/vault', '', { 'x-amz-bucket-object-lock-enabled': 'true' });
    await put(
      's3/vault?object-lock',
      '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Years>2</Years></DefaultRetention></Rule></ObjectLockConfiguration>',
    );
    await put(
      's3/vault?lifecycle',
      '<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><And><Tag><Key>scratch</Key><Value>yes</Value></Tag><ObjectSizeGreaterThan>2048</ObjectSizeGreaterThan></And></Filter><NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>5</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>',
    );
    const allow = { Effect: 'Allow', Principal: { AWS: ['*'] } };
    const Statement = [
      { ...allow, Action: ['s3:GetBucketLocation', 's3:ListBucket'], Resource: ['arn:aws:s3:::vault'] },
      { ...allow, Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::vault/inbox/*'] },
    ];
    await put('s3/vault?policy', { Version: '2012-10-17', Statement });
    await open('settings/vault');
    expect(await section('Lifecycle rules').getByRole('listitem').innerText()).toMatch(
      /Tag scratch=yes Larger than 2 KiB.*noncurrent versions after 3 days.*newest 5/s,
    );
    expect(await section('Anonymous access').getByRole('textbox').inputValue()).toContain('vault/inbox/*');
    await section('Default retention').getByText('Compliance mode: for 2 years').waitFor();
  });

  it('of metadata that is not ASCII', async () => {
    const values = ['Zürich West', `${'東京, '.repeat(20)}end`];
    const headers = values.map((value, index) => [`x-amz-meta-v${index}`, Buffer.from(value).toString('latin1')]);
    await put('s3/cities');
    await put('s3/cities/a', 'a', Object.fromEntries(headers) as Record<string, string>);
    await open('files/cities?object=a');
    for (const value of values) await page.getByText(value, { exact: true }).waitFor();
  });

  it.each([
    ['settings/vault', /\?(object-lock|tagging|lifecycle|policy|versioning|encryption|notification)$/, 404, 7],
    ['files/vault?object=a', /s3\/vault\/a$/, 500, 1],
    ['', /admin\/info$/, 500, 1],
    ['cluster/healing', /admin\/mts\/quarantine|admin\/info$/, 500, 1],
  ])(
    'by showing an error instead of an empty result if a request fails: view "%s"',
    async (view, url, status, count) => {
      await page.route(url, (route) => route.fulfill({ status }));
      await open(view);
      await expect.poll(() => page.getByText(`HTTP status ${status}`).count(), WAIT).toBe(count);
      await page.unroute(url);
    },
  );
});

it('the console deletes all versions of an object or folder, but not other keys that start with the same characters', async () => {
  await put('s3/purged');
  await setVersioning('purged', 'Enabled');
  for (const key of ['a', 'a', 'ab', 'dir/x', 'dir/x', 'dir/y', 'dir2']) await put(`s3/purged/${key}`, 'data');
  for (const key of ['a', 'dir/y']) await root.call(`s3/purged/${key}`, { method: 'DELETE' });
  const remaining = async (): Promise<unknown> => (await get('s3/purged?versions')).match(/(?<=<Key>)[^<]+/g);
  await open('files/purged?object=a');
  await page.getByText(/<VersionId>([^<]+)/.exec(await get('s3/purged?versions'))![1]!).waitFor();
  await click('Delete all versions');
  await dialogSays('This deletes 3 versions');
  await confirm(page);
  await dialogCloses();
  await open('files/purged');
  await page.getByLabel(/^Select dir\/?$/).click();
  await click('Delete');
  await keys.press(dialog().getByLabel('Delete all versions'));
  await dialogSays('This deletes 4 versions');
  expect(await dialog().innerText()).not.toContain('can be restored');
  await confirm(page, keys);
  await dialogCloses();
  expect(await remaining()).toEqual(['ab', 'dir2']);
});

it('if a bucket is created but enabling its versioning fails, the dialog says so, and enables versioning on the next attempt', async () => {
  await open('');
  await click('Create bucket');
  await dialog().getByLabel('Name').fill('partial');
  await dialog().getByLabel('Enable versioning').check();
  await (await intercept(/partial\?versioning$/, () => confirm(page))).fulfill({ status: 500 });
  await dialogSays('was created, but versioning is not enabled');
  await confirm(page);
  await dialogCloses();
  expect(await get('s3/partial?versioning')).toContain('Enabled');
});

it('the console reports an action that fails after its dialog was closed', async () => {
  await put('admin/add-user?accessKey=leaver', { secretKey: 'first-secret' });
  await open('access/users');
  await click('Delete leaver');
  const removal = await intercept(/remove-user/, () => confirm(page));
  await click('Cancel', dialog());
  await dialogCloses();
  await removal.fulfill({ status: 500 });
  await page.getByText('HTTP status 500').waitFor();
});

describe('an upload', () => {
  beforeAll(async () => {
    await put('s3/inbox');
    await put('s3/inbox/note', 'stored');
  });

  it('fails if its file can no longer be read', async () => {
    using folder = temporaryFolder('upload');
    const file = join(folder.toString(), 'note');
    writeFileSync(file, 'local');
    await open('files/inbox');
    await page.locator('input[aria-label="Upload files"]').setInputFiles(file);
    await page.getByText('Already exists').waitFor();
    rmSync(file);
    await click('Overwrite');
    await confirm(page);
    await page.getByText('The file cannot be read').waitFor();
  });

  it('is not offered to the next user who logs in', async () => {
    await put('admin/add-user?accessKey=next', { secretKey: 'next-secret' });
    const shared = await openConsole(browser, server.url);
    await logIn(shared, server);
    await shared.getByRole('link', { name: 'inbox', exact: true }).click();
    const file = { name: 'note', mimeType: 'text/plain', buffer: Buffer.from('private') };
    await shared.locator('input[aria-label="Upload files"]').setInputFiles(file);
    await shared.getByText('Already exists').waitFor();
    await shared.locator('button.self').click();
    await click('Log out', shared);
    await logIn(shared, { accessKey: 'next', secretKey: 'next-secret' });
    expect(await shared.getByRole('region', { name: 'Uploads' }).count()).toBe(0);
    await shared.context().close();
  });
});
