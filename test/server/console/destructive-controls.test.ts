// @module-tag system
/** Every control that deletes data, grants access or locks someone out passes the same checks. */
import type { Locator, Request, Route } from 'playwright-core';
import { beforeAll, expect, it } from 'vitest';

import {
  button,
  confirmation,
  get,
  open,
  page,
  put,
  section,
  send,
  setVersioning,
  upload,
  useRootConsole,
  WAIT,
} from './root-console.js';

useRootConsole(2);

interface Control {
  readonly name: string;
  readonly view: string;
  /** Stores state number 1 before the page opens. Another client stores state number 2 while the dialog is open. */
  readonly store: (state: number) => Promise<unknown>;
  /** Fills in the form, if any, and returns the control. */
  readonly reach: () => Locator | Promise<Locator>;
  /** The text that the confirmation asks for. */
  readonly typed?: string;
  /** The only request that the confirmed action sends, apart from reads. */
  readonly write: RegExp;
}

/** Stands in for a part of the server that cannot be put into the needed state quickly. Accepts every write. */
const mock = (url: RegExp, body: string | object): Promise<unknown> =>
  page.route(url, (route) => route.fulfill({ body: typeof body === 'string' ? body : JSON.stringify(body) }));

const filled = (field: () => Locator, text: string, control: () => Locator) => async (): Promise<Locator> => {
  await field().fill(text);
  return control();
};

const after = (first: () => Locator, control: () => Locator) => async (): Promise<Locator> => {
  await first().click();
  return control();
};

const setting = (subsystem: string, key: string, value: string) => async (): Promise<Locator> => {
  await button(subsystem).click();
  await page.getByLabel(key, { exact: true }).fill(value);
  return button('Save');
};

const policy = (resource: string, more = {}): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: [`arn:aws:s3:::${resource}`], ...more }],
});

const publish = (state: number): Promise<void> =>
  put('s3/public?policy', {
    Version: '2012-10-17',
    Statement: [
      { Action: ['s3:GetBucketLocation'], Resource: ['arn:aws:s3:::public'] },
      {
        Action: ['s3:ListBucket'],
        Resource: ['arn:aws:s3:::public'],
        Condition: { StringEquals: { 's3:prefix': [`${state}/`] } },
      },
      { Action: ['s3:GetObject'], Resource: [`arn:aws:s3:::public/${state}/*`] },
    ].map((statement) => ({ Effect: 'Allow', Principal: { AWS: ['*'] }, ...statement })),
  });

const addUser = (name: string): Promise<void> => put(`admin/add-user?accessKey=${name}`, { secretKey: 'some-secret' });

const userIn = (name: string) => (state: number) =>
  state === 1 ? addUser(name) : send('POST', 'admin/idp/builtin/policy/attach', { user: name, policies: ['readonly'] });

const groupIn = (group: string) => (state: number) =>
  put('admin/update-group-members', { group, members: [`member${state}`] });

const keyIn = (accessKey: string) => (state: number) =>
  state === 1
    ? put('admin/add-service-account', { accessKey, secretKey: 'some-secret', policy: policy('1') })
    : send('POST', `admin/update-service-account?accessKey=${accessKey}`, { newPolicy: policy('2') });

const configure = (line: string): Promise<void> => put('admin/set-config-kv', line);
const rowOf = (name: string): Locator => page.getByRole('row').filter({ hasText: name });
const inDays = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString();

const NOTHING = { objects: 0, bytes: 0 };
const JOB = {
  id: 'job',
  kind: 'heal',
  description: '',
  state: 'running',
  canCancel: true,
  canResume: false,
  done: NOTHING,
  failed: NOTHING,
  total: NOTHING,
  rate: NOTHING,
  counters: {},
  failures: [],
  tasks: [],
};

