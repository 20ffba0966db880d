// @module-tag long
/** Bucket notification rules and live events from the command line. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { reservePort } from '../support/ports.js';
import { runMts, spawnMts, type Ended } from '../support/clients/mts.js';
import { WAIT_MS } from '../support/wait.js';

const folder = temporaryFolder('event-commands');
let web: WebhookReceiver;
let server: ServerProcess;

beforeAll(async () => {
  web = await WebhookReceiver.start();
  const { endpoint = '', auth_token: token = '' } = web.settings;
  server = await ServerProcess.start([join(folder.toString(), 'd')], {
    MINIO_NOTIFY_WEBHOOK_ENABLE: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT: endpoint,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN: token,
  });
  await server.mts('mb', 'srv/photos');
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await web[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

const alias = (): Record<string, string> => ({
  MC_HOST_srv: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
});

it('event add, list and remove manage single notification rules, and refuse a duplicate or a rule that does not exist', async () => {
  const run = (...words: string[]): Promise<Ended> => runMts(['event', ...words, '--json'], alias());
  const arn = 'arn:minio:sqs::_:webhook';
  const rule = ['--event', 'get', '--prefix', 'seen/'];
  expect(await run('add', 'srv/photos', arn, ...rule)).toMatchObject({ code: 0 });
  expect(await run('add', 'srv/photos', arn, ...rule)).toMatchObject({ code: 1 });
  expect(await run('add', 'srv/photos', arn)).toMatchObject({ code: 0 });
  expect((await run('list', 'srv/photos')).objects).toMatchObject([
    { arn, event: ['s3:ObjectAccessed:*'], prefix: 'seen/' },
    { arn, event: ['s3:ObjectCreated:*', 's3:ObjectRemoved:*', 's3:ObjectAccessed:*'], prefix: '' },
  ]);
  expect(await run('remove', 'srv/photos', arn, '--event', 'put')).toMatchObject({ code: 1 });
  expect(await run('remove', 'srv/photos', arn, ...rule)).toMatchObject({ code: 0 });
  expect((await run('list', 'srv/photos')).objects).toHaveLength(1);
});

it('a 304 response produces no access event', async () => {
  await server.mts('cp', import.meta.filename, 'srv/photos/same');
  await server.mts('anonymous', 'set', 'download', 'srv/photos');
  const read = (method: string, headers = {}): Promise<Response> =>
    fetch(`${server.url}/photos/same`, { method, headers });
  const { headers } = await read('HEAD');
  const unchanged = { 'if-none-match': headers.get('etag')! };
  expect([(await read('GET', unchanged)).status, (await read('HEAD', unchanged)).status]).toEqual([304, 304]);
  await (await read('GET')).text();
  const names = (): unknown[] =>
    web.messages.filter(({ Key }) => Key === 'photos/same').map(({ EventName }) => EventName);
  await expect.poll(names, { timeout: 20_000 }).toContain('s3:ObjectAccessed:Get');
  expect(names().filter((name) => /Accessed/.test(String(name)))).toEqual([
    's3:ObjectAccessed:Head',
    's3:ObjectAccessed:Get',
  ]);
});

it('a target is tested when it is configured, and monitored afterwards', async () => {
  const { endpoint = '', auth_token: token = '' } = web.settings;
  const set = (address: string): Promise<Ended> =>
    runMts(
      ['admin', 'config', 'set', 'srv', 'notify_webhook:second', `endpoint=${address}`, `auth_token=${token}`],
      alias(),
    );
  const refused = await set(`http://127.0.0.1:${await reservePort()}/`);
  expect(refused.stderr).toMatch(
    /notify_webhook:second failed its connection test: .*ECONNREFUSED.*nothing was changed/,
  );
  expect(await set(endpoint)).toMatchObject({ code: 0 });
  await web.end();
  await server.mts('cp', import.meta.filename, 'srv/photos/late');
  await expect
    .poll(async () => (await runMts(['admin', 'info', 'srv'], alias())).stdout, { timeout: 20_000 })
    .toMatch(/Notification target _:webhook \(1 event queued\): .*ECONNREFUSED/);
  await web.listen();
  await expect.poll(() => web.messages.at(-1)?.Key, { timeout: 20_000 }).toBe('photos/late');
});

it('rejected events are counted, listed, replayed and removed', async () => {
  const arn = 'arn:minio:sqs::_:webhook';
  const run = (...words: string[]): Promise<Ended> => runMts(['event', 'dead-letter', ...words], alias());
  const info = async (...flags: string[]): Promise<string> =>
    (await runMts(['admin', 'info', 'srv', ...flags], alias())).stdout;
  web.rejects = 'rejected-';
  for (const key of ['rejected-1', 'rejected-2']) await server.mts('cp', import.meta.filename, `srv/photos/${key}`);
  await expect.poll(info, { timeout: 30_000 }).toContain('Notification target _:webhook: 2 rejected events');
  expect(JSON.parse(await info('--json'))).toMatchObject({ info: { sqsARN: [arn] } });
  expect((await run('list', 'srv')).stdout).toMatch(/_:webhook +s3:ObjectCreated:Put photos\/rejected-1 +.*HTTP 400/);
  const [first = ''] = (await run('list', 'srv', arn, '--json')).stdout.split('\n');
  const { id, key } = JSON.parse(first) as { id: string; key: string };

  web.rejects = undefined;
  expect(JSON.parse((await run('replay', '--id', id, 'srv', '--json')).stdout)).toMatchObject({ replayed: 1 });
  await expect.poll(() => web.messages.at(-1)?.Key).toBe(key);
  expect(await run('replay', 'srv', '--id', id)).toMatchObject({ code: 1 });
  expect((await run('remove', 'srv', '--all')).stderr).toContain('--force');
  expect((await run('remove', 'srv', '--all', '--force')).stdout).toContain('Deleted 1 event.');
});

it('audit records and server logs are delivered as soon as a target is configured', async () => {
  await using records = await WebhookReceiver.start();
  const { endpoint = '', auth_token: token = '' } = records.settings;
  for (const kind of ['audit_webhook', 'logger_webhook'])
    await server.mts('admin', 'config', 'set', 'srv', `${kind}:a`, `endpoint=${endpoint}`, `auth_token=${token}`);
  await server.mts('cp', import.meta.filename, 'srv/photos/one');
  await server.mts('rm', 'srv/photos/one');
  const reported = (): readonly Record<string, unknown>[] => records.messages;
  const named = (name: string): unknown =>
    reported().find(({ api }) => (api as { name?: string } | undefined)?.name === name);
  await expect
    .poll(() => named('DeleteMultipleObjects'), { timeout: 20_000 })
    .toMatchObject({
      trigger: 'incoming',
      api: { bucket: 'photos', objects: [{ objectName: 'one' }], status: 'OK', statusCode: 200 },
      accessKey: ACCESS_KEY,
      requestPath: '/photos/',
    });
  expect(named('PutObject')).toMatchObject({
    api: { object: 'one' },
    responseHeader: { ETag: expect.any(String) as string },
  });
  expect(JSON.stringify(reported())).not.toMatch(/Signature=[0-9a-f]{10}/);
  const info = JSON.parse((await runMts(['admin', 'info', 'srv', '--json'], alias())).stdout) as { info: object };
  expect(info.info).toMatchObject({
    services: { logger: [{ 'logger-a': { status: 'online' } }], audit: [{ 'audit-a': { status: 'online' } }] },
  });
  expect(reported().some(({ ConsoleMsg: line }) => /events reach a:/.test(String(line)))).toBe(true);
  await server.mts('admin', 'config', 'reset', 'srv', 'audit_webhook:a');
  const before = reported().length;
  await server.mts('ls', 'srv/photos');
  expect(reported().length).toBe(before);
});

function sampleFile(): string {
  const path = join(folder.toString(), 'sample');
  writeFileSync(path, Buffer.alloc(1536));
  return path;
}

it('mts watch prints the events that match its filters as they happen', async () => {
  const watching = spawnMts(['watch', 'srv/photos', '--events', 'put', '--suffix', 'watch.ts'], alias());
  let shown = '';
  watching.stdout?.on('data', (chunk: Buffer) => (shown += chunk.toString()));
  const put = async (): Promise<string> => {
    for (const name of ['mts.ts', 'watch.ts']) await server.mts('cp', sampleFile(), `srv/photos/${name}`);
    return shown;
  };
  await expect.poll(put, { timeout: 30_000 }).not.toBe('');
  expect(shown).toMatch(/^\[20\S+Z\] 1\.5 KiB s3:ObjectCreated:Put http:\S+\/photos\/watch\.ts\n/);
  expect(shown).not.toContain('mts.ts');
  watching.kill('SIGINT');
});

it.each(['prefix', 'directory'])('find --watch lists a %s, then matches new writes', async (kind) => {
  const target = kind === 'prefix' ? 'srv/photos/inbox' : join(folder.toString(), 'inbox');
  if (kind === 'directory') mkdirSync(target);
  const write = (suffix: string): Promise<unknown> => server.mts('cp', sampleFile(), target + suffix);
  await write('/old.log');
  const finding = spawnMts(['find', target, '--name', '*.log', '--filter', '- tmp/**', '--watch'], alias());
  onTestFinished(() => void finding.kill('SIGKILL'));
  let shown = '';
  finding.stdout?.on('data', (chunk: Buffer) => (shown += chunk.toString()));
  await expect.poll(() => shown, { timeout: WAIT_MS }).toBe(`${target}/old.log\n`);
  const writeMore = async (): Promise<string> => {
    for (const suffix of ['-sibling.log', '/other.txt', '/tmp/x.log', '/sub/a b+c.log']) await write(suffix);
    return shown;
  };
  await expect.poll(writeMore, { timeout: WAIT_MS }).toContain('c.log\n');
  expect(new Set(shown.trim().split('\n'))).toEqual(new Set([`${target}/old.log`, `${target}/sub/a b+c.log`]));
  finding.kill('SIGINT');
  await expect.poll(() => finding.exitCode, { timeout: WAIT_MS }).toBe(130);
});
