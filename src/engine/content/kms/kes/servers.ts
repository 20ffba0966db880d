/** Failover between KES servers: each request goes to the first that responds, over keep-alive connections. */
import type { Dispatcher } from 'undici';
import {
  errorCode,
  isInterruptedCode,
  pause,
  shortageOf,
  StorageError,
  tryParseJson,
  UsageError,
} from '../../../../shared/base/index.js';
import { certificatesAt, openAgent } from '../../../../shared/net/index.js';
import { NO_COUNTS, type KmsCounts } from '../kms.js';
import { clientIdentity, fingerprint, type Credentials } from './identity.js';

export interface KesServersOptions {
  /** The URLs of the KES servers, such as `https://kes:7373`. */
  readonly endpoints: readonly string[];
  readonly credentials: Credentials;
  /** Additional CA certificates (PEM) for verifying the servers. */
  readonly authorities: readonly string[];
  /** A file or directory of CA certificates; overrides `authorities`. */
  readonly authorityPath: string | undefined;
}

export interface KesResponse {
  readonly status: number;
  readonly text: string;
}

interface Server {
  readonly url: string;
  /** Why the server is skipped; undefined while it responds. */
  fault: string | undefined;
  isWatched: boolean;
  /**
   * The result of the latest status request. Before the first one, any other response below HTTP 500 sets it to
   * healthy.
   */
  known?: { readonly fault: string | undefined };
  uptimeSeconds?: number | undefined;
}

/** Timeout for connecting and for status requests. A reachable KES server needs less than this for either. */
const CONNECT_MS = 3000;
/** Timeout for key requests. KES may first have to fetch the master key from its key store, which can be far away. */
const RESPONSE_TIMEOUT_MS = 10_000;
/** Retry interval for an unreachable server. */
const RETRY_MS = 1000;
/** Interval for reloading the client and CA certificates, because they may be renewed while mts is running. */
const RENEW_MS = 15 * 60_000;
/** Idle connections are closed after this time, before KES closes them itself after 90 s. */
const IDLE_MS = 60_000;
/** Per server; further requests are queued. */
const CONNECTIONS = 16;
const ANSWER_BYTES_MAX = 1024 * 1024;

interface Connections {
  readonly agent: Dispatcher;
  readonly identity: string;
}

export class KesServers {
  readonly #servers: readonly Server[];
  readonly #closing = new AbortController();
  readonly #counts = { ...NO_COUNTS };
  #connections: Promise<Connections>;
  #renewAtMs = performance.now() + RENEW_MS;

  private constructor(
    private readonly options: KesServersOptions,
    connections: Connections,
  ) {
    this.#servers = options.endpoints.map((url) => ({ url, fault: undefined, isWatched: false }));
    this.#connections = Promise.resolve(connections);
  }

  /** Sends no request. Throws a UsageError if the credentials are invalid. */
  static async open(options: KesServersOptions): Promise<KesServers> {
    return new KesServers(options, await connect(options));
  }