const FILES: readonly Control[] = [
  {
    name: 'Delete of a file',
    view: 'files/plain?object=file',
    store: (state) => put('s3/plain/file', `${state}`),
    reach: () => button('Delete'),
    write: /POST s3\/plain\?delete/,
  },
  {
    name: 'Delete of a folder',
    view: 'files/plain',
    store: (state) => put(`s3/plain/folder/${state}`),
    reach: after(
      () => page.getByLabel('Select folder/'),
      () => button('Delete'),
    ),
    write: /POST s3\/plain\?delete/,
  },
  ...[
    ['Overwrite', 'one'],
    ['Overwrite all', 'both'],
  ].map(([name = '', key = '']) => ({
    name,
    view: 'files/plain',
    store: (state: number) => Promise.all([put(`s3/plain/${key}`, `${state}`), put('s3/plain/second')]),
    reach: async () => {
      await upload({ [key]: 'new', second: 'new' });
      await page.getByText('2 objects already exist').waitFor();
      return button(name).first();
    },
    write: key === 'one' ? /PUT s3\/plain\/one/ : /PUT s3\/plain\/both\nPUT s3\/plain\/second/,
  })),
  {
    name: 'Delete this version',
    view: 'files/suspended?object=version',
    store: (state) => put('s3/suspended/version', `${state}`),
    reach: () => button('Delete this version'),
    write: /DELETE s3\/suspended\/version\?versionId=null/,
  },
  {
    name: 'Delete all versions',
    view: 'files/locked?object=all',
    store: () => put('s3/locked/all').then(() => put('s3/locked/all')),
    reach: () => button('Delete all versions'),
    write: /POST s3\/locked\?delete/,
  },
  {
    name: 'Restore over an unversioned copy',
    view: 'files/suspended?object=restored',
    store: (state) => put('s3/suspended/restored', `${state}`),
    reach: () => button('Restore'),
    write: /PUT s3\/suspended\/restored/,
  },
  {
    name: 'Legal hold',
    view: 'files/locked?object=held',
    // A legal hold that is on cannot change without being turned off, so a mock varies the server's response instead.
    store: (state) => mock(/legal-hold/, `<LegalHold><Status>ON</Status><!-- ${state} --></LegalHold>`),
    reach: () => page.getByRole('switch', { name: 'Legal hold' }),
    write: /PUT s3\/locked\/held\?legal-hold.*/,
  },
  {
    name: 'Retention',
    view: 'files/locked?object=held',
    store: (state) =>
      put(
        's3/locked/held?retention',
        `<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>${inDays(state)}</RetainUntilDate></Retention>`,
      ),
    reach: filled(
      () => page.getByLabel('Retain until'),
      inDays(9).slice(0, 16),
      () => button('Save'),
    ),
    write: /PUT s3\/locked\/held\?retention.*/,
  },
];

const expireAfter = (days: number): Promise<void> =>
  put(
    's3/plain?lifecycle',
    `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>old/</Prefix></Filter><Expiration><Days>${days}</Days></Expiration></Rule></LifecycleConfiguration>`,
  );

