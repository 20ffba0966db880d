/** A server with nothing behind it but the S3 API and a store in memory, for one test file. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { S3Client } from '@aws-sdk/client-s3';
import { describe } from 'vitest';
import { systemRandom, Tracer, type Clock, type Log } from '../../../src/shared/base/index.js';
import {
  Authority,
  Directory,
  openSources,
  type Identities,
  type SourceSettings,
} from '../../../src/server/iam/index.js';
import { createS3Handler, Traffic } from '../../../src/server/s3/index.js';
import type { CompressionRules, Kms } from '../../../src/engine/content/index.js';
import type { ObjectStore } from '../../../src/engine/store/index.js';
import { openDriveStore } from './drive-store.js';
import { ACCESS_KEY, NOW_MS, SECRET_KEY } from '../clients/requester.js';
import { MemoryStore } from '../doubles/memory-store.js';

export { ACCESS_KEY, NOW_MS, SECRET_KEY };

export interface ApiFixture<S extends ObjectStore = MemoryStore> {
  readonly port: number;
  readonly store: S;
  readonly clock: Clock & { nowMs: number };
  /** What was logged as an error. */
  readonly errors: string[];
  /** The logged warnings, with their fields. */
  readonly warnings: string[];
  client(options?: ConstructorParameters<typeof S3Client>[0]): S3Client;
  close(): Promise<void>;
}

interface ApiOptions {
  readonly kms?: Kms | undefined;
  readonly encryptsAll?: boolean;
  readonly compression?: () => CompressionRules | undefined;
  readonly region?: string;
  readonly domains?: readonly string[];
  /** The identities other than the root user. */
  readonly directory?: Directory;
  /** Looks for an unknown access key on the drives. Default: finds none. */
  readonly look?: Identities['look'];
  /** The external identity providers. Default: none. */
  readonly sources?: SourceSettings;
  /** Uses the real clock instead of the fixed time NOW_MS. */
  readonly realTime?: boolean;
}

/** @param wrap may put something around the store, e.g. to make it fail. */
export function openApi(
  options: ApiOptions & { wrap?: (store: MemoryStore) => ObjectStore } = {},
): Promise<ApiFixture> {
  const store = new MemoryStore();
  return open(store, options.wrap?.(store) ?? store, options, () => Promise.resolve());
}

type Backend = 'memory' | 'drives';

/**
 * Runs the same tests on the in-memory store and, tagged `long`, on real drives. test/support/contracts/store.ts checks
 * that both stores behave alike.
 */
export function onEachStore(tests: (backend: Backend) => void): void {
  describe('on memory:', () => tests('memory'));
  describe('on drives:', { tags: ['long'] }, () => tests('drives'));
}

/** The S3 API over a store of either kind; with the real clock. */
export async function openApiOn(backend: Backend, options: ApiOptions = {}): Promise<ApiFixture<ObjectStore>> {
  const { store, close } =
    backend === 'drives' ? await openDriveStore() : { store: new MemoryStore(), close: () => Promise.resolve() };
  return open(store, store, { realTime: true, ...options }, close);
}

async function open<S extends ObjectStore>(
  store: S,
  served: ObjectStore,
  options: ApiOptions,
  closeStore: () => Promise<void>,
): Promise<ApiFixture<S>> {
  const errors: string[] = [];
  const warnings: string[] = [];
  const log: Log = {
    info: () => {},
    warn: (message, fields) => warnings.push(JSON.stringify({ message, ...fields })),
    error: (message) => errors.push(message),
  };
  const clock = {
    nowMs: options.realTime ? 0 : NOW_MS,
    now: () => clock.nowMs || Date.now(),
    nextModTimeNs: () => BigInt(clock.now()) * 1_000_000n,
    monotonicMs: () => (options.realTime ? performance.now() : 0),
  };
  const directory = options.directory ?? new Directory();
  const identities: Pick<Identities, 'directory' | 'ready' | 'look' | 'learn' | 'keep'> = {
    directory: () => directory,
    ready: () => Promise.resolve(),
    look: options.look ?? (() => Promise.resolve(false)),
    learn: () => Promise.resolve(),
    keep: (path, document) => Promise.resolve(void directory.learn(path, document)),
  };
  const sources = openSources(options.sources ?? { openId: new Map(), ldap: () => '', certificates: () => '' }, {
    region: '',
    authorities: [],
    clock,
    log,
  });
  const closing: (() => Promise<void>)[] = [];
  const handler = createS3Handler({
    defer: (close) => closing.push(close),
    store: served,
    authority: new Authority({ accessKey: ACCESS_KEY, secretKey: SECRET_KEY }, identities, clock, () => sources),
    region: options.region ?? 'us-east-1',
    domains: options.domains,
    kms: options.kms,
    encryptsAll: options.encryptsAll,
    compression: options.compression,
    clock,
    random: systemRandom,
    log,
    serverName: 'mts/test',
    traffic: new Traffic(),
    tracer: new Tracer(),
  });
  const server = createServer({ maxHeaderSize: 32 * 1024 }, handler);
  server.on('checkContinue', handler);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const clients: S3Client[] = [];
  return {
    port,
    store,
    clock,
    errors,
    warnings,
    client(extra = {}) {
      const client = new S3Client({
        endpoint: `http://127.0.0.1:${port}`,
        region: 'us-east-1',
        forcePathStyle: true,
        maxAttempts: 1,
        credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
        ...extra,
      });
      clients.push(client);
      return client;
    },
    async close() {
      for (const client of clients) client.destroy();
      await closeServer(server);
      for (const close of closing) await close();
      await closeStore();
    },
  };
}

async function closeServer(server: Server): Promise<void> {
  server.closeAllConnections();
  await new Promise<void>((resolve) => server.close(() => resolve()));
}

/** A store with some of its methods replaced. */
export function override(store: MemoryStore, changes: Partial<ObjectStore>): ObjectStore {
  return new Proxy<ObjectStore>(store, {
    get: (target, name) => {
      const member: unknown = Reflect.get(name in changes ? changes : target, name);
      return typeof member === 'function' ? (member.bind(target) as unknown) : member;
    },
  });
}
