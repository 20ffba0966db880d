/** A real server with its own environment, and the calls that access control tests make to it. */
import { S3Client } from '@aws-sdk/client-s3';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import { request } from '../clients/requester.js';
import { Visitor } from '../clients/visitor.js';

export const ROOT = { accessKey: 'operator', secretKey: 'operator-secret' };

export interface Keys {
  readonly accessKey: string;
  readonly secretKey: string;
}

export const keysOf = (accessKey: string): Keys => ({ accessKey, secretKey: `${accessKey}-secret` });
export const policyOf = (...Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });

/** Closed when the test ends. */
export class AccessServer {
  /** Warnings and errors. */
  readonly logged: string[] = [];
  #server: OpenServer | undefined;
  #operator: Visitor | undefined;
  #root: Keys = ROOT;

  private constructor(
    private readonly folder: string,
    private readonly sftp: readonly string[],
  ) {}

  static async start(environment: Record<string, string> = {}, sftp: readonly string[] = []): Promise<AccessServer> {
    const server = new AccessServer(await mkdtemp(join(tmpdir(), 'mts-access-')), sftp);
    onTestFinished(async () => {
      await server.#server?.close(0);
      await rm(server.folder, { recursive: true, force: true });
    });
    await server.restart(environment);
    return server;
  }

  async restart(environment: Record<string, string> = {}, root: Keys = ROOT): Promise<void> {
    this.#root = root;
    await this.#server?.close(0);
    this.#operator = undefined;
    this.logged.length = 0;
    const keep = (message: string): void => void this.logged.push(message);
    this.#server = await openServer({
      ...root,
      drives: [this.drive],
      sftp: this.sftp,
      address: '127.0.0.1:0',
      allowRootDrive: true,
      environment,
      log: { info: () => {}, warn: keep, error: keep },
    });
    await this.#server.logUnsupportedRules({ isWhole: true });
  }

  get port(): number {
    return this.#server?.port ?? 0;
  }

  get sftpPort(): number {
    return this.#server?.frontEnds.sftp?.port ?? 0;
  }

  get websitePort(): number {
    return this.#server?.frontEnds.website?.port ?? 0;
  }

  get drive(): string {
    return join(this.folder, 'drive');
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  get consoleUrl(): string {
    return `http://127.0.0.1:${this.#server?.consolePort ?? this.port}`;
  }

  s3({ accessKey, secretKey }: Keys = ROOT): S3Client {
    const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
    const client = new S3Client({ endpoint: this.url, region: 'us-east-1', forcePathStyle: true, credentials });
    onTestFinished(() => client.destroy());
    return client;
  }

  /** The status of a signed request. */
  async status(
    keys: Keys,
    method: string,
    target: string,
    more: { readonly headers?: Record<string, string>; readonly body?: string | Buffer } = {},
  ): Promise<number> {
    return (await request(this.port, { method, target, ...more, ...keys, timeMs: Date.now() })).status;
  }

  /** An admin call of the root user through the console, which takes bodies unencrypted. */
  async admin(method: string, path: string, body?: object | string): Promise<Response> {
    if (this.#operator === undefined) {
      this.#operator = new Visitor(this.consoleUrl);
      await this.#operator.logIn(this.#root.accessKey, this.#root.secretKey);
    }
    const text = typeof body === 'object' ? JSON.stringify(body) : body;
    return this.#operator.call(`admin/${path}`, { method, ...(text !== undefined && { body: text }) });
  }

  /** Creates a user with a policy of the same name. */
  async addUser(name: string, ...statements: readonly object[]): Promise<Keys> {
    const keys = keysOf(name);
    const answers = [
      await this.admin('PUT', `add-user?accessKey=${name}`, { secretKey: keys.secretKey, status: 'enabled' }),
      await this.admin('PUT', `add-canned-policy?name=${name}`, policyOf(...statements)),
      await this.admin('POST', 'idp/builtin/policy/attach', { policies: [name], user: name }),
    ];
    for (const answer of answers) expect(answer.ok, await answer.text()).toBe(true);
    return keys;
  }
}