  get counts(): KmsCounts {
    return { ...this.#counts };
  }

  get uptimeSeconds(): number | undefined {
    const known = this.#servers.flatMap(({ uptimeSeconds }) => uptimeSeconds ?? []);
    return known.length === 0 ? undefined : Math.max(...known);
  }

  /** The identity by which KES policies refer to this mts server: the fingerprint of its client certificate. */
  async identity(): Promise<string> {
    return (await this.#connections).identity;
  }

  /**
   * Throws kms-away if no server responds, or if this process lacks the resources to send the request. Servers that are
   * known to be offline are skipped without a wait.
   */
  async request(method: 'GET' | 'POST', path: string, body?: object): Promise<KesResponse> {
    const reasons: string[] = [];
    for (const server of this.#servers) {
      const answer = server.fault ?? (await this.#send(server, method, path, body, RESPONSE_TIMEOUT_MS));
      if (typeof answer !== 'string' && answer.status < 500) {
        server.known ??= { fault: undefined };
        this.#counts[answer.status === 200 ? 'answered' : 'refused']++;
        return answer;
      }
      if (typeof answer === 'string') void this.#watch(server);
      reasons.push(`${server.url}: ${typeof answer === 'string' ? answer : messageOf(answer)}`);
    }
    this.#counts.failed++;
    throw new StorageError('kms-away', `The KES server is unavailable (${reasons.join('; ')}).`);
  }

  /** Maps each server's URL to the reason why it is unavailable, or to undefined if it is healthy. */
  async status(): Promise<ReadonlyMap<string, string | undefined>> {
    return new Map(
      await Promise.all(this.#servers.map(async (server) => [server.url, await this.#statusOf(server)] as const)),
    );
  }

  /**
   * Requests the server's status and returns the reason why it is unavailable, if any. If this process lacks the
   * resources to send the request, returns the previous result, or throws if there is none.
   */
  async #statusOf(server: Server): Promise<string | undefined> {
    try {
      await this.#look(server);
    } catch (error) {
      if (server.known === undefined) throw error;
    }
    return server.known?.fault;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await (await this.#connections).agent.destroy();
  }

  /**
   * Polls a server's status after a request got no response. Requests skip the server only while these polls fail too,
   * because one failed request does not prove an outage.
   */
  async #watch(server: Server): Promise<void> {
    if (server.isWatched) return;
    server.isWatched = true;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      const answer = await this.#look(server).catch(() => server.fault);
      server.fault = typeof answer === 'string' ? answer : undefined;
      if (server.fault === undefined) break;
      await pause(RETRY_MS, signal);
    }
    server.isWatched = false;
  }

  async #look(server: Server): Promise<KesResponse | string> {
    const answer = await this.#send(server, 'GET', '/v1/status', undefined, CONNECT_MS);
    server.uptimeSeconds = typeof answer === 'string' ? undefined : uptimeOf(answer);
    server.known = { fault: typeof answer === 'string' ? answer : faultOf(answer) };
    return answer;
  }

  /**
   * Returns the failure reason if there is no response. Throws only if this process lacks resources such as file
   * descriptors, which says nothing about the server.
   */
  async #send(
    { url }: Pick<Server, 'url'>,
    method: 'GET' | 'POST',
    path: string,
    body: object | undefined,
    limitMs: number,
    isRepeated = false,
  ): Promise<KesResponse | string> {
    try {
      const { agent } = await this.#connected();
      const { origin, pathname } = new URL(url + path);
      const { statusCode, body: answer } = await agent.request({
        origin,
        path: pathname,
        method,
        ...(body !== undefined && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
        signal: AbortSignal.timeout(limitMs),
      });
      return { status: statusCode, text: await answer.text() };
    } catch (error) {
      if (shortageOf(error) !== undefined)
        throw new StorageError('kms-away', 'This server is too busy to contact the KES server; retry later.', {
          cause: error,
        });
      // Retry once if the connection broke: the server may have closed it just as it was reused.
      if (!isRepeated && isInterruptedCode(errorCode(error)))
        return this.#send({ url }, method, path, body, limitMs, true);
      return reasonOf(error, limitMs);
    }
  }

  #connected(): Promise<Connections> {
    if (performance.now() < this.#renewAtMs) return this.#connections;
    this.#renewAtMs = performance.now() + RENEW_MS;
    const former = this.#connections;
    // If the files are unreadable now, the next reload tries again.
    this.#connections = connect(this.options).then(
      (renewed) => {
        void former.then(({ agent }) => agent.close());
        return renewed;
      },
      () => former,
    );
    return this.#connections;
  }
}

async function connect({ credentials, authorities, authorityPath }: KesServersOptions): Promise<Connections> {
  const identity = await clientIdentity(credentials);
  const agent = await openAgent({
    authorities: authorityPath === undefined ? authorities : await authoritiesAt(authorityPath),
    identity,
    connections: CONNECTIONS,
    connectTimeout: CONNECT_MS,
    keepAliveTimeout: IDLE_MS,
    maxResponseSize: ANSWER_BYTES_MAX,
  });
  return { agent, identity: fingerprint(identity) };
}

async function authoritiesAt(path: string): Promise<readonly string[]> {
  const certificates = await certificatesAt(path);
  if (certificates.length > 0) return certificates;
  throw new UsageError(
    `no certificate can be read from ${path} (MINIO_KMS_KES_CAPATH)`,
    'specify a PEM file or a directory of PEM files',
  );
}

function faultOf(answer: KesResponse): string | undefined {
  // An access-denied response still shows that the server is up.
  if (answer.status >= 500) return messageOf(answer);
  return answer.text.includes('"keystore_unreachable":true') ? 'its key store is unreachable' : undefined;
}

function uptimeOf({ text }: KesResponse): number | undefined {
  const { uptime } = (tryParseJson(text) ?? {}) as { readonly uptime?: unknown };
  return typeof uptime === 'number' ? uptime : undefined;
}

/** The server's error message. */
export function messageOf({ status, text }: KesResponse): string {
  const { message, error } = (tryParseJson(text) ?? {}) as { readonly message?: string; readonly error?: string };
  return error ?? message ?? `status ${status}`;
}

function reasonOf(error: unknown, limitMs: number): string {
  const { name, code = '', message } = error as Error & { readonly code?: string };
  if (name === 'TimeoutError') return `no response within ${limitMs / 1000} s`;
  if (/^(?:SELF_SIGNED|DEPTH_ZERO|UNABLE_TO_(?:GET_ISSUER|VERIFY))/.test(code))
    return `its certificate is not signed by a trusted CA (${message}): set MINIO_KMS_KES_CAPATH to the CA certificate`;
  if (/alert.*certificate/.test(message)) return `it rejected this server's client certificate (${message})`;
  return message === '' ? code : message;
}
