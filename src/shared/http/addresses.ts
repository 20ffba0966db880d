/**
 * Orders the addresses of a host that has both IPv4 and IPv6 addresses. By default, Node.js gives up on each address
 * but the last after 250 ms, which is too short for a slow link. Here, test connections over IPv4 and IPv6 race without
 * that limit (RFC 8305), and the address family that wins is tried first for the next five minutes.
 */
import type { LookupAddress } from 'node:dns';
import { connect, type LookupFunction } from 'node:net';

/** The head start of the family that the resolver prefers. */
const HEAD_START_MS = 250;
/** How long Node.js tries each address but the last. It allows for a satellite link and a lost packet. */
const ATTEMPT_MS = 3_000;
const RACE_MS_MAX = 10_000;
const WINNER_KEPT_MS = 300_000;

/** The result of the running or recent `race` for each `host:port`. */
const winners = new Map<string, Promise<number | undefined>>();

/** The family of the address that accepts a connection first, or undefined if neither does. */
function race(preferred: LookupAddress, other: LookupAddress, port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const sockets: ReturnType<typeof connect>[] = [];
    let failures = 0;
    const finish = (family?: number): void => {
      clearTimeout(headStart);
      clearTimeout(limit);
      for (const socket of sockets) socket.destroy();
      resolve(family);
    };
    const start = ({ address, family }: LookupAddress): void => {
      const onError = (): void => (++failures === 2 ? finish() : startOther());
      sockets.push(connect(port, address, () => finish(family)).on('error', onError));
    };
    const startOther = (): void => void (sockets.length === 1 && start(other));
    const headStart = setTimeout(startOther, HEAD_START_MS);
    const limit = setTimeout(finish, RACE_MS_MAX);
    start(preferred);
  });
}

async function inOrder(host: string, port: number, addresses: LookupAddress[]): Promise<LookupAddress[]> {
  const [preferred] = addresses;
  const other = addresses.find(({ family }) => family !== preferred?.family);
  if (preferred === undefined || other === undefined || host === 'localhost') return addresses;
  const key = `${host}:${port}`;
  let winner = winners.get(key);
  if (winner === undefined) {
    winners.set(key, (winner = race(preferred, other, port)));
    void winner.then((family) => setTimeout(() => winners.delete(key), family ? WINNER_KEPT_MS : 0).unref());
  }
  const family = await winner;
  return addresses.toSorted((a, b) => Number(b.family === family) - Number(a.family === family));
}

export interface AddressOptions {
  readonly lookup: LookupFunction;
  readonly autoSelectFamilyAttemptTimeout: number;
}

const systemLookup: LookupFunction = (host, options, done) =>
  process.getBuiltinModule('node:dns').lookup(host, options, done);

/** Options for `net.connect` and `tls.connect` to this port. */
export function addressOptions(port: number, resolve: LookupFunction = systemLookup): AddressOptions {
  const lookup: LookupFunction = (host, options, done) =>
    resolve(host, options, (error, found, family) => {
      if (error !== null || typeof found === 'string') done(error, found, family);
      else void inOrder(host, port, found).then((addresses) => done(null, addresses));
    });
  return { lookup, autoSelectFamilyAttemptTimeout: ATTEMPT_MS };
}
