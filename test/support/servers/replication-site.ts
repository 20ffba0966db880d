/** A server as the tests of replication use it, and a loopback proxy that stands for the network to it. */
import { createHash } from 'node:crypto';
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { replicationDocument, taggingDocument, type ReplicationRule } from '../../../src/shared/bucket/index.js';
import { md5Header, readText, S3, type S3Request } from '../../../src/shared/client/index.js';
import type { ReplicationStatus, TargetStatus } from '../../../src/server/replication/index.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { WAIT_MS } from '../wait.js';

export const WAIT = { timeout: WAIT_MS, interval: 50 };

const EVERYTHING: Omit<ReplicationRule, 'arn'> = {
  id: '',
  isEnabled: true,
  priority: 1,
  prefix: '',
  tags: [],
  storageClass: '',
  deleteMarkers: true,
  deletes: true,
  existingObjects: true,
  replicaModifications: true,
};

export interface Address {
  readonly url: string;
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
}

export class Site {
  readonly s3: S3;

  constructor(
    readonly address: Address,
    name = 'site',
  ) {
    const { url, accessKey, secretKey, sessionToken } = address;
    const alias = { name, url, accessKey, secretKey, api: 's3v4', path: 'on', source: 'test' } as const;
    this.s3 = new S3({ ...alias, ...(sessionToken !== undefined && { sessionToken }) }, { insecure: true });
  }

  async call(options: S3Request): Promise<string> {
    return readText((await this.s3.request({ attempts: 1, ...options })).body);
  }

  admin(method: S3Request['method'], path: string, query: Record<string, string>, body?: Uint8Array): Promise<string> {
    return this.call({ method, plainPath: `/minio/admin/v3/${path}`, query, body });
  }

  async makeBucket(bucket: string, withLock = false): Promise<void> {
    await this.s3.createBucket(bucket, { withLock });
    await this.s3.setVersioning(bucket, 'Enabled');
  }

  /** Returns the ARN. */
  async addTarget(bucket: string, to: Address, more: object = {}, query: Record<string, string> = {}): Promise<string> {
    const { host, protocol } = new URL(to.url);
    const credentials = { accessKey: to.accessKey, secretKey: to.secretKey };
    const target = {
      endpoint: host,
      secure: protocol === 'https:',
      targetbucket: bucket,
      credentials,
      type: 'replication',
      ...more,
    };
    const body = await sealPayload(this.address.secretKey, Buffer.from(JSON.stringify(target)), { kind: 'pbkdf2-aes' });
    return JSON.parse(await this.admin('PUT', 'set-remote-target', { bucket, ...query }, body)) as string;
  }

  async setRules(bucket: string, ...rules: (Partial<ReplicationRule> & { arn: string })[]): Promise<void> {
    await this.putDocument(
      bucket,
      '',
      { replication: '' },
      replicationDocument(rules.map((rule) => ({ ...EVERYTHING, ...rule }))),
    );
  }

  async replicate(bucket: string, to: Address, target: object = {}): Promise<string> {
    const arn = await this.addTarget(bucket, to, target);
    await this.setRules(bucket, { arn });
    return arn;
  }

  async putDocument(bucket: string, key: string, query: Record<string, string>, document: string): Promise<void> {
    const body = Buffer.from(document);
    await this.call({ method: 'PUT', bucket, key, query, body, headers: md5Header(body) });
  }

  /** Returns the version ID. */
  async put(
    bucket: string,
    key: string,
    content: string | Uint8Array = key,
    headers: Record<string, string> = {},
  ): Promise<string> {
    return (await this.s3.put(bucket, key, Buffer.from(content), { headers })).versionId ?? 'null';
  }

  /** Returns the ID of the delete marker. */
  async mark(bucket: string, key: string): Promise<string> {
    return (await this.s3.delete(bucket, key)).deleteMarkerVersionId ?? '';
  }

  tag(bucket: string, key: string, versionId: string | undefined, tags: Record<string, string>): Promise<void> {
    return this.putDocument(
      bucket,
      key,
      { tagging: '', ...(versionId !== undefined && { versionId }) },
      taggingDocument(Object.entries(tags)),
    );
  }

  async untag(bucket: string, key: string, versionId?: string): Promise<void> {
    await this.call({ method: 'DELETE', bucket, key, query: { tagging: '', versionId } });
  }

