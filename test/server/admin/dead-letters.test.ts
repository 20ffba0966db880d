import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { listDeadLetters, removeDeadLetters } from '../../../src/server/admin/calls/dead-letters.js';
import { clusterDeadLetters } from '../../../src/server/admin/cluster-dead-letters.js';
import type { AdminCall, AdminRequest, AdminContext } from '../../../src/server/admin/context.js';
import { silentLog } from '../../../src/shared/base/index.js';
import type { DeadLetterPage } from '../../../src/shared/client/index.js';
import { DeadLetterStore } from '../../../src/server/events/dead-letter-store.js';
import type { CallHandler, Peer, PeerService } from '../../../src/shared/net/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { WebhookReceiver } from '../../support/services/webhook-receiver.js';
import { AccessServer, ROOT } from '../../support/servers/access-fixture.js';

const letter = (rejectedMs: number) => ({ path: 'b/k', record: '{}', reason: 'invalid', rejectedMs });

async function node(name: string, times: readonly number[], peers: readonly Peer[] = []) {
  const store = await DeadLetterStore.open(undefined, 'a:webhook', 1000, silentLog);
  for (const ms of times) await store.add(letter(ms));
  const handlers = new Map<string, CallHandler>();
  const service = { handle: (method: string, handler: CallHandler) => void handlers.set(method, handler) };
  const deadLetters = clusterDeadLetters(name, { peers, service: service as PeerService }, () => [
    { name: 'a:webhook', deadLetters: store, replay: (ids) => store.remove(ids) },
  ]);
  const call = (method: string, payload: unknown): unknown => handlers.get(method)?.({ payload } as never);
  const ask = async (handler: AdminCall, query: Record<string, string>): Promise<unknown> => {
    const request = { query: new Map(Object.entries(query)) } as unknown as AdminRequest;
    return ((await handler({ deadLetters } as AdminContext, request)) as { json: unknown }).json;
  };
  return { store, ask, peer: { node: name, call } as unknown as Peer };
}

it('lists and removes the undeliverable events (dead letters) of all nodes, and names the nodes that are offline', async () => {
  const times = (first: number): number[] => Array.from({ length: 70 }, (_, n) => first + 2 * n);
  const second = await node('m2:9000', times(2));
  const offline = { node: 'm3:9000', call: () => Promise.reject(new Error('offline')) } as unknown as Peer;
  const { ask } = await node('m1:9000', times(1), [second.peer, offline]);
  const failures = [{ node: 'm3:9000', reason: 'offline' }];

  const page = (await ask(listDeadLetters, { target: 'arn:minio:sqs:eu:a:webhook' })) as DeadLetterPage;
  const rest = (await ask(listDeadLetters, { after: page.next ?? '' })) as DeadLetterPage;
  expect(rest).toMatchObject({ next: undefined, failures });
  expect([...page.events, ...rest.events].map((event) => event.node)).toEqual(
    times(0).flatMap(() => ['m1:9000', 'm2:9000']),
  );

  const removed = await ask(removeDeadLetters, { ids: `${page.events[1]?.id},../other` });
  expect(removed).toEqual({ count: 1, skipped: 0, notFound: ['../other'], failures });
  expect(second.store.length).toBe(69);
  for (const query of [{}, { all: 'false' }, { all: 'true', ids: 'a' }])
    await expect(ask(removeDeadLetters, query)).rejects.toThrow(/either ids or all/);
  await expect(second.ask(removeDeadLetters, { all: 'true', target: 'b:webhook' })).rejects.toThrow(/not enabled/);
  expect(await ask(removeDeadLetters, { all: 'true' })).toMatchObject({ count: 139 });
});

it('a damaged dead-letter file can be listed and removed', async () => {
  using folder = temporaryFolder('dead-letters');
  const open = (): Promise<DeadLetterStore> => DeadLetterStore.open(folder.toString(), 'a:webhook', 10, silentLog);
  await (await open()).add(letter(1));
  const store = await open();
  const [id = ''] = store.ids;
  writeFileSync(join(folder.toString(), 'mts-dead-letters-a-webhook', `${id}.json`), '{"pa');
  expect(await store.read(id)).toMatchObject({ reason: 'the stored event is damaged' });
  await store.remove([id]);
  expect((await open()).length).toBe(0);
});

it('rejected audit records survive a restart, are counted, and require admin:ConfigUpdate', async () => {
  await using web = await WebhookReceiver.start();
  web.rejects = 'rejected-bucket';
  const environment = {
    MINIO_AUDIT_WEBHOOK_ENABLE_main: 'on',
    MINIO_AUDIT_WEBHOOK_ENDPOINT_main: web.settings['endpoint'] ?? '',
    MINIO_AUDIT_WEBHOOK_AUTH_TOKEN_main: web.settings['auth_token'] ?? '',
    MINIO_PROMETHEUS_AUTH_TYPE: 'public',
  };
  const server = await AccessServer.start(environment);
  const metrics = async (): Promise<string> => (await fetch(`${server.url}/minio/v2/metrics/node`)).text();
  await server.status(ROOT, 'PUT', '/rejected-bucket');
  await expect.poll(metrics, { timeout: 20_000, interval: 250 }).toMatch(/mts_target_rejected_events_total{.*} 1\n/);
  await server.restart(environment);
  await expect.poll(metrics).toMatch(/mts_target_dead_letters{.*audit_webhook.*} 1\n/);

  const monitor = await server.addUser('monitor', { Effect: 'Allow', Action: ['admin:ServerInfo'] });
  const path = '/minio/admin/v3/mts/dead-letters';
  expect(await server.status(monitor, 'GET', path)).toBe(403);
  for (const action of ['replay', 'remove'])
    expect(await server.status(monitor, 'POST', `${path}/${action}?all=true`)).toBe(403);
  web.rejects = undefined;
  expect(await server.status(ROOT, 'POST', `${path}/replay?all=true`)).toBe(200);
  await expect.poll(() => JSON.stringify(web.messages)).toContain('rejected-bucket');
});
