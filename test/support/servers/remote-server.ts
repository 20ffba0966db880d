/** Uses a remote S3 server in every way that mts can: from the command line, as a tier, and from a batch job. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from './server-process.js';

export const withKeys = (url: string): string => url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);

/** An mts server with the alias `srv`, and the remote server with the alias `far`. Both have the same credentials. */
export class RemoteSetup implements AsyncDisposable {
  private constructor(
    private readonly folder: string,
    private readonly url: string,
    private readonly env: Readonly<Record<string, string>>,
    private readonly server: ServerProcess,
  ) {}

  /** @param env for the server and for commands */
  static async start(folder: string, url: string, env: Readonly<Record<string, string>> = {}): Promise<RemoteSetup> {
    const server = await ServerProcess.start([join(folder, 'drive')], { ...env, MTS_REQUEST_WORKERS: '1' });
    const aliases = { HOME: folder, MC_HOST_srv: withKeys(server.url), MC_HOST_far: withKeys(url) };
    return new RemoteSetup(folder, url, { ...env, ...aliases }, server);
  }

  /** Resolves to the standard output. */
  async mts(command: string): Promise<string> {
    const options = { cwd: this.folder, env: { ...process.env, ...this.env } };
    return (await promisify(execFile)(process.execPath, [MTS, ...command.split(' ')], options)).stdout;
  }

  /**
   * Checks put, mirror and cp. Later checks use what it leaves behind: the directory `tree`, with the file `small`, and
   * the bucket `far/files`.
   */
  async checkTransfers(): Promise<void> {
    const files = { large: randomBytes(11 << 20), small: randomBytes(9), 'é +%/empty': Buffer.alloc(0) };
    mkdirSync(join(this.folder, 'tree/é +%'), { recursive: true });
    for (const [name, data] of Object.entries(files)) writeFileSync(join(this.folder, 'tree', name), data);
    await this.mts('mb far/files');
    await this.mts('put --part-size 5MiB tree/large far/files/a/large');
    await this.mts('mirror tree far/files/a');
    await this.mts('cp --recursive far/files/a/ far/files/b/');
    await this.mts('mirror far/files/b back');
    for (const [name, data] of Object.entries(files))
      expect(readFileSync(join(this.folder, 'back', name)).equals(data), name).toBe(true);
  }

  async checkTier(): Promise<void> {
    const keys = `--access-key ${ACCESS_KEY} --secret-key ${SECRET_KEY}`;
    await this.mts(`ilm tier add s3 srv COLD --endpoint ${this.url} --bucket files --prefix tier/ ${keys}`);
    await this.mts('mb srv/hot');
    await this.mts('ilm rule add srv/hot --transition-days 0 --transition-tier COLD');
    writeFileSync(join(this.folder, 'note'), 'moved');
    await this.mts('cp note srv/hot/note');
    await expect.poll(() => this.mts('ls --json srv/hot'), { timeout: 120_000, interval: 500 }).toContain('"COLD"');
    expect(await this.mts('cat srv/hot/note')).toBe('moved');
  }

  /** Pulls the copies of `checkTransfers`, and pushes them back under another prefix. */
  async checkBatchJobs(): Promise<void> {
    const credentials = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
    const remote = { type: 's3', bucket: 'files', endpoint: this.url, credentials };
    const local = { type: 'minio', bucket: 'pulled' };
    await this.mts('mb srv/pulled');
    for (const [source, target] of [
      [{ ...remote, prefix: 'b/' }, local],
      [local, { ...remote, prefix: 'pushed' }],
    ]) {
      writeFileSync(join(this.folder, 'job.yaml'), JSON.stringify({ replicate: { apiVersion: 'v1', source, target } }));
      const [, id] = /"id":\s*"([^"]+)"/.exec(await this.mts('batch start --json srv job.yaml')) ?? [];
      await this.mts(`batch status srv ${id}`);
    }
    await this.mts('cp far/files/pushed/b/large returned');
    const read = (name: string): Buffer => readFileSync(join(this.folder, name));
    expect(read('returned').equals(read('tree/large'))).toBe(true);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.server[Symbol.asyncDispose]();
  }
}