  async statusOf(bucket: string, key: string, versionId?: string): Promise<unknown> {
    return (await this.s3.head(bucket, key, { versionId })).headers['x-amz-replication-status'];
  }

  async targets(bucket: string): Promise<readonly TargetStatus[]> {
    return (JSON.parse(await this.admin('GET', 'mts/replication/status', { bucket })) as ReplicationStatus).targets;
  }

  async isDrained(bucket: string): Promise<boolean> {
    const targets = await this.targets(bucket);
    return targets.length > 0 && targets.every((one) => one.backlog.count + one.activeTransfers === 0 && !one.scanning);
  }

  async keys(bucket: string): Promise<string[]> {
    const { entries } = await this.s3.listVersions(bucket);
    return entries.filter(({ isLatest, isDeleteMarker }) => isLatest && !isDeleteMarker).map(({ key }) => key);
  }

  /** Everything that must be equal on both sides, for at most one page of versions. */
  async contents(bucket: string): Promise<Contents[]> {
    const found: Contents[] = [];
    for (const { key, versionId, isDeleteMarker, isLatest, modifiedAt } of (await this.s3.listVersions(bucket))
      .entries) {
      const listed = { key, versionId, isDeleteMarker, isLatest, modifiedAt };
      if (isDeleteMarker) {
        found.push(listed);
        continue;
      }
      const { body, headers } = await this.s3.get(bucket, key, {
        versionId,
        headers: { 'x-minio-source-proxy-request': 'false' },
      });
      const digest = createHash('md5')
        .update(await buffer(body))
        .digest('hex');
      const kept = Object.entries(headers).filter(
        ([name, value]) => value && /^(content-|etag|x-amz-(meta|object-lock)-)/.test(name),
      );
      found.push({
        ...listed,
        digest,
        headers: Object.fromEntries(kept),
        tags: await this.s3.tagsOf(bucket, key, versionId),
      });
    }
    return found;
  }

  close(): void {
    this.s3.transport.close();
  }
}

export interface Contents {
  readonly key: string;
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  readonly isLatest: boolean;
  readonly modifiedAt: Date;
  readonly digest?: string;
  readonly headers?: object;
  readonly tags?: Record<string, string>;
}

/**
 * What the proxy does with a request: forward it, refuse it with a status, break the connection before or after the
 * server has received it, or wait for a promise.
 */
export type Disposition = 'pass' | 'cut' | 'lose-response' | 'slow-down' | number | Promise<unknown>;

const SLOW_DOWN = '<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>';

export class Link implements AsyncDisposable {
  disposition: (message: IncomingMessage) => Disposition = () => 'pass';
  /** `METHOD /path?query` of the requests that reached the server. */
  readonly passed: string[] = [];

  readonly #server = createServer((message, response) => {
    const disposition = this.disposition(message);
    if (disposition === 'cut') return void message.socket.destroy();
    if (disposition === 'slow-down')
      return void message.resume().on('end', () => response.writeHead(503, { 'Retry-After': '0' }).end(SLOW_DOWN));
    if (typeof disposition === 'number')
      return void message.resume().on('end', () => response.writeHead(disposition).end());
    void Promise.resolve(disposition).then(() => {
      const { method, url: path, headers } = message;
      this.passed.push(`${method} ${path}`);
      const forwarded = request(this.upstream.url, { method, path, headers, agent: false }, (answer) => {
        answer.on('error', () => response.destroy());
        if (disposition === 'lose-response') response.destroy();
        else answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      });
      forwarded.on('error', () => response.destroy());
      response.on('close', () => forwarded.destroy());
      message.pipe(forwarded);
    });
  });

  private constructor(private readonly upstream: Address) {}

  static async to(upstream: Address): Promise<Link> {
    const link = new Link(upstream);
    await new Promise<void>((resolve) => link.#server.listen(0, '127.0.0.1', resolve));
    return link;
  }

  get address(): Address {
    const { accessKey, secretKey } = this.upstream;
    return { accessKey, secretKey, url: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}` };
  }

  set isDown(isDown: boolean) {
    this.disposition = () => (isDown ? 'cut' : 'pass');
  }

  get writes(): string[] {
    return this.passed.filter((line) => !/^(GET|HEAD) /.test(line));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
