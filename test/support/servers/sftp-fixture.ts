/** A real server with SFTP, and a client that sends single SFTP requests. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ssh2, { type Client, type ConnectConfig, type FileEntryWithStats, type SFTPWrapper } from 'ssh2';
import { onTestFinished } from 'vitest';

import { temporaryFolder } from '../folders.js';
import { AccessServer, ROOT, type Keys } from './access-fixture.js';
import { WAIT_MS } from '../wait.js';

export const MIB = 1024 * 1024;
const STATUS_NAMES = ['ok', 'eof', 'missing', 'denied', 'failure', 'malformed', '', '', 'unsupported'];

/** Removed when the test ends. */
export function testFolder(): string {
  const folder = temporaryFolder('sftp');
  onTestFinished(() => folder[Symbol.dispose]());
  return folder.toString();
}

export function sftpOptions(...more: string[]): string[] {
  const file = join(testFolder(), 'host');
  writeFileSync(file, generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' }));
  return ['address=127.0.0.1:0', `ssh-private-key=${file}`, ...more];
}

/** In OpenSSH's formats. */
export const newSshKey = (): { readonly private: string; readonly public: string } =>
  ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256, comment: 'ada@laptop' });

/** With the bucket `docs`. */
export async function startSftp(environment: Record<string, string> = {}, ...options: string[]): Promise<AccessServer> {
  const server = await AccessServer.start(environment, sftpOptions(...options));
  await server.status(ROOT, 'PUT', '/docs');
  return server;
}

/** The name of the SFTP status, or the message of another error. */
export const statusOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'ok',
    (error: Error & { code?: number }) => STATUS_NAMES[error.code ?? -1] ?? error.message,
  );

export class Session {
  readonly closed: Promise<unknown>;

  private constructor(
    readonly ssh: Client,
    readonly sftp: SFTPWrapper,
  ) {
    this.closed = new Promise<void>((resolve) => ssh.once('close', resolve));
  }

  static async open(
    { sftpPort: port }: { readonly sftpPort: number },
    keys: Keys = ROOT,
    more: ConnectConfig = {},
  ): Promise<Session> {
    const ssh = new ssh2.Client().on('error', () => undefined);
    onTestFinished(() => void ssh.destroy());
    ssh.connect({
      host: '127.0.0.1',
      port,
      username: keys.accessKey,
      password: keys.secretKey,
      readyTimeout: WAIT_MS,
      ...more,
    });
    await once(ssh.setNoDelay(true), 'ready');
    return new Session(ssh, await promisify(ssh.sftp.bind(ssh))());
  }

  call<T = void>(method: keyof SFTPWrapper, ...args: unknown[]): Promise<T> {
    return promisify(this.sftp[method] as (...all: unknown[]) => void).call(this.sftp, ...(args as [])) as Promise<T>;
  }

  status(method: keyof SFTPWrapper, ...args: unknown[]): Promise<string> {
    return statusOf(this.call(method, ...args));
  }

  openFile(path: string, flags: string | number): Promise<Buffer> {
    return this.call('open', path, flags);
  }

  write(handle: Buffer, offset: number, data: Buffer | string): Promise<void> {
    return this.call('write', handle, Buffer.from(data), 0, data.length, offset);
  }

  async read(handle: Buffer, offset: number, length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, await this.call<number>('read', handle, bytes, 0, length, offset));
  }

  async text(path: string): Promise<string> {
    return String(await this.call<Buffer>('readFile', path));
  }

  /** Sorted; directories end in a slash. */
  async names(path: string): Promise<string[]> {
    const entries = await this.call<FileEntryWithStats[]>('readdir', path);
    return entries.map(({ filename, attrs }) => filename + (attrs.isDirectory() ? '/' : '')).sort();
  }
}