const BUCKETS: readonly Control[] = [
  {
    name: 'Suspend versioning',
    view: 'settings/versioned',
    store: (state) =>
      setVersioning('versioned', 'Enabled', `<ExcludedPrefixes><Prefix>${state}/</Prefix></ExcludedPrefixes>`),
    reach: () => section('Versioning').getByRole('switch'),
    write: /PUT s3\/versioned\?versioning/,
  },
  {
    name: 'Remove the quota',
    view: 'settings/plain',
    store: (state) => put('admin/set-bucket-quota?bucket=plain', { size: state * 2 ** 30, quotatype: 'hard' }),
    reach: filled(
      () => page.getByLabel('Quota in GiB'),
      '0',
      () => button('Save', section('Quota')),
    ),
    write: /PUT admin\/set-bucket-quota\?bucket=plain/,
  },
  {
    name: 'Add prefix',
    view: 'settings/public',
    store: publish,
    reach: filled(
      () => section('Public prefixes').getByRole('textbox'),
      'www/',
      () => button('Add prefix'),
    ),
    write: /PUT s3\/public\?policy/,
  },
  {
    name: 'Remove prefix',
    view: 'settings/public',
    store: publish,
    reach: () => page.getByRole('button', { name: 'Remove prefix' }),
    write: /(PUT|DELETE) s3\/public\?policy/,
  },
  {
    name: 'Anonymous access',
    view: 'settings/public',
    store: publish,
    reach: async () => {
      await page.getByLabel('Access policy').selectOption('Public read');
      return button('Save', section('Anonymous access'));
    },
    write: /PUT s3\/public\?policy/,
  },
  {
    name: 'Disable the website',
    view: 'settings/plain',
    store: (state) =>
      put(
        's3/plain?website',
        `<WebsiteConfiguration><IndexDocument><Suffix>${state}.html</Suffix></IndexDocument></WebsiteConfiguration>`,
      ),
    reach: () => section('Static website').getByRole('switch'),
    write: /DELETE s3\/plain\?website/,
  },
  {
    name: 'Remove rule',
    view: 'settings/plain',
    store: expireAfter,
    reach: () => button('Remove rule'),
    write: /DELETE s3\/plain\?lifecycle/,
  },
  {
    name: 'Add a lifecycle rule',
    view: 'settings/versioned',
    store: (state) => setVersioning('versioned', state === 1 ? 'Enabled' : 'Suspended'),
    reach: filled(
      () => page.getByLabel('Days', { exact: true }),
      '9',
      () => button('Add rule'),
    ),
    write: /PUT s3\/versioned\?lifecycle/,
  },
  {
    name: 'Disable default encryption',
    view: 'settings/plain',
    store: (state) => mock(/\?encryption/, `<Rule><KMSMasterKeyID>${state}</KMSMasterKeyID></Rule>`),
    reach: () => section('Encryption').getByRole('switch'),
    write: /DELETE s3\/plain\?encryption/,
  },
  {
    name: 'Default retention',
    view: 'settings/locked',
    store: (state) =>
      put(
        's3/locked?object-lock',
        `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>${state}</Days></DefaultRetention></Rule></ObjectLockConfiguration>`,
      ),
    reach: filled(
      () => page.getByLabel('Retention period'),
      '9',
      () => button('Save', section('Default retention')),
    ),
    write: /PUT s3\/locked\?object-lock/,
  },
  {
    name: 'Remove tag',
    view: 'settings/plain',
    store: (state) =>
      put('s3/plain?tagging', `<Tagging><TagSet><Tag><Key>a</Key><Value>${state}</Value></Tag></TagSet></Tagging>`),
    reach: () => button('Remove tag a'),
    write: /DELETE s3\/plain\?tagging/,
  },
  {
    name: 'Delete bucket',
    view: 'settings/doomed',
    store: (state) => put(`s3/doomed/${state}`),
    reach: () => button('Delete bucket'),
    typed: 'doomed',
    write: /DELETE s3\/doomed/,
  },
];

const ACCOUNTS: readonly Control[] = [
  {
    name: 'Disable user',
    view: 'access/users',
    store: userIn('paused'),
    reach: () => button('Disable', rowOf('paused')),
    write: /PUT admin\/set-user-status\?accessKey=paused.*/,
  },
  {
    name: 'Delete user',
    view: 'access/users',
    store: userIn('leaver'),
    reach: () => button('Delete leaver'),
    write: /DELETE admin\/remove-user\?accessKey=leaver/,
  },
  {
    name: 'Disable group',
    view: 'access/groups',
    store: groupIn('paused'),
    reach: () => button('Disable', rowOf('paused')),
    write: /PUT admin\/set-group-status\?group=paused.*/,
  },
  {
    name: 'Delete group',
    view: 'access/groups',
    store: groupIn('dissolved'),
    reach: after(
      () => button('dissolved'),
      () => button('Delete group'),
    ),
    // The members are removed first.
    write: /PUT admin\/update-group-members\nPUT admin\/update-group-members/,
  },
  {
    name: 'Delete policy',
    view: 'access/policies',
    store: (state) => put('admin/add-canned-policy?name=retired', policy(`${state}`)),
    reach: after(
      () => button('retired'),
      () => button('Delete policy'),
    ),
    write: /DELETE admin\/remove-canned-policy\?name=retired/,
  },
  {
    name: 'Disable access key',
    view: 'access/keys',
    store: keyIn('paused-key'),
    reach: () => button('Disable', rowOf('paused-key')),
    write: /POST admin\/update-service-account\?accessKey=paused-key/,
  },
  {
    name: 'Delete access key',
    view: 'access/keys',
    store: keyIn('old-key'),
    reach: () => button('Delete old-key'),
    write: /DELETE admin\/delete-service-account\?accessKey=old-key/,
  },
  {
    name: 'Remove the policy of an access key',
    view: 'access/keys',
    store: keyIn('wide-key'),
    reach: async () => {
      await button('Policy of wide-key').click();
      await page.getByLabel('Restrict with a policy').uncheck();
      return button('Save');
    },
    write: /POST admin\/update-service-account\?accessKey=wide-key/,
  },
];

