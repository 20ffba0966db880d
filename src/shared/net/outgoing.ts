/**
 * The undici agent for webhooks, Elasticsearch, KES and OpenID: keep-alive connections with the proxies and CAs of
 * the `shared/http` module.
 *
 * The S3 client (`client/transport.ts`) uses `node:http` instead. Measured on Node.js 24: undici sends a POST of 1 kB,
 * such as an event, in about 95 µs of CPU time against 170 µs, but takes about 90 ms of CPU time to import, which every
 * CLI command would have to wait for.
 */
import type { SecureContext } from 'node:tls';
import type { Agent, buildConnector, Dispatcher } from 'undici';
import { getOrInsert } from '../base/index.js';
import { addressOptions, connectThrough, isForwarded, portOf, proxyFor, secureContextOf } from '../http/index.js';
import { trusted } from './trusted.js';

interface OutgoingOptions extends Pick<
  Agent.Options,
  'connections' | 'connectTimeout' | 'keepAliveTimeout' | 'maxResponseSize'
> {
  /** CA certificates (PEM) to trust in addition to the default ones. */
  readonly authorities: readonly string[];
  /** The client certificate and key, in PEM. A proxy does not get them. */
  readonly identity?: { readonly cert: string | Buffer; readonly key: string | Buffer; readonly passphrase?: string };
}

const CONNECT_MS = 10_000;

export async function openAgent({ authorities, identity, ...options }: OutgoingOptions): Promise<Dispatcher> {
  const [undici, ca] = await Promise.all([import('undici'), trusted(authorities)]);
  const timeoutMs = options.connectTimeout ?? CONNECT_MS;
  // Creating a secure context parses the CA certificates, which blocks the event loop for longer than opening a
  // connection takes. So an agent creates its context once, and only when a TLS connection needs it. Creating it up
  // front would be costly, because a caller may open a new agent for each attempt to reach a server that is offline.
  let anonymous: SecureContext | undefined;
  const tls = () => ({ secureContext: (anonymous ??= secureContextOf({ ca })) });
  // An invalid client certificate must fail here, not in the middle of a connection attempt.
  const own = identity && { secureContext: secureContextOf({ ca, ...identity }) };
  const connectors = new Map<string, buildConnector.connector>();

  const connect: buildConnector.connector = (target, done) => {
    const url = new URL(`${target.protocol}//${target.host ?? target.hostname}`);
    const proxy = proxyFor(url);
    const port = portOf(url);
    const direct = getOrInsert(connectors, `${url.protocol}${port}`, () =>
      undici.buildConnector({
        ...(url.protocol === 'https:' && (own ?? tls())),
        timeout: timeoutMs,
        ...addressOptions(port),
      }),
    );
    if (proxy === undefined) return direct(target, done);
    connectThrough(proxy, url, { tls, timeoutMs })
      .then((socket) =>
        url.protocol === 'https:' ? direct({ ...target, httpSocket: socket }, done) : done(null, socket),
      )
      .catch((error: Error) => done(error, null));
  };

  class OutgoingAgent extends undici.Agent {
    override dispatch(request: Agent.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean {
      return super.dispatch(addressed(request), handler);
    }
  }
  return new OutgoingAgent({ ...options, connect });
}

/** If a proxy forwards the request instead of tunneling it, adds the absolute URL and the proxy's headers. */
function addressed(request: Agent.DispatchOptions): Agent.DispatchOptions {
  const url = new URL(request.origin ?? '');
  const proxy = proxyFor(url);
  if (proxy === undefined || !isForwarded(proxy, url)) return request;
  // All callers, and undici's fetch, pass headers as an object.
  const headers = { ...(request.headers as Record<string, string> | undefined), ...proxy.headers };
  return { ...request, path: url.origin + request.path, headers };
}
