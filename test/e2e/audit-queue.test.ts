// @module-tag long
/** Audit records of targets without `queue_dir`, across restarts. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';

import { KEYS, WAIT } from '../support/clients/run-doctor.js';
import { clientOf } from '../support/clients/tiers.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';

interface Webhook {
  state: 'healthy' | 'failing' | 'hanging';
  readonly received: string[];
  readonly environment: Record<string, string>;
}

async function openWebhook(state: Webhook['state']): Promise<Webhook> {
  const webhook: Webhook = { state, received: [], environment: { MINIO_AUDIT_WEBHOOK_ENABLE: 'on' } };
  const server = createServer((request, response) => {
    if (webhook.state === 'failing') response.writeHead(503).end();
    if (webhook.state === 'healthy') void text(request).then((body) => (webhook.received.push(body), response.end()));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  webhook.environment['MINIO_AUDIT_WEBHOOK_ENDPOINT'] = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return webhook;
}

const KEY_NAMES = Array.from({ length: 40 }, (_, index) => `key-${index}`).sort();
const queueOn = (drive: string): string => join(drive, '.minio.sys/mts/events/minio-_-audit_webhook');
const keysIn = (records: readonly string[]): string[] => [...new Set(records.join().match(/key-\d+/g))].sort();
const queuedKeys = (queue: string): string[] =>
  keysIn(existsSync(queue) ? readdirSync(queue).map((name) => readFileSync(join(queue, name), 'utf8')) : []);

async function upload({ url }: ServerProcess): Promise<void> {
  const s3 = clientOf({ url, ...KEYS });
  await s3.createBucket('data');
  await Promise.all(KEY_NAMES.map((key) => s3.put('data', key, Buffer.from('x'))));
  s3.transport.close();
}

it.each([
  { state: 'failing', signal: 'SIGKILL', workers: '1' },
  { state: 'hanging', signal: 'SIGKILL', workers: '2' },
  { state: 'hanging', signal: 'SIGTERM', workers: '1' },
  { state: 'failing', signal: 'SIGTERM', workers: '2' },
] as const)(
  'audit records that are queued for a $state webhook survive $signal, and are delivered after the restart (workers: $workers)',
  async (given) => {
    using folder = temporaryFolder('audit');
    const queue = queueOn(String(folder));
    const webhook = await openWebhook(given.state);
    const environment = { ...webhook.environment, MTS_REQUEST_WORKERS: given.workers };
    await using server = await ServerProcess.start([String(folder)], environment);
    await upload(server);
    if (given.signal === 'SIGKILL') await expect.poll(() => queuedKeys(queue), WAIT).toEqual(KEY_NAMES);
    await server.end(given.signal);
    expect(queuedKeys(queue)).toEqual(KEY_NAMES);

    // The process was killed between creating and writing this file.
    writeFileSync(join(queue, '000000000000001-000000000.event'), '');
    webhook.state = 'healthy';
    await server.start();
    await expect.poll(() => keysIn(webhook.received), WAIT).toEqual(KEY_NAMES);
    await expect.poll(() => readdirSync(queue), WAIT).toEqual([]);
    expect(webhook.received).not.toContain('');
  },
);

it('the audit queue keeps records on the first drive after that drive was replaced', async () => {
  using folder = temporaryFolder('audit');
  const webhook = await openWebhook('hanging');
  await using server = await ServerProcess.start([String(folder)], webhook.environment);
  await expect.poll(() => existsSync(queueOn(String(folder))), WAIT).toBe(true);
  rmSync(join(String(folder), '.minio.sys/mts/events'), { recursive: true });
  await upload(server);
  await server.end();
  expect(queuedKeys(queueOn(String(folder)))).toEqual(KEY_NAMES);
});
