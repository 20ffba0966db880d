/** Runs mts and rclone as root or as an ordinary user, against servers that the AWS SDK reads and writes. */
import { S3 } from '@aws-sdk/client-s3';
import { spawn } from 'node:child_process';
import { chownSync, cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { ended, type Ended } from '../clients/cp-harness.js';
import type { Address } from '../servers/replication-site.js';
import { MTS } from '../servers/server-process.js';
import { WAIT_MS } from '../wait.js';

export const [USER, COLLEAGUE, TEAM] = [61_001, 61_002, 61_003];

export const sdkOf = ({ url, accessKey, secretKey }: Address): S3 =>
  new S3({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    credentials: { accessKeyId: accessKey, secretAccessKey: secretKey },
  });

export class Programs implements Disposable {
  readonly root = mkdtempSync(join(tmpdir(), 'mts-test-backups-'));
  readonly #env: Record<string, string> = { PATH: process.env['PATH']!, HOME: this.root, MTS_OUTAGE_SECONDS: '0' };
  readonly #wrapper: string[] = [];
  readonly #mts = [process.execPath, MTS];

  /** @param servers each key becomes the name of an mts alias and of an rclone remote */
  constructor(servers: Readonly<Record<string, Address>>, { isUnprivileged = false, env = {} } = {}) {
    Object.assign(this.#env, env);
    for (const [name, { url, accessKey, secretKey }] of Object.entries(servers)) {
      this.#env[`MC_HOST_${name}`] = url.replace('//', `//${accessKey}:${secretKey}@`);
      const remote = {
        TYPE: 's3',
        PROVIDER: 'Minio',
        ENDPOINT: url,
        ACCESS_KEY_ID: accessKey,
        SECRET_ACCESS_KEY: secretKey,
      };
      for (const [key, value] of Object.entries(remote))
        this.#env[`RCLONE_CONFIG_${name.toUpperCase()}_${key}`] = value;
    }
    if (!isUnprivileged) return;
    // The user may be unable to reach the checkout and Node.js, so both are copied.
    const copy = join(this.root, 'program');
    mkdirSync(copy);
    for (const name of ['bin', 'dist', 'node_modules/highwayhasher', 'package.json', 'oclif.manifest.json'])
      cpSync(join(dirname(MTS), '..', name), join(copy, name), { recursive: true, preserveTimestamps: true });
    cpSync(process.execPath, join(copy, 'node'), { dereference: true });
    chownSync(this.root, USER, USER);
    this.#mts = [join(copy, 'node'), join(copy, 'bin/run.js')];
    this.#wrapper = ['setpriv', `--reuid=${USER}`, `--regid=${USER}`, `--groups=${TEAM}`];
  }

  /** A program that does not end is killed, and has no exit code. */
  run(...words: readonly string[]): Promise<Ended> {
    const [program, ...args] = [...this.#wrapper, ...(words[0] === 'mts' ? [...this.#mts, ...words.slice(1)] : words)];
    return ended(spawn(program!, args, { cwd: this.root, env: this.#env, timeout: WAIT_MS, killSignal: 'SIGKILL' }));
  }

  /** Runs a command line, split at spaces, and throws if it fails. */
  async ok(line: string, ...more: readonly string[]): Promise<Ended> {
    const result = await this.run(...line.split(' ').filter(Boolean), ...more);
    if (result.code !== 0) throw new Error(`${line} exited with ${result.code}\n${result.stdout}${result.stderr}`);
    return result;
  }

  async shell(script: string): Promise<string> {
    return (await this.ok('sh -ec', script)).stdout;
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
