/** A real Mosquitto, which queues the messages that its one subscriber misses. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connectAsync, type MqttClient } from 'mqtt';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

export class Mosquitto extends ServiceProcess implements EventService {
  readonly messages: string[] = [];
  #listener: MqttClient | undefined;

  private constructor(
    port: number,
    readonly tlsPort: number,
    readonly webPort: number,
  ) {
    super('mosquitto', port);
  }

  static async start(): Promise<Mosquitto> {
    const broker = new Mosquitto(await reservePort(), await reservePort(), await reservePort());
    const { folder, port, tlsPort, webPort } = broker;
    const files = {
      'mosquitto.conf': `
user root
allow_anonymous false
max_packet_size 1048576
password_file ${folder}/users
acl_file ${folder}/rights
persistence true
persistence_location ${folder}/
autosave_on_changes true
autosave_interval 1
listener ${port} 127.0.0.1
listener ${webPort} 127.0.0.1
protocol websockets
listener ${tlsPort} 127.0.0.1
certfile ${folder}/public.crt
keyfile ${folder}/private.key
`,
      rights: 'user ada\ntopic readwrite #\nuser eve\ntopic write other\n',
      users: '',
      'public.crt': one.cert,
      'private.key': one.key,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    for (const user of ['ada', 'eve'])
      execFileSync('mosquitto_passwd', ['-b', join(folder, 'users'), user, `${user}-secret`], { stdio: 'pipe' });
    await broker.listen();
    return broker;
  }

  get settings(): EventService['settings'] {
    return {
      broker: `tcp://127.0.0.1:${this.port}`,
      topic: 'events',
      username: 'ada',
      password: 'ada-secret',
      qos: '1',
    };
  }

  protected get command(): ServiceCommand {
    return { program: '/usr/sbin/mosquitto', args: ['-c', join(this.folder, 'mosquitto.conf')] };
  }

  override async listen(): Promise<void> {
    await super.listen();
    const listener = await connectAsync(`mqtt://127.0.0.1:${this.port}`, {
      clientId: 'listener',
      clean: false,
      username: 'ada',
      password: 'ada-secret',
    });
    this.#listener = listener;
    listener.on('message', (_, message) => this.messages.push(message.toString()));
    await listener.subscribeAsync('events', { qos: 1 });
  }

  override async end(): Promise<void> {
    await this.#listener?.endAsync(true);
    await super.end();
  }

  received(): Promise<readonly EventRecord[]> {
    const records = this.messages.flatMap((text) => (JSON.parse(text) as { readonly Records: EventRecord[] }).Records);
    return Promise.resolve(records);
  }
}