const CLUSTER: readonly Control[] = [
  {
    name: 'Cancel job',
    view: 'cluster/jobs',
    store: (state) => {
      const job = { ...JOB, started: inDays(-state) };
      return mock(/mts\/jobs/, { ...job, jobs: [job] });
    },
    reach: () => button('Cancel job'),
    write: /POST admin\/mts\/jobs\/cancel\?id=job/,
  },
  {
    name: 'Empty quarantine',
    view: 'cluster/healing',
    store: (state) =>
      mock(/mts\/quarantine/, [{ id: `${state}`, bucket: 'plain', object: 'a', size: 1, quarantined: inDays(0) }]),
    reach: () => button('Empty quarantine'),
    write: /POST admin\/mts\/quarantine\/delete/,
  },
  {
    name: 'Remove a notification target',
    view: 'cluster/configuration',
    store: (state) => configure(`notify_webhook:old enable=off comment=${state}`),
    reach: after(
      () => button('notify_webhook'),
      () => button('Remove target'),
    ),
    write: /DELETE admin\/del-config-kv/,
  },
  {
    name: 'Remove the line of a target',
    view: 'cluster/configuration',
    store: (state) => configure(`audit_webhook:old enable=off comment=${state}`),
    reach: async () => {
      await button('audit_webhook').click();
      const text = page.getByRole('textbox');
      await text.fill((await text.inputValue()).replace(/^.*:old.*$/m, ''));
      return button('Save');
    },
    write: /DELETE admin\/del-config-kv/,
  },
  {
    name: 'standard=EC:0',
    view: 'cluster/configuration',
    store: (state) => configure(`storage_class comment=${state}`),
    reach: setting('storage_class', 'standard', 'EC:0'),
    write: /PUT admin\/set-config-kv/,
  },
  {
    name: 'root_access=off',
    view: 'cluster/configuration',
    // The real setting would lock the test out.
    store: (state) => mock(/[gs]et-config-kv/, `api root_access=on comment=${state}`),
    reach: setting('api', 'root_access', 'off'),
    write: /PUT admin\/set-config-kv/,
  },
];

/** The page's requests that change something, as `METHOD path`. */
let writes: string[] = [];
const isRead = (request: Request): boolean =>
  ['GET', 'HEAD'].includes(request.method()) || /\/(permissions|status)$/.test(request.url());

beforeAll(async () => {
  for (const bucket of ['plain', 'suspended', 'versioned', 'public', 'doomed']) await put(`s3/${bucket}`);
  await put('s3/locked', '', { 'x-amz-bucket-object-lock-enabled': 'true' });
  await put('s3/locked/held');
  await setVersioning('suspended', 'Enabled');
  await put('s3/suspended/restored', 'old');
  await setVersioning('suspended', 'Suspended');
  await Promise.all(['member1', 'member2'].map(addUser));
  page.on('response', (response) => {
    const request = response.request();
    if (response.ok() && !isRead(request)) writes.push(`${request.method()} ${request.url().split('/api/')[1]}`);
  });
});

