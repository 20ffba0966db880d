/** Memory while each notification target delivers 100,000 events to its real service, through a queue on disk. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import type { EventTargets } from '../src/server/events/index.js';
import { change, openTargets, stateOf, type EventService } from '../test/support/services/event-service.js';
import { KafkaServer } from '../test/support/services/kafka-server.js';
import { MariadbServer } from '../test/support/services/mariadb-server.js';
import { Mosquitto } from '../test/support/services/mosquitto.js';
import { NatsServer } from '../test/support/services/nats-server.js';
import { Nsqd } from '../test/support/services/nsqd.js';
import { OpenSearch } from '../test/support/services/opensearch.js';
import { PostgresServer } from '../test/support/services/postgres-server.js';
import { RabbitMq } from '../test/support/services/rabbitmq.js';
import { RedisServer } from '../test/support/services/redis-server.js';
import { WebhookReceiver } from '../test/support/services/webhook-receiver.js';

const EARLY = 10_000;
const TOTAL = 100_000;
const BATCH = 500;
const BATCH_MS_MAX = 60_000;

type Service = EventService & { readonly messages?: unknown[] };

/** The changed settings choose destinations without a subscriber, which would run in this process. */
const SERVICES: Readonly<Record<string, readonly [start: () => Promise<Service>, changes?: Record<string, string>]>> = {
  webhook: [() => WebhookReceiver.start()],
  amqp: [() => RabbitMq.start(), { exchange: 'bench' }],
  kafka: [() => KafkaServer.start()],
  mqtt: [() => Mosquitto.start(), { topic: 'bench' }],
  nats: [() => NatsServer.start()],
  nsq: [() => Nsqd.start(), { topic: 'bench#ephemeral' }],
  elasticsearch: [() => OpenSearch.start()],
  mysql: [() => MariadbServer.start()],
  postgres: [() => PostgresServer.start()],
  redis: [() => RedisServer.start()],
};

/** @param kinds comma-separated; all targets by default */
export async function run(kinds = Object.keys(SERVICES).join(',')): Promise<void> {
  for (const kind of kinds.split(',')) {
    const [start, changes] = SERVICES[kind] ?? [];
    if (start === undefined) throw new Error(`unknown target ${kind}; use ${Object.keys(SERVICES).join(', ')}`);
    await using service = await start();
    const folder = await mkdtemp(join(tmpdir(), 'mts-bench-events-'));
    const targets = await openTargets(kind, { ...service.settings, ...changes }, folder);
    try {
      await deliver(targets, service, 0, EARLY);
      const early = memory();
      await deliver(targets, service, EARLY, TOTAL);
      console.log(`events ${kind.padEnd(14)} after ${EARLY}: ${early}  |  after ${TOTAL}: ${memory()}`);
    } finally {
      await targets.close();
      await rm(folder, { recursive: true, force: true });
    }
  }
}

async function deliver(targets: EventTargets, service: Service, from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += BATCH) {
    const numbers = Array.from({ length: BATCH }, (_, index) => first + index);
    await Promise.all(numbers.map((n) => targets.publish(targets.names, change(`objects/${n}`, n))));
    for (const deadline = Date.now() + BATCH_MS_MAX; stateOf(targets)?.sent !== first + BATCH; await sleep(10))
      if (Date.now() > deadline) throw new Error(`delivery has stalled: ${JSON.stringify(stateOf(targets))}`);
    service.messages?.splice(0);
  }
}

function memory(): string {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // Buffers are freed in the second pass.
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return `heap ${(heapUsed / 1e6).toFixed(1)} MB, buffers ${(arrayBuffers / 1e6).toFixed(1)} MB`;
}
