/** A real single-node Kafka, with a reader for the topic `events`. */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Consumer } from '@platformatic/kafka';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

/** From test/support/setup/install-tools.sh. */
const JARS = join(import.meta.dirname, '../../../node_modules/.cache/test-services/kafka');
/** JVM options that favor a quick start over speed. */
const JAVA = ['-Xmx384m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', `${JARS}/*`];
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule';

interface Ports {
  /** The listener that requires authentication. */
  readonly client: number;
  readonly tls: number;
  /** The listener without authentication. */
  readonly inner: number;
  readonly controller: number;
}

interface Message {
  readonly key: string;
  readonly partition: number;
  readonly text: string;
}

export class KafkaServer extends ServiceProcess implements EventService {
  /** A developer's machine may lack Maven, which installs Kafka, but CI must have it. */
  static readonly isThere = process.env['CI'] !== undefined || existsSync(JARS);
  readonly messages: Message[] = [];
  /** The next offset to read, by partition. */
  readonly #offsets = [0n, 0n, 0n];

  private constructor(readonly ports: Ports) {
    super('kafka', ports.client);
  }

  static async start(): Promise<KafkaServer> {
    const [client, tls, inner, controller] = [
      await reservePort(),
      await reservePort(),
      await reservePort(),
      await reservePort(),
    ];
    const server = new KafkaServer({ client, tls, inner, controller });
    const { folder } = server;
    writeFileSync(join(folder, 'identity.pem'), one.key + one.cert);
    writeFileSync(join(folder, 'server.properties'), propertiesOf(folder, server.ports));
    const users = ['256', '512'].flatMap((bits) => ['--add-scram', `SCRAM-SHA-${bits}=[name=ada,password=ada-secret]`]);
    const format = ['format', '-t', 'bXRzLXRlc3Qta2Fma2EtMQ', '-c', 'server.properties', ...users];
    execFileSync('java', [...JAVA, 'kafka.tools.StorageTool', ...format], { cwd: folder, stdio: 'pipe' });
    await server.listen();
    return server;
  }

  get settings(): EventService['settings'] {
    return {
      brokers: `127.0.0.1:${this.port}`,
      topic: 'events',
      sasl: 'on',
      sasl_username: 'ada',
      sasl_password: 'ada-secret',
    };
  }

  protected get command(): ServiceCommand {
    return { program: 'java', args: [...JAVA, 'kafka.Kafka', 'server.properties'] };
  }

  async received(): Promise<readonly EventRecord[]> {
    const bootstrapBrokers = [`127.0.0.1:${this.ports.inner}`];
    const consumer = new Consumer({ clientId: 'test', groupId: 'test', bootstrapBrokers, retries: 0 });
    try {
      await this.#fetch(consumer);
    } finally {
      await consumer.close();
    }
    return this.messages.flatMap(({ text }) => (JSON.parse(text) as { readonly Records: EventRecord[] }).Records);
  }

  /** Reads without joining a group, which takes long after a broker restart. */
  async #fetch(consumer: Consumer): Promise<void> {
    const { topics } = await consumer.metadata({ topics: ['events'] });
    const partitions = this.#offsets.map((fetchOffset, partition) => ({
      partition,
      fetchOffset,
      currentLeaderEpoch: -1,
      lastFetchedEpoch: -1,
      partitionMaxBytes: 1024 * 1024,
    }));
    const topicId = topics.get('events')?.id ?? '';
    const { responses } = await consumer.fetch({ node: 1, maxWaitTime: 100, topics: [{ topicId, partitions }] });
    for (const { partitionIndex: partition, records: batches } of responses.flatMap((topic) => topic.partitions))
      for (const { firstOffset, records } of batches ?? [])
        for (const { offsetDelta, key, value } of records) {
          this.messages.push({ key: String(key), partition, text: String(value) });
          this.#offsets[partition] = firstOffset + BigInt(offsetDelta) + 1n;
        }
  }
}

const propertiesOf = (folder: string, { client, tls, inner, controller }: Ports): string => `
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:${controller}
listeners=CLIENT://127.0.0.1:${client},TLS://127.0.0.1:${tls},INNER://127.0.0.1:${inner},CONTROLLER://127.0.0.1:${controller}
advertised.listeners=CLIENT://127.0.0.1:${client},TLS://127.0.0.1:${tls},INNER://127.0.0.1:${inner}
controller.listener.names=CONTROLLER
inter.broker.listener.name=INNER
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,TLS:SSL,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs=${folder}/data
num.partitions=3
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
broker.heartbeat.interval.ms=200
broker.session.timeout.ms=1000
ssl.keystore.type=PEM
ssl.keystore.location=${folder}/identity.pem
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ada;User:ANONYMOUS
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.client.plain.sasl.jaas.config=${PLAIN} required user_ada="ada-secret" user_eve="eve-secret";
listener.name.client.scram-sha-256.sasl.jaas.config=${SCRAM} required;
listener.name.client.scram-sha-512.sasl.jaas.config=${SCRAM} required;
`;
