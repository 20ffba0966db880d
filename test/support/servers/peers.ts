/** Two nodes on loopback, for tests of what lies between them. */
import { systemRandom, SystemClock, type Clock, type Log } from '../../../src/shared/base/index.js';
import {
  connectPeer,
  internodeKey,
  listen,
  PeerServer,
  type Certificate,
  type ClusterInfo,
  type Listener,
  type Peer,
  type PeerTimeouts,
} from '../../../src/shared/net/index.js';

export interface NodeSettings {
  readonly secret?: string;
  /** The previous secret, during a change of credentials. */
  readonly formerSecret?: string;
  readonly certificate?: Certificate;
  readonly clock?: Clock;
  readonly clusterInfo?: ClusterInfo;
  readonly timeouts?: Partial<PeerTimeouts>;
  /** The protocol version of another release. */
  readonly version?: number;
}

export interface TestNode {
  readonly name: string;
  readonly server: PeerServer;
  readonly listener: Listener;
  /** What it logged, one line each. */
  readonly logged: string[];
  close(): Promise<void>;
}

/** A listening node. Requests other than protocol upgrades get 200 and their path. */
export async function listeningNode(name: string, settings: NodeSettings = {}): Promise<TestNode> {
  const logged: string[] = [];
  const server = new PeerServer({
    node: name,
    processId: `${name.replace(/\W/g, '-')}-process`,
    ...commonOf(settings),
    log: logInto(logged),
  });
  const listener = await listen({
    address: { host: '127.0.0.1', port: 0 },
    certificate: settings.certificate,
    handler: (request, response) => response.end(request.url),
    upgrades: server,
  });
  return {
    name,
    server,
    listener,
    logged,
    close: async () => {
      server.close();
      await listener.close(0);
    },
  };
}

/** A connection from the node `name` to another node. Pass `port` to go through a proxy. */
export function connectionTo(
  to: TestNode,
  settings: NodeSettings & { readonly port?: number; readonly logged?: string[]; readonly as?: string } = {},
): Peer {
  return connectPeer({
    node: 'dialing:9000',
    processId: 'dialing-process',
    ...commonOf(settings),
    log: logInto(settings.logged ?? []),
    random: systemRandom,
    address: {
      node: settings.as ?? to.name,
      host: '127.0.0.1',
      port: settings.port ?? to.listener.port,
      scheme: to.listener.scheme,
    },
  });
}

/** Resolves once the peer's state is of this kind. */
export function stateOf(peer: Peer, kind: Peer['state']['kind']): Promise<string> {
  if (peer.state.kind === kind) return Promise.resolve(peer.state.reason);
  return new Promise((resolve) => {
    const stop = peer.onChange((state) => {
      if (state.kind !== kind) return;
      stop();
      resolve(state.reason);
    });
  });
}

function commonOf({
  secret = 'a-secret-of-the-cluster',
  formerSecret,
  clock = new SystemClock(),
  clusterInfo,
  timeouts,
  version,
}: NodeSettings) {
  return {
    key: internodeKey('root', secret),
    ...(formerSecret !== undefined && { formerKey: internodeKey('root', formerSecret) }),
    clock,
    ...(clusterInfo !== undefined && { clusterInfo }),
    ...(timeouts !== undefined && { timeouts }),
    ...(version !== undefined && { version }),
  };
}

function logInto(lines: string[]): Log {
  const add = (message: string): void => void lines.push(message);
  return { info: add, warn: add, error: add };
}
