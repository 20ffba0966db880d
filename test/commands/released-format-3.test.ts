// @module-tag long
/**
 * Data in format 3 opens intact: jobs, pool and tier state, the replication backlog, the site outbox and dead letters.
 * Commit 6ef19cb wrote the four deployments in `released-format-3.tar.gz`:
 *
 * - The pools `old` and `new` were stopped during the decommission of `old`, while `remote` was offline. `remote` holds
 *   their tier and their replica bucket.
 * - The site `berlin` was changed while its peer `paris` was offline.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../src/index.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { runMts, type Ended } from '../support/clients/mts.js';

/** The drives record these addresses. They are below the range of `reservePort`. */
const PORTS = { remote: 19301, berlin: 19302, paris: 19303 };
const WAIT = { timeout: 120_000, interval: 500 };

const folder = temporaryFolder('format-3');
const root = join(folder.toString(), 'released');
const peers: RunningServer[] = [];
const warnings: string[] = [];
let webhook: WebhookReceiver;
let server: ServerProcess;

beforeAll(async () => {
  execFileSync('tar', [
    'xzf',
    join(import.meta.dirname, '../support/fixtures/released-format-3.tar.gz'),
    '-C',
    folder.toString(),
  ]);
  const record = (message: string, fields?: object): void => void warnings.push(`${message} ${JSON.stringify(fields)}`);
  const options = { accessKey: 'admin', secretKey: 'admin123', log: { info: () => {}, warn: record, error: record } };
  for (const name of ['remote', 'paris', 'berlin'] as const)
    peers.push(await startServer({ ...options, drives: [join(root, name)], port: PORTS[name] }));
  webhook = await WebhookReceiver.start();
  // The state of a pool is recorded under its arguments, which are relative paths.
  const before = process.cwd();
  process.chdir(root);
  server = await ServerProcess.start(['old/d{1...2}', 'new/d{1...2}'], {
    MINIO_ROOT_USER: 'admin',
    MINIO_ROOT_PASSWORD: 'admin123',
    MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK: webhook.settings['endpoint']!,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_HOOK: webhook.settings['auth_token']!,
  }).finally(() => process.chdir(before));
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  for (const peer of peers) await peer.close();
  await webhook[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

function run(line: string, credentials = 'admin:admin123'): Promise<Ended> {
  const aliases = Object.entries({ ...PORTS, s: server.port }).map(
    ([name, port]) => [`MC_HOST_${name}`, `http://${credentials}@127.0.0.1:${port}`] as const,
  );
  return runMts(line.split(' '), Object.fromEntries(aliases));
}

const output = async (line: string, credentials?: string): Promise<string> => (await run(line, credentials)).stdout;

it('ended jobs keep their results, and running ones continue', async () => {
  const states = async (): Promise<string[]> =>
    (await run('admin jobs list --json s')).objects
      .filter(({ kind }) => kind !== 'scanner')
      .map(({ kind, state }) => `${String(kind)} ${String(state)}`)
      .sort();
  await expect
    .poll(states, WAIT)
    .toEqual(['batch-expire', 'decommission', 'rebalance', 'replication-resync'].map((kind) => `${kind} completed`));
  const id = /expire-\w+/.exec(await output('batch list s'))?.[0];
  expect(await output(`batch describe s ${id}`)).toContain('old-*');
  expect((await run(`admin jobs status --json s ${id}`)).objects).toMatchObject([{ done: { objects: 3 } }]);
  expect(await output('admin decommission status s old/d{1...2}')).toMatch(/complete/i);
  expect((await run('ls --json s/many')).objects).toHaveLength(40);
});

it('a tiered object is read, and a restore from the tier that was still pending is finished', async () => {
  expect(await output('cat s/tiered/cold')).toBe('on the tier');
  await expect.poll(() => output('stat --json s/tiered/restored'), WAIT).toMatch(/ongoing-request=\\"false/);
});

it('the replication backlog is sent', async () => {
  const keys = async (): Promise<unknown[]> => (await run('ls --json remote/replica')).objects.map(({ key }) => key);
  await expect.poll(keys, WAIT).toEqual(['pending', 'sent']);
});

it('an event in the dead-letter queue is replayed', async () => {
  expect((await run('event dead-letter replay s arn:minio:sqs::HOOK:webhook --all')).code).toBe(0);
  await expect.poll(() => webhook.messages.map(({ Key }) => Key), WAIT).toEqual(['watched/rejected']);
});

it('identity and bucket changes that a site had queued but not sent are shown in the status, and promoting that site to primary applies them on its peer', async () => {
  await expect.poll(() => output('admin replicate status berlin'), WAIT).toMatch(/user joiner/);
  await output('admin replicate promote berlin --force --yes');
  await expect.poll(() => output('cat paris/later/key', 'joiner:joiner-secret'), WAIT).toBe('hello');
  await expect.poll(() => output('admin user list paris'), WAIT).toMatch(/^enabled +joiner +readwrite\s*$/);
});

it('the server reports no stored state file of format 3 as corrupt or of an unsupported version', () => {
  expect(`${server.output}\n${warnings.join('\n')}`).not.toMatch(/is corrupt|has version/);
});
