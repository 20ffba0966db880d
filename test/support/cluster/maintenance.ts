/** An operator who takes drives and nodes out of service, and clients that check every response against their writes. */
import { randomBytes } from 'node:crypto';

import { Admin, MaintenanceClient, type MaintenanceRequest } from '../../../src/shared/client/admin/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import { until } from '../wait.js';
import { outcomeOf, type TestNode } from './harness.js';
import { get, put } from './s3.js';

export class Operator implements Disposable {
  readonly s3: S3;
  readonly admin: Admin;
  readonly calls: MaintenanceClient;

  constructor(url: string, accessKey: string = ACCESS_KEY, secretKey: string = SECRET_KEY) {
    this.s3 = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
    this.admin = new Admin(this.s3);
    this.calls = new MaintenanceClient(this.s3);
  }

  /** The names of the drives that were taken offline and of the cordoned nodes, sorted. */
  async outOfService(): Promise<string[]> {
    const { servers = [] } = await this.admin.info();
    const drives = servers.flatMap((server) => server.drives ?? []).filter(({ mts }) => mts?.takenOffline);
    return [...drives, ...servers.filter(({ mts }) => mts?.cordon)].map(({ endpoint }) => endpoint).sort();
  }

  /** Waits until the server would allow the request. */
  async untilAllowed(request: MaintenanceRequest): Promise<void> {
    let reasons = '';
    const isAllowed = async (): Promise<boolean> => {
      reasons = (await this.calls.plan(request)).obstacles.map(({ reason }) => reason).join('; ');
      return reasons === '';
    };
    await until(isAllowed, JSON.stringify(request), { details: () => reasons });
  }

  [Symbol.dispose](): void {
    this.s3.transport.close();
  }
}

/** Clients that write new keys, and read earlier ones, until they are stopped. */
export class Load {
  readonly acknowledged = new Map<string, Buffer>();
  /** The requests that failed, as text. */
  readonly failures: string[] = [];
  /** The reads that gave other bytes than were acknowledged, or none. */
  readonly wrong: string[] = [];
  #count = 0;
  #running: Promise<unknown> | undefined;
  #isStopping = false;

  /** Starts one client for each of the nodes. */
  start(nodes: readonly Pick<TestNode, 'client'>[]): void {
    this.#isStopping = false;
    this.#running = Promise.all(
      nodes.map(async (node) => {
        do await this.step(node);
        while (!this.#isStopping);
      }),
    );
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  /** Waits until this many further writes have been acknowledged. */
  async progress(count: number): Promise<void> {
    const wanted = this.acknowledged.size + count;
    await until(() => this.acknowledged.size >= wanted, 'further writes', { details: () => this.failures.join('\n') });
  }

  async step(node: Pick<TestNode, 'client'>): Promise<void> {
    const number = this.#count++;
    // Every third object is too large to be stored inline.
    const [key, body] = [`key-${number}`, randomBytes(number % 3 === 0 ? 600_000 : 2000)];
    const written = await outcomeOf(put(node, key, body));
    if (written.status === 200) this.acknowledged.set(key, body);
    else this.failures.push(`PUT ${key}: ${written.code}`);
    const earlier = `key-${(number * 7) % (number + 1)}`;
    if (this.acknowledged.has(earlier)) await this.read(node, earlier);
  }

  async read(node: Pick<TestNode, 'client'>, key: string): Promise<void> {
    const { value, status, code } = await outcomeOf(get(node, key));
    if (status === 404 || value?.equals(this.acknowledged.get(key)!) === false) this.wrong.push(key);
    else if (value === undefined) this.failures.push(`GET ${key}: ${code}`);
  }

  async readAll(node: Pick<TestNode, 'client'>): Promise<void> {
    const keys = this.acknowledged.keys();
    await Promise.all(
      [1, 2, 3, 4].map(async () => {
        for (const key of keys) await this.read(node, key);
      }),
    );
  }
}
