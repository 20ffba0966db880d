/** One site of a test: a server process of mts or MinIO with its own root user, and clients for it. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';

import { IdentityCalls } from '../../../src/shared/client/identities/calls.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { isS3Error, md5Header, readText, S3 } from '../../../src/shared/client/index.js';
import { ReplicationAdmin } from '../../../src/shared/client/replication/index.js';
import { sealPayload } from '../../../src/shared/encoding/index.js';
import { temporaryFolder } from '../folders.js';
import { reservePort } from '../ports.js';
import { ServerProcess, type ReverseProxy } from '../servers/server-process.js';
import { WAIT_MS } from '../wait.js';

export const WAIT = { timeout: WAIT_MS, interval: 200 };
export const BUCKET = 'papers';

export interface Key {
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
}

interface SiteOptions {
  /** The path of MinIO; mts where it is left out. */
  readonly program?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  readonly root?: Key;
  readonly proxy?: ReverseProxy;
  /** Each node of a cluster has two drives. Clients and peers use the first node. */
  readonly nodeCount?: number;
  /** MinIO's nodes reach each other at this address, and then listen on all addresses. */
  readonly nodeHost?: string | undefined;
}

export const keyOf = (name: string): Key => ({ accessKey: name, secretKey: `secret-of-${name}` });
export const rotated = (accessKey: string): Key => ({ accessKey, secretKey: 'a-new-secret' });

export function allowing(...actions: readonly string[]): { Version: string; Statement: object[] } {
  const Resource = [`arn:aws:s3:::${BUCKET}`, `arn:aws:s3:::${BUCKET}/*`];
  return {
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: actions.map((name) => `s3:${name}`), Resource }],
  };
}

/** An admin call whose body is encrypted with PBKDF2, because the client's Argon2 would take most of a test's CPU time. */
export async function sealedCall(
  s3: S3,
  method: 'PUT' | 'POST',
  path: string,
  query: Record<string, string>,
  message: object,
): Promise<void> {
  const body = await sealPayload(s3.alias.secretKey, Buffer.from(JSON.stringify(message)), { kind: 'pbkdf2-aes' });
  await new IdentityCalls(s3).bytes(method, path, { query, body });
}

/** Replaces the attachments of a user or group, by the call that needs no encryption. */
export async function setPolicy(s3: S3, userOrGroup: string, policyName: string, isGroup = false): Promise<void> {
  const query = { userOrGroup, policyName, isGroup: String(isGroup) };
  await new IdentityCalls(s3).bytes('PUT', 'set-user-or-group-policy', { query });
}

export async function assumeRole(
  endpoint: string,
  { accessKey, secretKey }: Key,
  { region = 'us-east-1', policy }: { readonly region?: string | undefined; readonly policy?: object | undefined } = {},
): Promise<Key> {
  const sts = new STSClient({ endpoint, region, credentials: { accessKeyId: accessKey, secretAccessKey: secretKey } });
  const role = { RoleArn: 'arn:aws:iam::000000000000:role/any', RoleSessionName: 'test' };
  const { Credentials: issued } = await sts.send(
    new AssumeRoleCommand({ ...role, Policy: policy && JSON.stringify(policy) }),
  );
  sts.destroy();
  return { accessKey: issued!.AccessKeyId!, secretKey: issued!.SecretAccessKey!, sessionToken: issued!.SessionToken };
}

export class TestSite implements AsyncDisposable {
  readonly s3: S3;
  readonly iam: Identities;
  readonly admin: ReplicationAdmin;
  readonly #clients: S3[] = [];

  private constructor(
    readonly name: string,
    public server: ServerProcess,
    private readonly folder: Disposable,
    readonly root: Key,
    private readonly otherNodes: readonly ServerProcess[],
  ) {
    this.s3 = this.client(this.root);
    this.iam = new Identities(this.s3);
    this.admin = new ReplicationAdmin(this.s3);
  }

  static async start(name: string, options: SiteOptions = {}): Promise<TestSite> {
    const { program, env, root = keyOf(`root-of-${name}`), nodeCount = 1, nodeHost, proxy } = options;
    const folder = temporaryFolder('site');
    const { accessKey, secretKey } = root;
    const settings = {
      MINIO_CI_CD: '1',
      MINIO_BROWSER: 'off',
      MINIO_ROOT_USER: accessKey,
      MINIO_ROOT_PASSWORD: secretKey,
    };
    const ports = await Promise.all(Array.from({ length: nodeCount }, () => reservePort()));
    const path = join(folder.toString(), 'drive');
    const drives =
      nodeCount === 1
        ? [path]
        : ports.flatMap((port) => [1, 2].map((n) => `http://${nodeHost ?? '127.0.0.1'}:${port}${path}-${port}-${n}`));
    const [server, ...otherNodes] = await Promise.all(
      ports.map((port) =>
        ServerProcess.start(
          drives,
          { ...settings, ...env },
          {
            port,
            proxy,
            flags: nodeHost === undefined ? [] : ['--address', `:${port}`],
            ...(program !== undefined && { program }),
          },
        ),
      ),
    );
    return new TestSite(name, server!, folder, root, otherNodes);
  }

