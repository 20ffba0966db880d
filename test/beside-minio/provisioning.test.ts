/** Generated files are applied to mts and to MinIO. The access of all credentials is probed after every single write. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request as forward, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { runMts, spawnMts, type Ended } from '../support/clients/mts.js';
import { rawRequest, request } from '../support/clients/requester.js';
import { temporaryFolder } from '../support/folders.js';
import {
  applied,
  documentOf,
  emptyState,
  generateFile,
  KEYS,
  mayRead,
  probesOf,
  SECTIONS,
  type Probe,
  type State,
} from '../support/models/provisioning/files.js';
import { aliasOf, observedState, runMc } from '../support/models/provisioning/observed.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { sampled, scaled } from '../support/soak.js';
import { Random } from '../support/transfers/random.js';
import { MINIO } from './servers.js';

const SEED = process.env['MTS_TEST_SEED'];
const ROUNDS = SEED === undefined ? scaled(2, 40) : 15;
/** This call only reads. It is a PUT because its body lists the accounts. */
const READING_PUT = '/minio/admin/v3/mts/retired-secrets';

/** Passes one request at a time, and calls `afterWrite` before the client gets the response to a write. */
async function pausingProxy(
  port: number,
  afterWrite: (what: string) => Promise<void>,
): Promise<{ url: string } & AsyncDisposable> {
  let queue: Promise<unknown> = Promise.resolve();
  const proxy = createServer((incoming, outgoing) => {
    const { method = '', url: path, headers } = incoming;
    const received = buffer(incoming).catch(() => undefined);
    queue = queue.then(async () => {
      const body = await received;
      if (body === undefined || outgoing.destroyed) return;
      const [response] = (await once(
        forward({ host: '127.0.0.1', port, method, path, headers, agent: false }).end(body),
        'response',
      )) as [IncomingMessage];
      const bytes = await buffer(response);
      if (method !== 'GET' && method !== 'HEAD' && path !== READING_PUT) await afterWrite(`${method} ${path}`);
      outgoing.writeHead(response.statusCode!, response.headers).end(bytes);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      await queue;
      proxy.close().closeAllConnections();
    },
  };
}

async function granted(port: number, probes: readonly Probe[]): Promise<Probe[]> {
  const responses = await Promise.all(
    probes.map(([[accessKey, secretKey], key]) => {
      const spec = { method: 'HEAD', target: `/data/${key}`, headers: { host: '127.0.0.1' } };
      return accessKey === ''
        ? rawRequest(port, spec)
        : request(port, { ...spec, accessKey, secretKey, timeMs: Date.now() });
    }),
  );
  return probes.filter((_, index) => responses[index]!.status === 200);
}

function expectedChanges(before: State, after: State): string[] {
  return SECTIONS.flatMap((section) =>
    Object.keys({ ...before[section], ...after[section] }).flatMap((name) => {
      const [old, next] = [before[section][name], after[section][name]];
      return isDeepStrictEqual(old, next) ? [] : `${old ? (next ? 'update' : 'remove') : 'create'} ${name}`;
    }),
  ).sort();
}

async function succeeding(url: string, words: readonly string[], variables = {}): Promise<Ended> {
  const ended = await runMts(words, { ...aliasOf(url), ...variables });
  expect(ended.code, ended.stdout.slice(-1000) + ended.stderr).toBe(0);
  return ended;
}

const changesIn = ({ objects }: Ended): Ended['objects'] => objects.filter(({ type }) => type === 'change');

/** Applies one file, and returns the new state. */
async function round(
  server: ServerProcess,
  folder: string,
  before: State,
  random: Random,
  isMts: boolean,
): Promise<State> {
  const [file, prunes, path] = [generateFile(random, before, isMts), random.chance(0.25), join(folder, 'file')];
  const after = applied(before, file, prunes);
  writeFileSync(
    path,
    random.chance(0.7) ? stringify(documentOf(file), { schema: 'core' }) : JSON.stringify(documentOf(file), null, '\t'),
  );
  const words = ['apply', '--json', '--yes', ...(prunes ? ['--prune'] : []), 'srv', path];
  const probes = probesOf(before, after);
  const forbidden = probes.filter((probe) => [before, after].every((state) => !mayRead(state, ...probe, isMts)));
  const [writes, violations]: [string[], string[]] = [[], []];
  let onWrite = (): unknown => undefined;
  const afterWrite = async (what: string): Promise<void> => {
    writes.push(what);
    onWrite();
    for (const probe of await granted(server.port, forbidden))
      violations.push(`${probe.join()} after write ${writes.length}`);
  };
  await using proxy = await pausingProxy(server.port, afterWrite);

  let predicted = changesIn(await succeeding(proxy.url, [...words, '--dry-run']));
  expect(predicted.map(({ action, name }) => `${String(action)} ${String(name)}`).sort()).toEqual(
    expectedChanges(before, after),
  );
  expect(writes).toEqual([]);
  if (random.chance(0.5)) {
    {
      await using own = await pausingProxy(server.port, afterWrite);
      const [child, limit] = [spawnMts(words, aliasOf(own.url)), random.between(1, 3 * predicted.length + 1)];
      onWrite = () => writes.length === limit && child.kill('SIGKILL');
      await once(child, 'exit');
    }
    predicted = changesIn(await succeeding(proxy.url, [...words, '--dry-run']));
  }
  const run = await succeeding(proxy.url, words);
  expect(changesIn(run)).toEqual(predicted);
  expect(violations, JSON.stringify({ before, file, prunes, writes })).toEqual([]);
  for (const [[, secret]] of probes)
    if (secret !== '') expect(run.stdout + run.stderr).not.toContain(JSON.stringify(secret).slice(1, -1));
  expect(await observedState(server.url, folder)).toEqual(after);
  expect(await granted(server.port, probes)).toEqual(probes.filter((probe) => mayRead(after, ...probe, isMts)));

  writes.length = 0;
  expect(changesIn(await succeeding(proxy.url, words))).toEqual([]);
  expect(writes).toEqual([]);
  return after;
}

// In CI, test/commands/apply.test.ts covers mts as the target.
it.each(SEED === undefined ? sampled(['MinIO'], ['mts']) : ['MinIO', 'mts'])(
  'mts apply makes %s match generated files without granting other access, and exports its state',
  { timeout: 1_800_000 },
  async (name) => {
    using temporary = temporaryFolder('provisioning');
    const [folder, isMts, random] = [String(temporary), name === 'mts', new Random(`${SEED ?? 1} ${name}`)];
    await using hook = await WebhookReceiver.start();
    const env = {
      MINIO_CI_CD: '1',
      MINIO_KMS_SECRET_KEY: `key:${Buffer.alloc(32, 1).toString('base64')}`,
      MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK: 'on',
      MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK: hook.settings['endpoint']!,
    };
    const start = (drive: string): Promise<ServerProcess> =>
      ServerProcess.start([join(folder, drive)], env, isMts ? {} : { program: MINIO });
    await using server = await start('first');
    await runMc(server.url, folder, 'mb', 'srv/data');
    for (const key of KEYS)
      await request(server.port, {
        method: 'PUT',
        target: `/data/${key}`,
        body: key,
        accessKey: ACCESS_KEY,
        secretKey: SECRET_KEY,
        timeMs: Date.now(),
      });

    let state: State = { ...emptyState(), buckets: { data: {} } };
    for (let left = ROUNDS; left > 0; left--) {
      state = await round(server, folder, state, random, isMts);
      if (!('ann' in state.users) || random.chance(0.8)) continue;
      await runMc(server.url, folder, 'admin', 'user', random.pick(['disable', 'remove']), 'srv', 'ann');
      state = await observedState(server.url, folder);
    }

    const { stdout: exported } = await succeeding(server.url, ['export', 'srv']);
    const secrets = probesOf(state).map(
      ([[account, secret]]) => [`SECRET_KEY_${account.toUpperCase().replace(/\W/g, '_')}`, secret] as const,
    );
    writeFileSync(join(folder, 'export.yaml'), exported);
    await using empty = await start('second');
    await succeeding(empty.url, ['apply', 'srv', join(folder, 'export.yaml')], Object.fromEntries(secrets));
    expect((await succeeding(empty.url, ['export', 'srv'])).stdout).toBe(exported);
    expect(await observedState(empty.url, folder)).toEqual(state);
  },
);
