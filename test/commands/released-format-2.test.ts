// @module-tag long
/**
 * Data in format 2 opens intact: identities, settings, bucket rules, encrypted and compressed objects, and event
 * queues. Commit f4afe39 wrote the four drives in `released-format-2.tar.gz` while its webhook was unreachable.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { runMts, type Ended } from '../support/clients/mts.js';

const folder = temporaryFolder('format-2');
let webhook: WebhookReceiver;
let server: ServerProcess;

beforeAll(async () => {
  execFileSync('tar', [
    'xzf',
    join(import.meta.dirname, '../support/fixtures/released-format-2.tar.gz'),
    '-C',
    folder.toString(),
  ]);
  webhook = await WebhookReceiver.start();
  server = await ServerProcess.start([join(folder.toString(), 'released/drives/d{1...4}')], {
    MINIO_ROOT_USER: 'admin',
    MINIO_ROOT_PASSWORD: 'admin123',
    MINIO_KMS_SECRET_KEY: 'test-key:AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=',
    MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK: webhook.settings['endpoint']!,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_HOOK: webhook.settings['auth_token']!,
  });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await webhook[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

const runAs = (credentials: string, line: string): Promise<Ended> =>
  runMts(line.split(' '), { MC_HOST_s: server.url.replace('//', `//${credentials}@`) });

it.each([
  ['cat s/docs/sse-s3 s/docs/sse-kms', 'hellohello'],
  ['cat s/docs/big.log', 'a line of a log\n'.repeat(5000)],
  ['admin config get s api', 'cors_allow_origin=https://app.example.com'],
  ['ilm rule export s/docs', '"tmp/"'],
  ['quota info --json s/docs', '1073741824'],
  ['tag list --json s/docs', '"team":"ops"'],
  ['retention info --default s/locked', 'GOVERNANCE'],
  ['encrypt info --json s/locked', 'AES256'],
])('`mts %s` shows the data that was stored in format 2', async (line, expected) => {
  expect((await runAs('admin:admin123', line)).stdout).toContain(expected);
});

it('users, groups, access keys and the bucket policy grant the same permissions', async () => {
  const readers = ['reader:reader-secret', 'application:application-secret', 'disabled:disabled-secret'];
  const reads = await Promise.all(readers.map((credentials) => runAs(credentials, 'cat s/docs/sse-s3')));
  expect(reads.map(({ stdout }) => stdout)).toEqual(['hello', 'hello', '']);
  expect((await runAs(readers[0]!, 'cat s/watched/queued-1')).code).toBe(1);
  expect(await (await fetch(`${server.url}/docs/public/page`)).text()).toBe('hello');
  expect((await fetch(`${server.url}/docs/big.log`)).status).toBe(403);
});

it('queued events are delivered in order', async () => {
  await expect
    .poll(() => webhook.messages.map(({ Key }) => Key), { timeout: 60_000 })
    .toEqual(['watched/queued-1', 'watched/queued-2', 'watched/queued-3']);
});