  /** Serves the same drives at the same address with another program. */
  async restartAs(program: string | undefined): Promise<void> {
    const { drives, env, port } = this.server;
    await this.server.end();
    this.server = await ServerProcess.start(drives, env, { port, ...(program !== undefined && { program }) });
  }

  /** The variable that makes this site an alias of mts and mc. */
  get alias(): Record<string, string> {
    return {
      [`MC_HOST_${this.name}`]: this.server.url.replace('//', `//${this.root.accessKey}:${this.root.secretKey}@`),
    };
  }

  get asNewSite(): { name: string; endpoints: string; accessKey: string; secretKey: string } {
    return { name: this.name, endpoints: this.server.url, ...this.root };
  }

  client(key: Key): S3 {
    const client = new S3({ name: this.name, url: this.server.url, ...key, api: 's3v4', path: 'on', source: 'test' });
    this.#clients.push(client);
    return client;
  }

  async join(...others: readonly TestSite[]): Promise<void> {
    const sites = [this, ...others].map(({ asNewSite }) => asNewSite);
    const result = await this.admin.addSites(sites, { replicateILMExpiry: true, force: false });
    if (result.success !== true || result.initialSyncErrorMessage) throw new Error(JSON.stringify(result));
  }

  async addUser(name: string, policy?: string): Promise<Key> {
    const key = keyOf(name);
    await sealedCall(this.s3, 'PUT', 'add-user', { accessKey: name }, { secretKey: key.secretKey, status: 'enabled' });
    if (policy !== undefined) await setPolicy(this.s3, name, policy);
    return key;
  }

  async addAccessKey(targetUser: string, name: string, policy?: object): Promise<Key> {
    await sealedCall(this.s3, 'PUT', 'add-service-account', {}, { ...keyOf(name), targetUser, policy });
    return keyOf(name);
  }

  temporaryKey(key: Key, policy?: object): Promise<Key> {
    return assumeRole(this.server.url, key, { region: this.server.env['MINIO_SITE_REGION'], policy });
  }

  /** Which of `list` and `tags` (reading the bucket's tags) a key may do here. */
  async permissions(key: Key): Promise<string[]> {
    const s3 = this.client(key);
    const isAllowed = (query: Record<string, string>): Promise<boolean> =>
      s3.request({ method: 'GET', bucket: BUCKET, query }).then(
        ({ body }) => (body.resume(), true),
        (error: unknown) => {
          if (isS3Error(error, 'NoSuchTagSet')) return true;
          if (isS3Error(error) && error.status === 403) return false;
          throw error;
        },
      );
    const [lists, readsTags] = [await isAllowed({ 'list-type': '2' }), await isAllowed({ tagging: '' })];
    s3.transport.close();
    return [...(lists ? ['list'] : []), ...(readsTags ? ['tags'] : [])];
  }

  async buckets(): Promise<string[]> {
    return (await this.s3.listBuckets()).map(({ name }) => name);
  }

  async put(key: string, bucket = BUCKET): Promise<void> {
    await this.s3.put(bucket, key, createHash('sha256').update(key).digest());
  }

  /** By a listing, because a read of a missing object is passed to the other site. */
  async versions(bucket = BUCKET): Promise<string[]> {
    const all: string[] = [];
    let page = await this.s3.listVersions(bucket);
    for (;;) {
      all.push(...page.entries.map(({ key, versionId, etag }) => `${key} ${versionId} ${etag}`));
      if (page.next === undefined) return all.sort();
      page = await this.s3.listVersions(bucket, { marker: page.next });
    }
  }

  async keys(bucket = BUCKET): Promise<string[]> {
    return (await this.s3.listObjects(bucket)).entries.map(({ key }) => key);
  }

  /** Empty where the bucket has no such setting. */
  async setting(name: string, bucket = BUCKET): Promise<string> {
    try {
      return await readText((await this.s3.request({ method: 'GET', bucket, query: { [name]: '' } })).body);
    } catch (error) {
      if (isS3Error(error) && error.status === 404 && error.code !== 'NoSuchBucket') return '';
      throw error;
    }
  }

  /** The empty text removes it. */
  async setSetting(name: string, text: string, bucket = BUCKET): Promise<void> {
    const body = Buffer.from(text);
    const change =
      text === '' ? ({ method: 'DELETE' } as const) : ({ method: 'PUT', body, headers: md5Header(body) } as const);
    await readText((await this.s3.request({ ...change, bucket, query: { [name]: '' } })).body);
  }

  async kill(): Promise<void> {
    await Promise.all([this.server, ...this.otherNodes].map((node) => node.end('SIGKILL')));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.transport.close();
    await this.kill();
    await this.server[Symbol.asyncDispose]();
    this.folder[Symbol.dispose]();
  }
}
