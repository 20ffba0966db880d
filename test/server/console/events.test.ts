// @module-tag system
/**
 * Bucket notification rules in the console.
 * @module-tag long
 */
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { WebhookReceiver } from '../../support/services/webhook-receiver.js';
import { barriers, confirm, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { keys } from '../../support/clients/input-methods.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

it('a rule sends the events of new objects to its target, and targets are edited in a form', async () => {
  using folder = temporaryFolder('console-events');
  await using web = await WebhookReceiver.start();
  const { endpoint = '', auth_token: token = '' } = web.settings;
  await using server = await ServerProcess.start([join(folder.toString(), 'd')], {
    MINIO_NOTIFY_WEBHOOK_ENABLE_PRIMARY: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_PRIMARY: endpoint,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_PRIMARY: token,
  });
  const root = new Visitor(server.url);
  await root.logIn(ACCESS_KEY, SECRET_KEY);
  await root.call('s3/papers', { method: 'PUT' });
  const rules = async (): Promise<string> => (await root.call('s3/papers?notification')).text();

  await using browser = await openBrowser();
  const page = await openConsole(browser, server.url);
  await logIn(page, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  await page.goto(`${server.url}${ROOT}settings/papers`);
  const events = page
    .locator('section')
    .filter({ has: page.getByRole('heading', { name: 'Event notifications', exact: true }) });
  await events.getByLabel('Prefix').fill('in/');
  await events.getByLabel('Event types').selectOption('Object created');
  // A rule that another client adds after the page loaded is kept.
  const other = `<QueueConfiguration><Event>s3:ObjectRemoved:*</Event><Queue>arn:minio:sqs::PRIMARY:webhook</Queue></QueueConfiguration>`;
  const body = `<NotificationConfiguration>${other}</NotificationConfiguration>`;
  await root.call('s3/papers?notification', { method: 'PUT', body });
  await events.getByRole('button', { name: 'Add' }).click();
  await events.getByText('Send s3:ObjectCreated:* to PRIMARY:webhook').waitFor();
  expect(await rules()).toMatch(/<Value>in\/<.*<Event>s3:ObjectCreated:\*<.*:PRIMARY:webhook</s);
  await root.call('s3/papers/in/a.txt', { method: 'PUT', body: 'a' });
  await expect.poll(() => web.messages.map(({ Key }) => Key), { timeout: 20_000 }).toEqual(['papers/in/a.txt']);

  await events.getByRole('button', { name: 'Remove rule' }).last().click();
  await confirm(page);
  await expect.poll(rules).not.toContain('ObjectCreated');
  expect(await rules()).toContain('s3:ObjectRemoved:*');

  const targets = async (): Promise<string> => (await root.call('admin/get-config-kv?key=notify_webhook')).text();
  const dialog = page.locator('dialog').first();
  const edit = async (target: string): Promise<void> => {
    await page.getByRole('button', { name: 'notify_webhook' }).click();
    await dialog.getByLabel('Target', { exact: true }).selectOption({ label: target });
  };
  await page.goto(`${server.url}${ROOT}cluster/configuration`);
  await edit('New target');
  await keys.write(dialog.getByLabel('Name', { exact: true }), 'second');
  await dialog.getByLabel('endpoint', { exact: true }).fill(endpoint);
  await dialog.getByLabel('auth_token', { exact: true }).fill(token);
  expect(await barriers(page)).toEqual([]);
  await confirm(page, keys);
  await dialog.waitFor({ state: 'detached' });
  await edit('second');
  await dialog.getByLabel('comment', { exact: true }).fill('two words');
  await confirm(page);
  await dialog.waitFor({ state: 'detached' });
  // The listing omits a token that is set. An edit that had erased the token would show an empty `auth_token`.
  expect(await targets()).toMatch(/^notify_webhook:second (?!.*auth_token).*comment="two words"/m);
  await edit('second');
  await dialog.getByRole('button', { name: 'Remove target' }).click();
  await page.getByText('Remove 1 target?').waitFor();
  await confirm(page);
  await dialog.waitFor({ state: 'detached' });
  expect(await targets()).not.toContain(':second');

  // A target that fails is marked, and its removal names the rules that use it.
  // The console can select only a target with stored settings, and only a target that existed at the server's start
  // receives events. So store settings for PRIMARY, which has existed since the start.
  await root.call('admin/set-config-kv', {
    method: 'PUT',
    body: `notify_webhook:PRIMARY endpoint=${endpoint} auth_token=${token}`,
  });
  await web.end();
  await root.call('s3/papers/in/a.txt', { method: 'DELETE' });
  const info = async (): Promise<string> => (await root.call('admin/info')).text();
  await expect.poll(info, { timeout: 20_000 }).toContain('"PRIMARY":{"status":"offline"');
  await page.goto(`${server.url}${ROOT}settings/papers`);
  await events.getByText('The target is offline.').waitFor();
  await page.goto(`${server.url}${ROOT}cluster/configuration`);
  await edit('PRIMARY');
  await dialog.getByText('The target is offline.').waitFor();
  await dialog.getByRole('button', { name: 'Remove target' }).click();
  await page.getByText('The bucket papers has a rule that sends s3:ObjectRemoved:*').waitFor();
});
