/** A site that a test can stop and start: mts in this process with a clock of its own, or a MinIO process. */
import { createHmac } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';

import { silentLog, SystemClock, ThreadPool, type Log, type Schedule } from '../../../../src/shared/base/index.js';
import { Admin } from '../../../../src/shared/client/admin/index.js';
import { Identities } from '../../../../src/shared/client/identities/index.js';
import { isS3Error, type VersionEntry } from '../../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../../src/shared/client/replication/index.js';
import { PeriodicTask } from '../../../../src/engine/jobs/index.js';
import { openServer } from '../../../../src/server/main/server.js';
import type { Argon2Request } from '../../../../src/shared/encoding/argon2.js';
import { temporaryFolder } from '../../folders.js';
import { ServerProcess } from '../../servers/server-process.js';
import { reservePort } from '../../ports.js';
import { Site } from '../../servers/replication-site.js';
import { sealedCall, type Key } from '../../sites/site.js';
import { Gateway } from './network.js';

export const ROOT: Key = { accessKey: 'operator', secretKey: 'operator-secret' };
export const KMS = { MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 7).toString('base64')}` };
export const UNPROXIED = { 'x-minio-source-proxy-request': 'false' };

const owners = new WeakMap<SystemClock, Member>();
let starting: Member | undefined;
let starts: Promise<unknown> = Promise.resolve();

/** A clock belongs to the server that was starting when it was first read. */
function skewOf(clock: SystemClock): number {
  if (starting !== undefined && !owners.has(clock)) owners.set(clock, starting);
  return owners.get(clock)?.skewMs ?? 0;
}

/** Makes the clocks of servers follow `skewMs` until the test ends. */
export function skewClocks(): void {
  // The times of versions follow this method too, for a skew of more than a moment.
  const spy = vi.spyOn(SystemClock.prototype, 'now').mockImplementation(function (this: SystemClock) {
    return Date.now() + skewOf(this);
  });
  // The spy would keep every call.
  const clearing = setInterval(() => spy.mockClear(), 1000);
  onTestFinished(() => {
    clearInterval(clearing);
    spy.mockRestore();
  });
}

/** Makes the background loops of replication, and its retries, run faster until the test ends. */
export function shortenTimers(): void {
  const start = Object.getOwnPropertyDescriptor(PeriodicTask.prototype, 'start')!.value as PeriodicTask['start'];
  const monotonic = Object.getOwnPropertyDescriptor(SystemClock.prototype, 'monotonicMs')!;
  PeriodicTask.prototype.start = function (options) {
    const task = this as unknown as { schedule: Schedule };
    const { schedule } = task;
    if (/SiteService|TargetSender/.test(new Error('caller').stack!.split('\n')[2]!))
      task.schedule = (callback, ms) => schedule(callback, Math.min(ms / 4, 4000));
    start.call(this, options);
  };
  SystemClock.prototype.monotonicMs = () => performance.now() * 3;
  onTestFinished(() => {
    PeriodicTask.prototype.start = start;
    Object.defineProperty(SystemClock.prototype, 'monotonicMs', monotonic);
  });
}

/** Until the test ends, this process derives the keys of admin payloads cheaply, so it can talk only to itself. */
export function skipArgon2(): void {
  const pick = Object.getOwnPropertyDescriptor(ThreadPool.prototype, 'pick')!.value as () => object;
  const request = ({ password, salt }: Argon2Request): Promise<Uint8Array> =>
    Promise.resolve(createHmac('sha256', password).update(salt).digest());
  ThreadPool.prototype.pick = function () {
    const { options } = this as unknown as { options: { name: string } };
    return options.name === 'key derivation' ? { request } : pick.call(this);
  };
  onTestFinished(() => void (ThreadPool.prototype.pick = pick));
}

interface MemberOptions {
  /** The path of MinIO; mts where it is left out. */
  readonly program?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
}

export class Member extends Site implements AsyncDisposable {
  skewMs = 0;
  onWarning: (text: string) => void = () => undefined;
  readonly iam = new Identities(this.s3);
  readonly sites = new ReplicationAdmin(this.s3);
  readonly #folder = temporaryFolder('member');
  #stop: (() => Promise<unknown>) | undefined;

  private constructor(
    readonly name: string,
    private readonly port: number,
    readonly gateway: Gateway,
    private readonly options: MemberOptions,
  ) {
    super({ url: `http://127.0.0.1:${port}`, ...ROOT }, name);
  }

  static async start(name: string, options: MemberOptions = {}): Promise<Member> {
    const port = await reservePort();
    const member = new Member(name, port, await Gateway.to(port), options);
    await member.start();
    return member;
  }

  get isMts(): boolean {
    return this.options.program === undefined;
  }

  get isOnline(): boolean {
    return this.#stop !== undefined;
  }

  async start(): Promise<void> {
    if (this.isOnline) return;
    const { program, env } = this.options;
    const drives = [join(this.#folder.toString(), 'drive')];
    if (program !== undefined) {
      const root = { MINIO_ROOT_USER: ROOT.accessKey, MINIO_ROOT_PASSWORD: ROOT.secretKey };
      const all = { ...root, MINIO_CI_CD: '1', MINIO_BROWSER: 'off', MINIO_SCANNER_SPEED: 'fastest', ...env };
      const server = await ServerProcess.start(drives, all, { program, port: this.port });
      this.#stop = () => server.end();
      return;
    }
    const warn: Log['warn'] = (message, fields) => this.onWarning(`${message} ${JSON.stringify(fields ?? '')}`);
    const config = {
      ...ROOT,
      drives,
      address: `127.0.0.1:${this.port}`,
      allowRootDrive: true,
      log: { ...silentLog, warn, error: warn },
    };
    const opening = starts.then(() => {
      // eslint-disable-next-line @typescript-eslint/no-this-alias
      starting = this;
      return openServer({ ...config, environment: { MINIO_BROWSER: 'off', ...env } });
    });
    starts = opening.catch(() => undefined).then(() => (starting = undefined));
    const server = await opening;
    this.#stop = () => server.close(100);
  }

  async stop(): Promise<void> {
    const stop = this.#stop;
    this.#stop = undefined;
    await stop?.();
  }

  putUser({ accessKey, secretKey }: Key): Promise<void> {
    return sealedCall(this.s3, 'PUT', 'add-user', { accessKey }, { secretKey, status: 'enabled' });
  }

  addKey(targetUser: string, key: Key): Promise<void> {
    return sealedCall(this.s3, 'PUT', 'add-service-account', {}, { ...key, targetUser });
  }

  editKey(accessKey: string, change: object): Promise<void> {
    return sealedCall(this.s3, 'POST', 'update-service-account', { accessKey }, change);
  }

  /** The credentials with which the peers call this site. */
  get siteKey(): Key {
    const accessKey = 'site-replicator-0';
    const path = `drive/.minio.sys/config/iam/service-accounts/${accessKey}/identity.json/xl.meta`;
    const [, secretKey] = /"secretKey":"(.+?)"/.exec(readFileSync(join(this.#folder.toString(), path), 'latin1'))!;
    return { accessKey, secretKey: secretKey! };
  }

  backUp(): Promise<void> {
    return this.#copy('drive', 'backup');
  }

  restore(): Promise<void> {
    return this.#copy('backup', 'drive');
  }

  /** Starts a second server, at another address, on a copy of the drives. */
  async startCopy(): Promise<Member> {
    const port = await reservePort();
    const copy = new Member(this.name, port, await Gateway.to(port), this.options);
    await this.stop();
    cpSync(this.#folder.toString(), copy.#folder.toString(), { recursive: true });
    await this.start();
    await copy.start();
    return copy;
  }

  /** The versions in the quarantine, as `BUCKET/KEY VERSION`. */
  async quarantined(): Promise<string[]> {
    return (await new Admin(this.s3).listQuarantine())
      .map(({ bucket, object, versionId }) => `${bucket}/${object} ${versionId}`)
      .sort();
  }

  async #copy(from: string, to: string): Promise<void> {
    const folder = this.#folder.toString();
    await this.stop();
    rmSync(join(folder, to), { recursive: true, force: true });
    cpSync(join(folder, from), join(folder, to), { recursive: true });
    await this.start();
  }

  /** The variable that makes this site an alias of mts. */
  get alias(): Record<string, string> {
    return { [`MC_HOST_${this.name}`]: this.address.url.replace('//', `//${ROOT.accessKey}:${ROOT.secretKey}@`) };
  }

  /** Gives the failures of the first synchronization. @param force also confirms removals */
  async join(others: readonly Member[], force = false, replicateILMExpiry = false): Promise<string | undefined> {
    const sites = [this, ...others].map(({ name, gateway }) => ({ name, endpoints: gateway.url, ...ROOT }));
    return (
      (await this.sites.addSites(sites, { replicateILMExpiry, force, allowRemovals: force })).initialSyncErrorMessage ||
      undefined
    );
  }

  /** Empty for a bucket that is missing. */
  async versions(bucket: string): Promise<readonly VersionEntry[]> {
    try {
      let page = await this.s3.listVersions(bucket);
      const entries = [...page.entries];
      while (page.next !== undefined) {
        page = await this.s3.listVersions(bucket, { marker: page.next });
        entries.push(...page.entries);
      }
      return entries;
    } catch (error) {
      if (isS3Error(error, 'NoSuchBucket')) return [];
      throw error;
    }
  }

  /** Empty where the bucket or its setting is missing. */
  setting(bucket: string, name: string): Promise<string> {
    return this.call({ method: 'GET', bucket, query: { [name]: '' } }).catch((error: unknown) => {
      if (isS3Error(error) && error.status === 404) return '';
      throw error;
    });
  }

  async accepts(key: Key): Promise<boolean> {
    const client = new Site({ url: this.address.url, ...key });
    try {
      await client.s3.listBuckets();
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
    await this.stop();
    this.#folder[Symbol.dispose]();
  }
}
