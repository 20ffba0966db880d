/** One site of a history: an unmodified server process that can be killed, restored from a backup, or given a wrong clock. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { Identities } from '../../../../src/shared/client/identities/index.js';
import { isS3Error } from '../../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../../src/shared/client/replication/index.js';
import { temporaryFolder } from '../../folders.js';
import { reservePort } from '../../ports.js';
import { Site } from '../../servers/replication-site.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../servers/server-process.js';
import type { Key } from '../../sites/site.js';
import { until } from '../../wait.js';
import { Gateway } from './network.js';

const ROOT: Key = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };

export class SiteProcess extends Site implements AsyncDisposable {
  readonly iam = new Identities(this.s3);
  readonly sites = new ReplicationAdmin(this.s3);
  /** How far the clock is off. A change takes effect at the next start. */
  clockMs = 0;
  readonly #folder = temporaryFolder('site');
  #server: ServerProcess | undefined;
  #isJoined = false;
  #log = '';

  /** @param minio the path of MinIO; mts where it is undefined */
  private constructor(
    readonly name: string,
    private readonly port: number,
    readonly gateway: Gateway,
    private readonly minio: string | undefined,
  ) {
    super({ url: `http://127.0.0.1:${port}`, ...ROOT }, name);
    this.#signWithOwnClock(this);
  }

  static async create(name: string, minio?: string): Promise<SiteProcess> {
    const port = await reservePort();
    return new SiteProcess(name, port, await Gateway.to(port), minio);
  }

  get isMts(): boolean {
    return this.minio === undefined;
  }

  get isRunning(): boolean {
    return this.#server !== undefined;
  }

  /** The output of all its runs. */
  get log(): string {
    return this.#log + (this.#server?.output ?? '');
  }

  /** The variable that makes this site an alias. It has the address that the other sites use only if `forPeers` is set. */
  alias(forPeers = false): Record<string, string> {
    const { url } = forPeers ? this.gateway : this.address;
    return { [`MC_HOST_${this.name}`]: url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`) };
  }

  async start(): Promise<void> {
    if (this.isRunning) return;
    const env = {
      MINIO_CI_CD: '1',
      MINIO_BROWSER: 'off',
      MTS_TEST_CLOCK_MS: String(this.clockMs),
      NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, 'shifted-clock.cjs'))}`,
    };
    const launch = { port: this.port, ...(this.minio !== undefined && { program: this.minio }) };
    this.#server = await ServerProcess.start([this.#path('drive')], env, launch);
    // MinIO reports that it is healthy before it has loaded its identities and its list of sites.
    if (this.isMts) return;
    await until(async () => {
      const [info] = await Promise.all([this.sites.sites(), this.iam.policies.list()]).catch(() => []);
      return info !== undefined && (info.enabled || !this.#isJoined);
    }, 'MinIO has started');
  }

  async kill(): Promise<void> {
    const server = this.#server;
    if (!this.isMts) this.#isJoined = true;
    this.#server = undefined;
    await server?.end('SIGKILL');
    this.#log += server?.output ?? '';
  }

  backUp(): Promise<void> {
    return this.#copy('drive', 'backup');
  }

  restore(): Promise<void> {
    return this.#copy('backup', 'drive');
  }

  async accepts(key: Key): Promise<boolean> {
    const client = new Site({ url: this.address.url, ...key });
    this.#signWithOwnClock(client);
    try {
      await client.call({ method: 'GET' });
      return true;
    } catch (error) {
      if (isS3Error(error) && error.status === 403) return false;
      throw error;
    } finally {
      client.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
    this.gateway.close();
    await this.kill();
    this.#folder[Symbol.dispose]();
  }

  /** The site's clients share its clock. Otherwise a site whose clock is hours off would refuse their signatures. */
  #signWithOwnClock({ s3 }: Site): void {
    const contextOf = s3.signingContext.bind(s3);
    s3.signingContext = (bucket, date) => contextOf(bucket, new Date(date.getTime() + this.clockMs));
  }

  /** Leaves the site stopped. */
  async #copy(from: string, to: string): Promise<void> {
    await this.kill();
    rmSync(this.#path(to), { recursive: true, force: true });
    cpSync(this.#path(from), this.#path(to), { recursive: true });
  }

  #path(name: string): string {
    return join(this.#folder.toString(), name);
  }
}
