/**
 * The accepted connections of all listeners in this process. Each has a file descriptor, so beyond a limit the one that
 * has been idle for longest is closed. Connections with a request in progress, and those of other nodes, are never
 * closed.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

export interface ConnectionLimits {
  /** With more busy connections than this, `isOverloaded` is true, and the S3 handler refuses new requests. */
  readonly busyMax: number;
  /**
   * The most open connections. It exceeds `busyMax`, so that an overloaded server still accepts connections and reads
   * their first request: that may come from another node or be a health probe, which must still be served.
   */
  readonly openMax: number;
}

/**
 * Up to this many idle connections of health probes are exempt from being closed. Without a limit they could take all
 * descriptors.
 */
const PROBES_MAX = 32;

class Connections {
  limits: ConnectionLimits = { busyMax: Infinity, openMax: Infinity };
  readonly #open = new Set<Duplex>();
  /** The longest idle comes first. */
  readonly #idle = new Set<Duplex>();
  /** The idle connections whose last request was a health probe. */
  readonly #probes = new Set<Duplex>();
  /** TCP sockets by their addresses, until their TLS sockets appear. */
  readonly #handshaking = new Map<string, Socket>();

  get isOverloaded(): boolean {
    return this.#open.size - this.#idle.size - this.#probes.size > this.limits.busyMax;
  }

  /** Counts a new connection, which is idle until its first request. */
  add(socket: Socket, isTls: boolean): void {
    if (this.#open.has(socket)) return;
    for (const oldest of this.#idle) {
      if (this.#open.size < this.limits.openMax) break;
      this.#remove(oldest);
      oldest.destroy();
    }
    this.#track(socket);
    if (!isTls) return;
    const name = nameOf(socket);
    this.#handshaking.set(name, socket);
    socket.once('close', () => this.#handshaking.get(name) === socket && this.#handshaking.delete(name));
  }

  /** Replaces a TCP socket by its TLS socket, which is the one that requests have. */
  secured(socket: Socket): void {
    const name = nameOf(socket);
    const tcp = this.#handshaking.get(name);
    if (tcp === undefined) return;
    this.#handshaking.delete(name);
    this.#remove(tcp);
    this.#track(socket);
  }

  markBusy(socket: Duplex): void {
    this.#idle.delete(socket);
    this.#probes.delete(socket);
  }

  /**
   * Marks the connection as idle after a response, so that it may be closed when `openMax` is reached. This applies
   * even if the body of a refused request is still being discarded.
   */
  markIdle(socket: Duplex, isProbe = false): void {
    if (!this.#open.has(socket)) return;
    this.markBusy(socket);
    (isProbe && this.#probes.size < PROBES_MAX ? this.#probes : this.#idle).add(socket);
  }

  #track(socket: Duplex): void {
    if (socket.destroyed) return;
    this.#open.add(socket);
    this.#idle.add(socket);
    socket.once('close', () => this.#remove(socket));
  }

  #remove(socket: Duplex): void {
    this.#open.delete(socket);
    this.markBusy(socket);
  }
}

const nameOf = ({ localAddress, localPort, remoteAddress, remotePort }: Socket): string =>
  `${localAddress} ${localPort} ${remoteAddress} ${remotePort}`;

export const connections = new Connections();