const submit = (): Locator => confirmation().locator('[type=submit]');

async function ask({ view, reach, typed }: Control): Promise<void> {
  await open(view);
  await (await reach()).dblclick();
  if (typed !== undefined) await confirmation().getByRole('textbox').fill(typed);
}

it.each([...FILES, ...BUCKETS, ...ACCOUNTS, ...CLUSTER])(
  'the confirmation of "$name" is disabled until the preview of its effect has loaded, does nothing after a change by another client, and acts once on a double click',
  async (control) => {
    await control.store(1);
    writes = [];
    const failPlan = async (route: Route): Promise<void> =>
      isRead(route.request()) && (await confirmation().count()) > 0 ? route.fulfill({ status: 500 }) : route.fallback();
    await page.route('**/api/**', failPlan);
    await ask(control);
    await button('Retry', confirmation()).waitFor();
    expect(await submit().isDisabled()).toBe(true);
    const place = await submit().boundingBox();

    await page.unroute('**/api/**', failPlan);
    await button('Retry', confirmation()).click();
    await expect.poll(() => submit().isEnabled(), WAIT).toBe(true);
    expect(await submit().boundingBox()).toEqual(place);

    await control.store(2);
    await submit().dblclick();
    await confirmation().getByRole('alert').getByText('changed').waitFor();
    expect(await submit().boundingBox()).toEqual(place);
    expect(writes).toEqual([]);

    // The dialog previews the new effect, unless the page that the action started from is outdated too.
    await button('Retry', confirmation()).or(confirmation().locator('[type=submit]:enabled')).waitFor();
    if (await submit().isDisabled()) await ask(control);
    await submit().dblclick();
    await confirmation().waitFor({ state: 'detached' });
    await expect.poll(() => writes.toSorted().join('\n'), WAIT).toMatch(new RegExp(`^${control.write.source}$`));
  },
);

it.each([
  ['Delete', /\?delete$/],
  ['Overwrite', /plain\/raced$/],
])(
  '%s keeps a file that another client replaces just before the confirmed request reaches the server',
  async (name, url) => {
    await put('s3/plain/raced', 'shown');
    await open('files/plain?object=raced');
    if (name === 'Overwrite') await upload({ raced: 'uploaded' });
    await button(name).click();
    await page.route(url, async (route) => {
      if (!isRead(route.request())) await put('s3/plain/raced', 'newer');
      await route.continue();
    });
    const answered = page.waitForResponse((response) => url.test(response.url()) && !isRead(response.request()));
    await submit().click();
    await answered;
    await page.getByText(/have changed|Already exists/).waitFor();
    expect(await get('s3/plain/raced')).toBe('newer');
  },
);

it('the deletion of a folder cannot be confirmed until its objects have been counted', async () => {
  await put('s3/plain/slow/a');
  await open('files/plain');
  await page.getByLabel('Select slow/').click();
  const counts: Route[] = [];
  await page.route(/prefix=slow/, (route) => void counts.push(route), { times: 1 });
  await button('Delete').click();
  await expect.poll(() => counts.length, WAIT).toBe(1);
  expect(await submit().isDisabled()).toBe(true);
  expect(await confirmation().innerText()).not.toContain('This deletes');
  await counts[0]!.continue();
  await confirmation().getByText('This deletes 1 object').waitFor();
});

it.each([
  ['list but not read it', /plain\/hidden$/, 'plain/hidden · 6 B'],
  ['neither read nor list it', /plain\/hidden$|prefix=hidden/, 'changes to them cannot be checked'],
])('a user can overwrite a file if they may %s', async (_, denied, shown) => {
  await put('s3/plain/hidden', 'stored');
  await open('files/plain');
  await page.route(denied, (route) => (isRead(route.request()) ? route.fulfill({ status: 403 }) : route.continue()));
  await upload({ hidden: 'uploaded' });
  await button('Overwrite').click();
  await confirmation().getByText(shown).waitFor();
  await submit().click();
  await expect.poll(() => get('s3/plain/hidden'), WAIT).toBe('uploaded');
});
